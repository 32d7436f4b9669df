import { itemsLabel } from "../spec/batch.ts";
import { secretNamesOf } from "../spec/file-reference.ts";
import type { TaskSpec } from "../spec/spec.ts";
import {
  checkSubmission,
  typeEnvironment,
  type Environment,
  type EnvironmentProblem,
} from "./environment.ts";
import { maskDerived, type Masked } from "./mask.ts";
import type { TaskType } from "./task-type.ts";

type RunSpec = Pick<TaskSpec, "environment" | "inherited" | "member" | "step">;

/** The variables of a command and its templates. */
export interface RunVariables {
  /** The type's defaults for the variables that `given` lacks. */
  readonly defaults: Environment;
  /** In rising precedence: the inherited variables, the task's own, and those of a member. */
  readonly given: Environment;
}

/** The type whose command the task runs. Undefined if it has no such inline step or cleanup. */
export function typeToRun(
  type: TaskType,
  { step, cleanupOf }: Pick<TaskSpec, "step" | "cleanupOf">,
): TaskType | undefined {
  const own = typeOfStep(type, step);
  if (cleanupOf === undefined) return own;
  return own?.cleanup && { ...own, command: own.cleanup.command, timeoutMs: own.cleanup.timeoutMs };
}

/** Without `step`, a workflow has the secrets of all its steps. */
export function secretsOf(type: TaskType | undefined, step: string | undefined): readonly string[] {
  return (type && typeOfStep(type, step))?.secrets ?? [];
}

/** The type itself without `step`. Undefined if it has no such inline step. */
export function typeOfStep(type: TaskType, step: string | undefined): TaskType | undefined {
  if (step === undefined) return type;
  const work = type.steps?.find(({ name }) => name === step)?.work;
  return work?.kind === "inline" ? work.type : undefined;
}

/**
 * Merges a task's variables. `type` is from `typeToRun`, and is undefined if this node lacks it.
 * `isNodeStrict` makes every type inherit as a strict one does.
 */
export function runVariables(
  type: TaskType | undefined,
  spec: RunSpec,
  isNodeStrict = false,
): RunVariables {
  const isAccepted = (name: string): boolean =>
    type === undefined || isBlankets(name) || acceptsVariable(type, name, isNodeStrict);
  const inherited = Object.entries(spec.inherited ?? {}).filter(([name]) => isAccepted(name));
  const given = { ...Object.fromEntries(inherited), ...spec.environment, ...memberVariables(spec) };
  return { defaults: type === undefined ? {} : typeEnvironment(type, given), given };
}

/** Whether a variable that is meant for many tasks reaches one of this type. */
export function acceptsVariable(type: TaskType, name: string, isNodeStrict = false): boolean {
  if (type.secrets.includes(name)) return false;
  return !(isNodeStrict || type.isStrict) || declares(type, name);
}

/** A task's variables as views show them. */
export function maskVariables(spec: RunSpec, { defaults, given }: RunVariables): Masked {
  return maskDerived({ ...defaults, ...given }, (spec.step ?? spec.member?.step) !== undefined);
}

/** A member's items as views show them. `shown` is from `maskVariables`. */
export function shownItem(spec: RunSpec, shown: Masked): string | null {
  const { item, batch } = spec.member ?? {};
  if (item === undefined) return null;
  if (batch === undefined) return shown.variables["BLANKET_ITEM"] ?? item;
  const { variables } = maskDerived({ ...recordedVariables(spec), BLANKET_ITEM: item }, true);
  return itemsLabel(shown.text(variables["BLANKET_ITEM"] ?? item), batch);
}

/** The variables of an attempt that its record has. `defaults` are those of its type. */
export function recordedVariables(spec: RunSpec, defaults: Environment = {}): Environment {
  return { ...defaults, ...runVariables(undefined, spec).given };
}

/** Like `checkSubmission`, but a strict type need not declare the variables that Blanket sets. */
export function checkRunVariables(
  type: TaskType,
  spec: RunSpec & Pick<TaskSpec, "files">,
  { given }: RunVariables,
): readonly EnvironmentProblem[] {
  const implied = Object.keys({ ...spec.inherited, ...memberVariables(spec) })
    .filter((name) => isBlankets(name) && !declares(type, name))
    .map((name) => ({ name, kind: "string", presence: "optional" }) as const);
  return checkSubmission(
    { ...type, variables: [...type.variables, ...implied] },
    given,
    secretNamesOf(spec),
  );
}

export function memberVariables({ member, step: ownStep }: RunSpec): Environment {
  const step = member?.step ?? ownStep;
  return {
    ...(member && { BLANKET_GROUP: member.group }),
    ...(step !== undefined && { BLANKET_STEP: step }),
    ...(member?.item !== undefined && member.batch === undefined && { BLANKET_ITEM: member.item }),
    ...(member?.index !== undefined && { BLANKET_INDEX: String(member.index) }),
    ...(member?.gang && {
      BLANKET_RANK: String(member.index),
      BLANKET_SIZE: String(member.gang.size),
      BLANKET_GANG_TRY: String(member.gang.number),
    }),
  };
}

function isBlankets(name: string): boolean {
  return name.startsWith("BLANKET_");
}

function declares({ variables }: TaskType, name: string): boolean {
  return variables.some((variable) => variable.name === name);
}
