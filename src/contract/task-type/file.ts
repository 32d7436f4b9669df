import { Compile } from "typebox/compile";

import { isTable } from "../../core/input/is-table.ts";
import { checkCheckpointPaths } from "../../core/spec/checkpoint-option.ts";
import type { TaskType, TypeProblem } from "../../core/task-type/task-type.ts";
import { relax } from "../schema/relax.ts";
import { firstProblems, schemaProblems } from "../schema/schema-problems.ts";
import { readCleanup } from "./cleanup.ts";
import { readCommand } from "./command.ts";
import { checkPer } from "./concurrency.ts";
import { checkDriverKeys } from "./drivers/keys.ts";
import { readHooks } from "./hooks.ts";
import { taskTypeWords, withPairAdvice } from "./messages.ts";
import { readSchedules } from "./schedules.ts";
import { taskTypeSchema, type TaskTypeDocument } from "./schema.ts";
import { checkExposure, checkSecrets } from "./secrets.ts";
import { checkMemoryGrowth, readDuration, readSettings, type Settings } from "./settings.ts";
import { adviseInType } from "./spellings.ts";
import { relaxSteps, stepShapeProblems } from "./step-schema.ts";
import type { Note } from "./variables.ts";
import { readWorkflow } from "./workflow.ts";

export type TaskTypeReading =
  | { readonly kind: "type"; readonly type: TaskType }
  | { readonly kind: "problems"; readonly problems: readonly TypeProblem[] };

const validator = Compile(taskTypeSchema);
const words = { ...taskTypeWords, advise: adviseInType };

type Table = Readonly<Record<string, unknown>>;

/** Converts forms such as `tags = "a,b"` to the ones that {@link parseTaskType} expects. */
export function relaxTaskType(document: Table): Table {
  const { steps } = document;
  const relaxed = relax(taskTypeSchema, document) as Table;
  return isTable(steps) ? { ...relaxed, steps: relaxSteps(steps) } : relaxed;
}

/**
 * Validates a parsed TOML document as the task type `name`. Each problem has the path of its key.
 * For a command, line and column are relative to that string, because only the caller knows its
 * position in the file.
 */
export function parseTaskType(name: string, document: unknown): TaskTypeReading {
  const problems = isTable(document) ? [...workProblems(document)] : [];
  if (!validator.Check(document)) {
    return refused(
      withPairAdvice([...schemaProblems(validator, document, words), ...problems], document),
    );
  }
  if (problems.length > 0) return refused(withPairAdvice(problems, document));
  const note: Note = (key, message) => void problems.push({ key, message });
  const report = (problem: TypeProblem) => void problems.push(problem);
  const settings = readSettings(name, document, note);
  const type =
    document.command === undefined
      ? readWorkflow(settings, document, report)
      : readPlainType(settings, document.command, report);
  if (type === undefined) return refused(problems);
  checkSecrets(settings.secrets, new Set(type.variables.map((variable) => variable.name)), note);
  checkExposure(settings.secrets, type.command, note);
  checkDriverKeys(document, driversOf(type), note);
  if (type.concurrency) checkPer(type.concurrency, type, note);
  if (document.cleanup !== undefined && type.steps !== undefined) {
    note(
      "cleanup",
      'a workflow has no attempts of its own: move cleanup into a step, or add a step with if = "failure".',
    );
  }
  const cleanup = readCleanup(document.cleanup, settings, report);
  const schedules = readSchedules(type, document.schedule ?? [], note);
  const hooks = readHooks(type, document, note);
  if (type.steps === undefined) {
    checkMemoryGrowth(type, note);
    checkCheckpointPaths(type, note);
  }
  const runLimits = readRunLimits(document, note);
  if (problems.length > 0) return refused(problems);
  const extras = schedules.length > 0 && { schedules };
  return { kind: "type", type: { ...type, ...cleanup, ...hooks, ...runLimits, ...extras } };
}

function readRunLimits(
  document: TaskTypeDocument,
  note: Note,
): Pick<TaskType, "runTimeoutMs" | "maxRuns"> {
  const instead = { run_timeout: "timeout", max_runs: "limit in [concurrency]" };
  for (const [key, other] of document.steps === undefined ? Object.entries(instead) : []) {
    if (key in document) note(key, `${key} applies only to a workflow: use ${other}.`);
  }
  const runTimeoutMs = readDuration("run_timeout", document.run_timeout, 0, note);
  return {
    ...(runTimeoutMs > 0 && { runTimeoutMs }),
    ...(document.max_runs !== undefined && { maxRuns: document.max_runs }),
  };
}

/** A workflow's keys are defaults for the steps that have their own command. */
function driversOf({ driver, steps }: TaskType): readonly (string | undefined)[] {
  return (
    steps?.flatMap(({ work }) => (work.kind === "inline" ? [work.type.driver] : [])) ?? [driver]
  );
}

function refused(problems: readonly TypeProblem[]): TaskTypeReading {
  return { kind: "problems", problems: firstProblems(problems) };
}

function workProblems({ command, steps }: Table): readonly TypeProblem[] {
  if (command === undefined && steps === undefined) {
    return [{ key: "command", message: "command is missing: add it." }];
  }
  if (command !== undefined && steps !== undefined) {
    const message = "a type has either command or steps: move the command into a step.";
    return [{ key: "command", message }];
  }
  return isTable(steps) ? stepShapeProblems(steps) : [];
}

function readPlainType(
  settings: Settings,
  source: string,
  report: (problem: TypeProblem) => void,
): TaskType | undefined {
  const reading = readCommand(source, settings);
  if (reading.kind === "command") return { ...settings, command: reading.command };
  for (const problem of reading.problems) report(problem);
  return undefined;
}
