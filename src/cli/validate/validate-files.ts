import { timetable } from "../../calendar/calendar.ts";
import {
  readTypeSource,
  typeFilesAt,
  type TypeSource,
} from "../../config/task-type/type-source.ts";
import { parseTaskType } from "../../contract/task-type/file.ts";
import { taskTypeSchema } from "../../contract/task-type/schema.ts";
import { placeProblem, type KeyPlaces } from "../../contract/text/locate-keys.ts";
import { createNestingCheck, type WrittenType } from "../../core/group/nesting.ts";
import { typeMistakes } from "../../core/group/type-mistakes.ts";
import { typeSizeError } from "../../core/task-type/text-size.ts";
import type { LoadedType } from "../../core/task-type/type-entry.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";

export type TypeReport = Pick<TaskTypeView, "name" | "configFile" | "valid" | "problems"> &
  Partial<Pick<TaskTypeView, "nodes" | "source" | "schedule" | "hook" | "steps">> &
  Partial<Pick<LoadedType, "document" | "type">> & {
    /** It is no problem, because a node loads a larger file from its own directory. */
    readonly sizeWarning?: string;
  };

/**
 * Checks a type file, or the type files in a directory, with the code that a node uses.
 *
 * @throws COMMAND_INVALID if there is no such file
 */
export function validateFiles(path: string): readonly TypeReport[] {
  return typeFilesAt(path, (notice) => say(harmless(notice))).map((file) =>
    validateSource(readTypeSource(file, timetable)),
  );
}

export function validateSource(source: TypeSource): TypeReport {
  const { name, path: configFile, type, document = null, problems, places } = source;
  const valid = problems.length === 0;
  const keys = { schedule: type?.schedules, hook: type?.hooks, steps: document?.["steps"] };
  const report = { name, configFile, valid, problems, ...keys, document, ...(type && { type }) };
  const tooLarge = typeSizeError(configFile, Buffer.byteLength(source.toml));
  return withLateProblems(
    { ...report, ...(tooLarge && { sizeWarning: tooLarge.message }) },
    places,
  );
}

/** Checks a node's type further. Its steps are left out if masked values make it invalid. */
export function validateView(view: TaskTypeView): TypeReport {
  if (!view.valid) return view;
  const keys = Object.entries(view).filter(([key]) => key in taskTypeSchema.properties);
  const document = Object.fromEntries(keys);
  const reading = parseTaskType(view.name, document);
  return withLateProblems({ ...view, document, ...("type" in reading && { type: reading.type }) });
}

/** Checks how the types nest, with each other and with the `known` types of a node. */
export function validateNesting(
  reports: readonly TypeReport[],
  known: readonly WrittenType[],
): readonly TypeReport[] {
  const check = createNestingCheck([...reports, ...known]);
  return reports.map((report) => {
    const problem = report.valid ? check(report.name) : undefined;
    if (problem === undefined) return report;
    return { ...report, valid: false, problems: [{ message: `${problem}.`, key: "steps" }] };
  });
}

/** Nodes load a type with these problems, so that a type that is already stored keeps working. */
function withLateProblems(report: TypeReport, places = (): KeyPlaces => new Map()): TypeReport {
  const found = typeMistakes(report);
  if (found.length === 0) return report;
  const known = places();
  return { ...report, valid: false, problems: found.map((each) => placeProblem(each, known)) };
}
