import { durationAdvice } from "../../core/duration.ts";
import { isTable } from "../../core/input/is-table.ts";
import { limits } from "../../core/limits.ts";
import { limitAdvice, rateAdvice } from "../../core/spec/pool-rule.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";
import type { KeyWords } from "../schema/schema-problems.ts";

const durations: readonly string[] = [
  "timeout",
  "kill_grace",
  "cleanup.timeout",
  "retry.delay",
  "retry.max_delay",
  "retention.success",
  "retention.error",
];
const variableLists = ["environment.default", "environment.required", "environment.optional"];

export const taskTypeWords: KeyWords = { unknown, misfit };

function unknown(path: string): string | undefined {
  if (path === "checkpoint") {
    return 'write checkpoint_paths = ["ckpt/"] to save files for the next attempt, or run `blanket checkpoint` in the command.';
  }
  if (path === "schedule.paused") {
    return "a type file cannot pause a schedule: run `blanket schedule pause`, or write start_paused to create it paused.";
  }
  if (path === "environment.required.value" || path === "environment.optional.value") {
    return "only variables in environment.default can have a value: move this variable there, or remove its value.";
  }
  return undefined;
}

/** What is wrong with a value of the wrong type at each key, after the key itself. */
const misfits: ReadonlyMap<string, string> = new Map([
  ["environment", "must be a table: start it with [[environment.default]]."],
  [
    "schedule",
    `must be an array of up to ${limits.typeSchedulesMax} tables: start each with [[schedule]].`,
  ],
  ["steps", "must be a table: start each step with [steps.NAME]."],
  ["resources", "must be a table: start it with [resources]."],
  ["labels", 'must be a table, such as { team = "data" }.'],
  [
    "checkpoint_paths",
    `must be an array of up to ${limits.checkpointPathsMax} paths, such as ["ckpt/"].`,
  ],
  ["data", `must be an array of up to ${limits.dataUsesMax} data sets, such as ["cats"].`],
  ["gpu_memory", 'must be a size, such as "20GB".'],
  ["gpu_model", 'must be names in quotes, such as ["h100", "4090"], or [] for any model.'],
  ["container", 'must be a table: start it with [container], and add image = "…".'],
  ["slurm", "must be a table: start it with [slurm]."],
  ["pbs", "must be a table: start it with [pbs]."],
  ["sge", "must be a table: start it with [sge]."],
  ["driver_options", "must be a table: start it with [driver_options]."],
  ["concurrency", "must be a table: start it with [concurrency], and add limit = 2."],
  ["concurrency.limit", `must be a number: ${limitAdvice}.`],
  ["concurrency.rate", `must be a string: ${rateAdvice}.`],
  ["cleanup", 'must be a table: write cleanup = { command = "…" }.'],
  ["retry", "must be a table: start it with [retry]."],
  ["retry.jitter", "is a percentage: use an integer from 0 to 100."],
  ["retry.on_exit", "must be an array of exit codes from 1 to 255."],
  ["retention", "must be a table: start it with [retention]."],
  ["retention.copies", `must be a whole number from 1 to ${limits.copiesMax}.`],
  ["retention.max_bytes", 'must be a positive number of bytes, or a size such as "10GB".'],
  ["tags", 'must be an array of strings, such as ["unix", "gpu"].'],
  ["files_to_include", 'must be an array of pairs, such as [["data/*.csv", "input"]].'],
]);

function misfit(path: string): string | undefined {
  if (durations.includes(path)) return `${path} is not a valid duration: ${durationAdvice}.`;
  if (variableLists.includes(path)) {
    return `${path} must be an array of tables: start each variable with [[${path}]].`;
  }
  if (path === "environment.default.value") {
    return "a variable's value must be a string, a number or a boolean.";
  }
  const problem = misfits.get(path);
  return problem && `${path} ${problem}`;
}

/** A flat `files_to_include` has a problem for each entry. Keeps one, with the corrected line. */
export function withPairAdvice(
  problems: readonly TypeProblem[],
  document: unknown,
): readonly TypeProblem[] {
  return problems.flatMap((problem) => {
    const [, key, index] = /^(.*files_to_include)\[(\d+)\]$/.exec(problem.key ?? "") ?? [];
    const list = key
      ?.split(".")
      .reduce((at, name) => (isTable(at) ? at[name] : undefined), document);
    if (!Array.isArray(list) || !list.every((entry) => typeof entry === "string")) return problem;
    if (index !== "0") return [];
    const pairs = list.map((pattern) => `[${JSON.stringify(pattern)}]`).join(", ");
    const message = `${key} must be an array of pairs, whose destination is optional: write files_to_include = [${pairs}].`;
    return { ...problem, message };
  });
}
