import Type, { type Static } from "typebox";
import { Compile } from "typebox/compile";

import { durationAdvice } from "../../core/duration.ts";
import { variablePrefix } from "../../core/group/plan.ts";
import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { stepConditions } from "../../core/spec/dependency.ts";
import { packSizes } from "../../core/spec/pack.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";
import { relax } from "../schema/relax.ts";
import { schemaProblems, type KeyWords } from "../schema/schema-problems.ts";
import { driverKeys } from "./drivers/keys.ts";
import { gpuKeys } from "./gpu-keys.ts";
import { taskTypeWords } from "./messages.ts";
import { duration, taskTypeSchema } from "./schema.ts";
import { adviseOnKey, keyMeant, type StepOptionKey } from "./spellings.ts";

const typeKeys = taskTypeSchema.properties;

const text = (description: string) => Type.Optional(Type.String({ minLength: 1, description }));
const count = (description: string) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum: limits.arrayItemsMax, description }));

/** `step-items.ts` checks which of these keys go together. */
export type EachTable = Readonly<
  Partial<Record<"step" | "file" | "files" | "follow" | "variable" | "data", string>>
>;

const word = (description: string) => ({ type: "string", description });

export const eachForms =
  'a list such as ["a", "b"], { file = "samples.csv" }, { files = "data/*.fq" }, { data = "cats" }, { variable = "HOSTS" }, { step = "list", file = "items.txt" }, { step = "split", files = "parts/*" } or { follow = "align" }';

/** The schema of a `[steps.NAME]` table. @see docs/task-type-keys.md#steps */
export const stepSchema = Type.Object(
  {
    command: typeKeys.command,
    type: text("The task type to run instead of a command."),
    wait_for: text("A command that is repeated until it succeeds."),
    poll: Type.Optional(duration("The time between the tries of wait_for. Default: 30s.")),
    needs: Type.Optional(Type.Array(Type.String(), { description: "Steps that must end first." })),
    if: Type.Optional(
      Type.Enum([...stepConditions], {
        description: "How the steps in needs must end. Default: success.",
      }),
    ),
    // Without `items`, a file name is not relaxed to a list with one item.
    each: Type.Optional(
      Type.Unsafe<EachTable | unknown[]>({
        type: ["object", "array"],
        properties: {
          step: word("The step whose outputs have the file or files."),
          file: word("A file with one item on each line, or a table."),
          files: word("A glob. Each match is an item."),
          follow: word("A step whose items this step takes over, one by one."),
          data: word("One of the step's data sets, or a glob below it. Each file is an item."),
          variable: word("A variable that lists the items."),
        },
        additionalProperties: false,
        description: "A list of items, or a table that says where they come from.",
      }),
    ),
    matrix: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description: "Variables and their values. The step runs once for each combination.",
      }),
    ),
    array: text("Ranges of numbers, such as 1-10. The step runs once for each."),
    as: text("The name of a variable that holds a member's item."),
    max_parallel: count("The members that may run at once."),
    max_failures: count("No further member starts once this many have failed."),
    pack: Type.Optional(
      Type.Unsafe<number | string>({
        type: ["integer", "string"],
        description: `The items that each member runs: ${packSizes}.`,
      }),
    ),
    batch: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.batchItemsMax,
        description: "The items that the command of each member gets at once.",
      }),
    ),
    gang: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.fanOutMax,
        description: "The step runs as a gang on this many nodes.",
      }),
    ),
    creates: text("The step is skipped, and counts as a success, if this path exists."),
    allow_failure: Type.Optional(
      Type.Boolean({ description: "The run goes on, and can succeed, if the step fails." }),
    ),
    only_if: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description:
          "Results or variables, and the values that they must have for the step to run.",
      }),
    ),
    approve: text("A question that a person must answer before the step runs."),
    same_node_as: text("The step runs on the node that ran this step."),
    uses: Type.Optional(
      Type.Array(Type.String(), {
        maxItems: limits.uploadFilesMax,
        description:
          "The only uploads, included files and $VARIABLES of the run that the step gets.",
      }),
    ),
    outputs: typeKeys.outputs,
    optional_outputs: typeKeys.optional_outputs,
    strict_shell: typeKeys.strict_shell,
    oom_policy: typeKeys.oom_policy,
    tty: typeKeys.tty,
    ports: typeKeys.ports,
    cwd: typeKeys.cwd,
    labels: typeKeys.labels,
    executor: typeKeys.executor,
    timeout: typeKeys.timeout,
    kill_grace: typeKeys.kill_grace,
    checkpoint_paths: typeKeys.checkpoint_paths,
    data: typeKeys.data,
    tags: typeKeys.tags,
    priority: typeKeys.priority,
    description: typeKeys.description,
    environment: typeKeys.environment,
    secrets: typeKeys.secrets,
    on_lost: typeKeys.on_lost,
    resources: typeKeys.resources,
    ...gpuKeys,
    ...driverKeys,
    concurrency: typeKeys.concurrency,
    retry: typeKeys.retry,
    cleanup: typeKeys.cleanup,
    files_to_include: typeKeys.files_to_include,
  },
  { additionalProperties: false },
) satisfies { properties: Record<StepOptionKey, unknown> };

export type StepTable = Static<typeof stepSchema>;
export type StepTables = Readonly<Record<string, StepTable>>;

type Table = Readonly<Record<string, unknown>>;

/** Compiled on first use, because most nodes have no workflow to load at startup. */
let validator: ReturnType<typeof Compile<typeof stepSchema>> | undefined;

export function relaxSteps(steps: Table): Table {
  return Object.fromEntries(
    Object.entries(steps).map(([name, table]) => [name, relax(stepSchema, table)]),
  );
}

/** Checks the number of steps, their names and the types of their keys. */
export function stepShapeProblems(steps: Table): readonly TypeProblem[] {
  const entries = Object.entries(steps);
  if (entries.length === 0) {
    return [{ key: "steps", message: "steps is empty: start a step with [steps.NAME]." }];
  }
  const check = (validator ??= Compile(stepSchema));
  const byPrefix = new Map<string, string>();
  return entries.flatMap(([name, table]) => {
    const key = `steps.${name.slice(0, limits.valueCharactersMax)}`;
    const message = nameFault(name, byPrefix);
    if (message !== undefined) return [{ key, message }];
    if (check.Check(table)) return [];
    const advice = '; to test a result, write only_if = { CHECK_CHANGED = "yes" }.';
    return schemaProblems(check, table, stepWords(key), key).map((problem) =>
      problem.key === `${key}.if`
        ? { ...problem, message: problem.message.replace(/\.$/, advice) }
        : problem,
    );
  });
}

function nameFault(name: string, byPrefix: Map<string, string>): string | undefined {
  if (name.length > limits.stepNameBytesMax || !/^[A-Za-z][\w-]*$/.test(name)) {
    return `${quoted(name)} is not a valid step name: use at most ${limits.stepNameBytesMax} letters, digits, _ and -, and start with a letter.`;
  }
  const prefix = variablePrefix(name);
  if (prefix.startsWith("_BLANKET_")) {
    return `the results of the step ${name} would start with BLANKET_, which is reserved: rename it.`;
  }
  const other = byPrefix.get(prefix);
  byPrefix.set(prefix, name);
  if (other === undefined) return undefined;
  return `the results of the steps ${other} and ${name} would both start with ${prefix}: rename one of them.`;
}

function stepWords(root: string): KeyWords {
  function unknown(key: string): string | undefined {
    if (key === "steps") return "a step cannot have steps: set its type to another workflow.";
    const ofType = keyMeant(taskTypeSchema, key);
    if (ofType !== undefined && keyMeant(stepSchema, key) === undefined) {
      return `${ofType} applies to the whole workflow: move it out of [${root}], above the first step.`;
    }
    if (/^environment\.[A-Z_\d]+$/.test(key)) {
      return `a step declares variables as a type does: write environment.default = [{ name = "NAME", value = "…" }].`;
    }
    return taskTypeWords.unknown(key);
  }
  function misfit(key: string): string | undefined {
    if (key === "") return `${root} must be a table: start it with [${root}].`;
    if (key === "poll") return `poll is not a valid duration: ${durationAdvice}.`;
    if (key === "pack") return `pack must be ${packSizes}.`;
    if (key === "array") return 'array must be a string of ranges, such as "1-10".';
    if (key === "matrix") return "matrix must be a table, such as { SIZE = [320, 640] }.";
    if (key === "each") return `each must be ${eachForms}.`;
    if (key === "uses")
      return `uses must be a list of up to ${limits.uploadFilesMax} strings, such as ["plot.R", "$TITLE"].`;
    if (key === "only_if") return 'only_if must be a table, such as { CHECK_CHANGED = "yes" }.';
    if (key === "approve") return 'approve must be a question, such as "Deploy {{.BUILD_TAG}}?".';
    // The advice names table headers, which start with the step's path here.
    return taskTypeWords.misfit(key)?.replace(/with (\[\[?)(?=\w+[\].])/, `with $1${root}.`);
  }
  const below = (path: string) => path.slice(root.length + 1);
  return {
    unknown: (path) => unknown(below(path)),
    advise: (path, key) => (path === root ? adviseOnKey(stepSchema, key) : undefined),
    misfit: (path) => misfit(below(path)),
  };
}
