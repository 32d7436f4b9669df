// The rules for an access token that is restricted to some task types (docs/security.md). Such a
// token must not be able to make a task run anything but its type's command.

import { declaredDriver } from "../driver/choice.ts";
import { parseDuration } from "../duration.ts";
import { BlanketError } from "../errors.ts";
import { resultFileName } from "../output/result.ts";
import { type GpuOptions, readGpuKeys, withImpliedGpu } from "../resources/gpu-options.ts";
import { readResources } from "../resources/parse-resources.ts";
import { amountOf, gpuShareKey, type Resources } from "../resources/resources.ts";
import { isGroupFile } from "../spec/group-files.ts";
import { defaultEvents, type NotifyRule } from "../spec/notify-rule.ts";
import { pathBelow } from "../spec/spec.ts";
import type { UserFieldChanges, UserFieldName, UserFields } from "../spec/user-fields.ts";
import { undeclaredVariables } from "../task-type/environment.ts";
import { fixedOptionsOf } from "./options.ts";
import { overlapsIncluded, type StepRules, stepRulesOf } from "./step-rules.ts";

/** What a task type accepts from a restricted token. */
export interface InputRules extends StepRules, GpuOptions {
  readonly name: string;
  readonly variables: readonly { readonly name: string }[];
  /** Those that only a step declares, in a workflow whose other steps run types. */
  readonly stepOnly: readonly string[];
  readonly isWorkflow: boolean;
  /** The type or a step with its own command has `secrets`. */
  readonly hasSecrets: boolean;
  /** It has `strict_environment`. */
  readonly isStrict?: boolean | undefined;
  /** Files and directories that may be uploaded. `.` allows any. */
  readonly uploadPaths: readonly string[];
  readonly tags: readonly string[];
  /** The type's own `[notify]` table. */
  readonly notify: RuleKeys["notify"];
  readonly outputs: readonly string[];
  readonly resources: Resources;
  /** The driver that a task gets if it sets none. */
  readonly driver?: string | undefined;
  /** Options that only the type may give a task. A workflow run gets none of them. */
  readonly fixed?: Partial<UserFields>;
  /** The rules of the types that a workflow's steps run, at any depth. */
  readonly inner?: readonly InputRules[];
}

interface RuleKeys {
  readonly environment?: Readonly<Record<string, InputRules["variables"]>>;
  readonly strict_environment?: boolean;
  readonly secrets?: readonly string[];
  readonly allow_uploads?: boolean | readonly string[];
  readonly tags?: readonly string[];
  readonly notify?: Pick<NotifyRule, "to"> & {
    readonly on?: readonly string[];
    readonly overdue?: string | number;
    readonly after_failures?: number;
  };
  readonly steps?: Readonly<Record<string, Pick<RuleKeys, "environment" | "secrets">>>;
  readonly outputs?: readonly string[];
  readonly resources?: Readonly<Record<string, unknown>>;
}

/** Reads a valid type file's document, which is all that a node has of another node's type. */
export function inputRulesOf(name: string, document: object): InputRules {
  const { allow_uploads: uploads = false, tags = [], steps = {} } = document as RuleKeys;
  const stepRules = stepRulesOf(document);
  const own = declaredIn(document);
  const ofSteps = Object.values(steps).flatMap(declaredIn);
  const stepOnly = ofSteps.filter((each) => !own.some((one) => one.name === each.name));
  const isWorkflow = Object.keys(steps).length > 0;
  const listed = typeof uploads === "boolean" ? [] : uploads;
  return {
    ...stepRules,
    name,
    variables: [...own, ...ofSteps],
    stepOnly: stepRules.stepTypes.length === 0 ? [] : stepOnly.map((each) => each.name),
    isWorkflow,
    hasSecrets: [document as RuleKeys, ...Object.values(steps)].some(
      ({ secrets = [] }) => secrets.length > 0,
    ),
    isStrict: (document as RuleKeys).strict_environment,
    uploadPaths:
      uploads === true ? ["."] : listed.map((path) => path.replace(/^\.\/(?=.)|\/$/g, "")),
    tags,
    notify: (document as RuleKeys).notify,
    outputs: (document as RuleKeys).outputs ?? [],
    ...withImpliedGpu({
      ...readGpuKeys(document),
      resources: readResources((document as RuleKeys).resources ?? {}, "task", () => undefined),
    }),
    driver: declaredDriver(document),
    fixed: isWorkflow ? {} : fixedOptionsOf(document),
  };
}

export function usesSecrets(rules: InputRules): boolean {
  return [rules, ...(rules.inner ?? [])].some(({ hasSecrets }) => hasSecrets);
}

function declaredIn({ environment = {} }: Pick<RuleKeys, "environment">): InputRules["variables"] {
  return Object.values(environment).flat();
}

/** The parts of a submission, an edit or a retried task that can change what runs. */
export interface TaskInput extends UserFieldChanges {
  readonly environment?: object;
  readonly secrets?: object;
  readonly files?: readonly { readonly path: string }[];
  readonly removedFiles?: readonly string[];
}

/** @throws SCOPE_EXCEEDED */
export function assertTypeAllowed(types: readonly string[], type: string): void {
  if (types.includes(type)) return;
  throw exceeded(
    `this token is restricted to the task types ${types.join(", ")}; use another token for ${type}.`,
    { type, types },
  );
}

/** @throws SCOPE_EXCEEDED */
export function assertInputAllowed(rules: InputRules, input: TaskInput): void {
  const { environment, secrets, files = [], removedFiles = [] } = input;
  const variables = Object.keys({ ...environment, ...secrets });
  const [undeclared] = undeclaredVariables(rules, variables);
  if (undeclared !== undefined) {
    throw exceeded(`with this token, ${undeclared.message}`, { variable: undeclared.name });
  }
  for (const [field, check] of Object.entries(restrictedFields)) {
    if (check !== "free" && input[field as UserFieldName] !== undefined) check(rules, input, field);
  }
  const paths = [...files.map(({ path }) => path), ...removedFiles];
  assertStepsKept(rules, variables, paths);
  assertPathsAllowed(rules, paths);
  assertNoneReserved(paths);
}

/** A result sets the variables of later steps, and a group's files decide what its members get. */
export function assertNoneReserved(paths: readonly string[]): void {
  const path = paths.find((one) => one === resultFileName || isGroupFile({ path: one }));
  if (path === undefined) return;
  throw exceeded(
    `this token cannot upload or remove ${path}, because Blanket reads that file itself; leave it out.`,
    { path },
  );
}

/** Its workflow decides what a step runs and where, and someone may have approved that. */
export function assertStepKept(edit: TaskInput): void {
  const [field] = Object.entries(edit).flatMap(([name, value]) => {
    const isNoFile = /files$/i.test(name) && Array.isArray(value) && value.length === 0;
    return isNoFile || restrictedFields[name as UserFieldName] === "free" ? [] : name;
  });
  if (field === undefined) return;
  throw exceeded(
    `this token cannot change ${field} in a step, because the workflow decides it; cancel the run, and pass the changes to \`blanket retry\`.`,
    { field },
  );
}

function assertPathsAllowed(rules: InputRules, paths: readonly string[]): void {
  const path = paths.find((one) => !mayUpload(rules, one));
  if (path === undefined) return;
  const { name, uploadPaths } = rules;
  const allowed =
    uploadPaths.length === 0 ? "no uploads" : `uploads only to ${uploadPaths.join(", ")}`;
  throw exceeded(
    `with this token, ${name} accepts ${allowed}; leave out ${path}, or add it to allow_uploads in the type's file.`,
    { path },
  );
}

/** Every step gets the run's variables and uploads, and they override its own. */
function assertStepsKept(
  rules: InputRules,
  variables: readonly string[],
  paths: readonly string[],
): void {
  const variable = variables.find((name) => isPassed(rules, name));
  if (variable !== undefined) {
    throw exceeded(
      `this token cannot set ${variable}, because a step of ${rules.name} passes its own value to another type; leave it unset, or remove it from the step and declare it at the top of the workflow's file.`,
      { variable },
    );
  }
  const local = variables.find((name) => rules.stepOnly.includes(name));
  if (local !== undefined) {
    throw exceeded(
      `this token cannot set ${local}, because only a step of ${rules.name} declares it, and the steps of other types would get it too; leave it unset, or declare it at the top of the workflow's file.`,
      { variable: local },
    );
  }
  for (const inner of rules.inner ?? []) {
    const path = paths.find((one) => overlapsIncluded(inner, one) && !mayUpload(inner, one));
    if (path === undefined) continue;
    throw exceeded(
      `with this token, ${path} could replace a file that the step type ${inner.name} includes; use another path, or add it to allow_uploads in the file of ${inner.name}.`,
      { path },
    );
  }
}

/** Whether a step of the workflow, or of one inside it, gives the variable a value for a type. */
export function isPassed(rules: InputRules, variable: string): boolean {
  return [rules, ...(rules.inner ?? [])].some(({ passed }) => passed.includes(variable));
}

type FieldCheck = (rules: InputRules, input: TaskInput, field: string) => void;

function never(because: string, instead: string): FieldCheck {
  return (_rules, _input, field) => {
    const message = `this token cannot set ${field}, because ${because}; leave it unset${instead}.`;
    throw exceeded(message, { field });
  };
}

const ofStreams = never("it opens a way into the task", "");
const ofGrace = never("it makes other tasks wait", ", or set kill_grace in the type's file");
const ofDriver = never("it decides what the command runs", ", or set it in the type's file");

/** What a restricted token may do with each option. A free one cannot change what runs. */
export const restrictedFields: Readonly<Record<UserFieldName, FieldCheck | "free">> = {
  name: "free",
  labels: "free",
  priority: "free",
  notBefore: "free",
  expires: "free",
  timeoutMs: "free",
  onLost: "free",
  retries: "free",
  oomPolicy: "free",
  preemptible: "free",
  gpuMemory: assertGpusKept,
  gpuModel: assertGpusKept,
  cwd: never("the directory can decide what the command runs", ", and leave out --here"),
  pool: never("other task types share its permits", ", or set [concurrency] in the type's file"),
  killGraceMs: (rules, input) => ofGrace(rules, input, "killGrace"),
  checkpointPaths: never(
    "the files can decide what the next attempt runs",
    ", or set checkpoint_paths in the type's file",
  ),
  data: never("its type decides what the command reads", ", or set data in the type's file"),
  tty: ofStreams,
  interactive: ofStreams,
  here: ofStreams,
  ports: ofStreams,
  driver: ofDriver,
  image: ofDriver,
  driverOptions: ofDriver,
  stdin: (rules, { stdin }) => assertStdinAllowed(rules, stdin),
  notify: (rules, { notify }) => assertChannelsKept(rules, notify),
  outputs: (rules, { outputs }) => assertOutputsKept(rules, outputs ?? []),
  resources: (rules, { resources }) => assertResourcesKept(rules, resources),
};

/** Whether an edit of these fields can change what the task runs. */
export function changesWhatRuns(fields: readonly string[]): boolean {
  return fields.some(
    (name) => name !== "notify" && restrictedFields[name as UserFieldName] !== "free",
  );
}

/** Every step gets the run's stdin, and the type of a step may read commands from it. */
function assertStdinAllowed(rules: InputRules, stdin: TaskInput["stdin"]): void {
  if (!stdin) return;
  assertPathsAllowed(rules, [stdin]);
  if (rules.stepTypes.length === 0) return;
  throw exceeded(
    `this token cannot set stdin, because the steps of ${rules.name} that run other types would read it; leave it unset.`,
    { field: "stdin" },
  );
}

/** A channel can start a task of another type, so only the type chooses the channels. */
function assertChannelsKept({ name, notify }: InputRules, given: TaskInput["notify"]): void {
  const isQuieter = notify && given && sendsLess(given, notify);
  if (!isQuieter && isSameSet(given?.to ?? [], notify?.to ?? [])) return;
  throw exceeded(
    `this token cannot choose other channels than those of ${name}, or send them less; leave notify unset, or change [notify] in the type's file.`,
    { field: "notify" },
  );
}

function sendsLess(
  { on, afterFailures = 1, overdueMs = Infinity }: NotifyRule,
  table: NonNullable<RuleKeys["notify"]>,
): boolean {
  return (
    (table.on ?? defaultEvents).some((event) => !on.includes(event.trim().toLowerCase())) ||
    afterFailures > (table.after_failures ?? 1) ||
    overdueMs > (parseDuration(table.overdue ?? "") ?? Infinity)
  );
}

/** Outputs reach the dependents of the task, which can be of other types. */
function assertOutputsKept({ name, outputs }: InputRules, given: readonly string[]): void {
  if (isSameSet(given, outputs)) return;
  throw exceeded(
    `this token cannot choose other outputs than those of ${name}; leave outputs unset, or change them in the type's file.`,
    { field: "outputs" },
  );
}

/**
 * Other amounts could lift the type's limits, or reserve a whole node. A run's amounts replace
 * those of its steps, so it can have none.
 */
function assertResourcesKept(rules: InputRules, given: TaskInput["resources"]): void {
  const { name, resources, isWorkflow } = rules;
  const isKept = given
    ? Object.entries(given).every(
        ([key, amount]) => !isWorkflow && (amount ?? 0) === amountOf(resources, key),
      )
    : Object.keys(resources).length === 0;
  const isShareKept =
    given?.["gpus"] === undefined || given[gpuShareKey] === resources[gpuShareKey];
  if (isKept && isShareKept) return;
  throw exceeded(
    `this token cannot choose other resources than those of ${name}; leave resources unset, or change [resources] in the type's file.`,
    { field: "resources" },
  );
}

/** Like an amount, these could take GPUs that the type does not ask for. */
function assertGpusKept(
  rules: InputRules,
  { gpuMemory, gpuModel }: TaskInput,
  field: string,
): void {
  const isKept =
    field === "gpuMemory"
      ? (gpuMemory ?? 0) === (rules.gpuMemory ?? 0)
      : isSameSet(gpuModel ?? [], rules.gpuModel ?? []);
  if (isKept && !rules.isWorkflow) return;
  throw exceeded(
    `this token cannot choose other GPUs than those of ${rules.name}; leave ${field} unset, or change it in the type's file.`,
    { field },
  );
}

function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  return a.every((one) => b.includes(one)) && b.every((one) => a.includes(one));
}

/** A dependency's outputs arrive under `inputs/`, like uploads. @throws SCOPE_EXCEEDED */
export function assertOutputsAccepted(rules: InputRules, dependency: string): void {
  if (mayUpload(rules, "inputs")) return;
  throw exceeded(
    `with this token, ${rules.name} accepts no files from its dependency ${dependency}; add inputs to allow_uploads in the type's file.`,
    { path: "inputs" },
  );
}

/** A dependent gets the outputs of all steps, where the token could read them. */
export function hiddenOutputs(dependency: string): BlanketError {
  return exceeded(
    `with this token, a task cannot depend on ${dependency}, because a step of another type has outputs; add the task as a step of that workflow, or use a token that has the step's type.`,
    { id: dependency },
  );
}

/** An edit replaces all tags, and the type's tags decide which nodes may run it. */
export function assertTagsKept(rules: InputRules, tags: readonly string[]): void {
  const missing = rules.tags.filter((tag) => !tags.includes(tag));
  if (missing.length === 0) return;
  throw exceeded(
    `this token cannot remove the tags that ${rules.name} requires; keep ${missing.join(", ")}.`,
    { field: "tags" },
  );
}

/** For an upload that arrives before its task. @throws SCOPE_EXCEEDED */
export function assertAnyUploadAllowed(all: readonly InputRules[]): void {
  if (all.some(({ uploadPaths }) => uploadPaths.length > 0)) return;
  throw exceeded(
    "this token can neither upload nor submit a file; it runs only its own task types, and none of them has allow_uploads.",
    {},
  );
}

function mayUpload({ uploadPaths }: InputRules, path: string): boolean {
  return uploadPaths.some((place) => place === path || pathBelow(place, path) !== undefined);
}

function exceeded(message: string, details: BlanketError["details"]): BlanketError {
  return new BlanketError("SCOPE_EXCEEDED", message, details);
}

/** Rewrites the errors that can name tasks of other types. */
export function withoutOtherTasks(error: BlanketError): BlanketError {
  if (error.code === "KEY_REUSED") {
    const { key } = error.details;
    const message = `the key ${String(key)} was already used with different content; use another key.`;
    return new BlanketError(error.code, message, { key });
  }
  if (error.code !== "STORE_UNAVAILABLE") return error;
  return new BlanketError(
    error.code,
    "the node cannot use its disk now; try again later, or use another node.",
  );
}
