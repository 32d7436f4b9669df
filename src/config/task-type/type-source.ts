import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { locateKeys, placeProblem } from "../../contract/text/locate-keys.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { checkUploadPath } from "../../core/input/upload-path.ts";
import { timingOf } from "../../core/schedule/ticks.ts";
import type { Timetable, Timing } from "../../core/schedule/timetable.ts";
import type { TaskType, TypeProblem } from "../../core/task-type/task-type.ts";
import type { LoadedType } from "../../core/task-type/type-entry.ts";
import { isTypeName, typeNameAdvice } from "../../core/task-type/type-name.ts";
import { errorCode, unreadableMessage } from "./file-errors.ts";
import { loadType } from "./load-type.ts";
import { matchIncludes, type Placement } from "./match-includes.ts";
import { readTypeFile } from "./read-type-file.ts";
import { isMisnamed, typeNameOf } from "./type-file-name.ts";

/** A type file that was named by its path, for `validate` and `apply`. */
export interface TypeSource {
  readonly name: string;
  readonly path: string;
  readonly toml: string;
  readonly document?: LoadedType["document"];
  /** Absent if there are problems. */
  readonly type?: TaskType;
  readonly problems: readonly TypeProblem[];
}

/** The file itself, or the type files in a directory. @throws COMMAND_INVALID */
export function typeFilesAt(path: string): readonly string[] {
  let files: readonly string[];
  try {
    if (!statSync(path).isDirectory()) return [path];
    files = readdirSync(path).filter((file) => typeNameOf(file) !== undefined || isMisnamed(file));
  } catch (cause) {
    const code = errorCode(cause);
    const why = code === "ENOENT" ? "it does not exist." : unreadableMessage(code);
    throw new BlanketError("COMMAND_INVALID", `${path}: ${why}`, { file: path }, cause);
  }
  if (files.length > 0) return files.toSorted().map((file) => join(path, file));
  throw new BlanketError("COMMAND_INVALID", `${path} contains no .toml files.`, { file: path });
}

/** Checks a file as a node does, and also its name and the times of its schedules. */
export function readTypeSource(path: string, timetable: (timing: Timing) => Timetable): TypeSource {
  const fileName = basename(path);
  const name = typeNameOf(fileName) ?? fileName;
  const file = readTypeFile(path);
  if (file.kind !== "bytes") {
    const message = file.kind === "absent" ? "it does not exist." : file.message;
    return { name, path, toml: "", problems: [...nameProblems(fileName), { message }] };
  }
  const toml = decodeText(file.bytes).text;
  const { type, document, problems: found } = loadType(name, file.bytes);
  const timing = (type?.schedules ?? []).flatMap(({ name: schedule, definition }, index) => {
    try {
      timetable(timingOf(schedule, { definition, anchor: definition.startAt ?? 0 }));
      return [];
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      const key = `schedule[${index}].${error.details["field"] === "timezone" ? zoneKey(document, index) : "when"}`;
      return [placeProblem({ message: error.message, key }, locateKeys(toml))];
    }
  });
  const problems = [...nameProblems(fileName), ...found, ...timing];
  return { name, path, toml, document, problems, ...(type && problems.length === 0 && { type }) };
}

function zoneKey(document: LoadedType["document"], index: number): string {
  const tables = document?.["schedule"] as readonly object[];
  return Object.hasOwn(tables[index] ?? {}, "tz") ? "tz" : "timezone";
}

function nameProblems(file: string): readonly TypeProblem[] {
  const name = typeNameOf(file);
  if (name === undefined)
    return [{ message: "a node does not load this file: name it NAME.toml." }];
  if (isTypeName(name)) return [];
  return [{ message: `the file name is not a valid task type name: ${typeNameAdvice}.` }];
}

/** The files to store with a type. @throws FILE_UNKNOWN, UPLOAD_INVALID */
export async function includesOf({ path, type }: TypeSource): Promise<Placement> {
  const placement = await matchIncludes(dirname(path), type?.filesToInclude ?? [], cannotInclude);
  for (const destination of placement.keys()) checkUploadPath(destination);
  return placement;
}

function cannotInclude(error: unknown, path: string): BlanketError {
  const code = errorCode(error);
  const why = code === "ENOENT" ? "it is a link to nothing." : unreadableMessage(code);
  return new BlanketError("FILE_UNKNOWN", `cannot include ${path}: ${why}`, { path }, error);
}
