import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { stringify } from "smol-toml";

import { placeProblem, type KeyPlaces } from "../../contract/text/locate-keys.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { checkUploadPath } from "../../core/output/upload-path.ts";
import { timingOf } from "../../core/schedule/ticks.ts";
import type { Timetable, Timing } from "../../core/schedule/timetable.ts";
import { isTypeName, typeNameAdvice } from "../../core/spec/type-name.ts";
import type { TaskType, TypeProblem } from "../../core/task-type/task-type.ts";
import type { LoadedType } from "../../core/task-type/type-entry.ts";
import { unreadableMessage } from "./file-errors.ts";
import { loadType } from "./load-type.ts";
import { type IncludeFilter, matchIncludes, type Placement } from "./match-includes.ts";
import { readTypeFile } from "./read-type-file.ts";
import { isMisnamed, preferredTo, typeNameOf } from "./type-file-name.ts";
import { formatOf, parseDocument, whyNotAType } from "./type-format.ts";

/** A type file that was named by its path, for `validate` and `apply`. */
export interface TypeSource {
  readonly name: string;
  readonly path: string;
  /** A file in another format is converted, because the cluster stores types as TOML. */
  readonly toml: string;
  readonly document?: LoadedType["document"];
  /** Absent if there are problems. */
  readonly type?: TaskType;
  readonly problems: readonly TypeProblem[];
  readonly places?: () => KeyPlaces;
}

/**
 * The file itself, or the type files in a directory. `onSkip` gets a notice for each JSON or
 * MessagePack file that is left out. @throws COMMAND_INVALID
 */
export function typeFilesAt(path: string, onSkip?: (notice: string) => void): readonly string[] {
  const types = listTypeFiles(path, onSkip);
  if (types.length > 0) return types;
  const message = `${path} contains no .toml files, and no task types in .json or .msgpack files.`;
  throw new BlanketError("COMMAND_INVALID", message, { file: path });
}

/** Like `typeFilesAt`, but a directory may be empty. */
export function listTypeFiles(path: string, onSkip?: (notice: string) => void): readonly string[] {
  let files: readonly string[];
  try {
    if (!statSync(path).isDirectory()) return [path];
    files = readdirSync(path).filter((file) => typeNameOf(file) !== undefined || isMisnamed(file));
  } catch (cause) {
    const code = errnoOf(cause, String(cause));
    const why = code === "ENOENT" ? "it does not exist." : unreadableMessage(code);
    throw new BlanketError("COMMAND_INVALID", `${path}: ${why}`, { file: path }, cause);
  }
  const paths = files.toSorted().map((file) => join(path, file));
  return paths.filter((each) => {
    const why = whyNotAType(each);
    if (why !== undefined) onSkip?.(`ignoring ${each}: ${why}`);
    return why === undefined;
  });
}

/**
 * Checks a file as a node does, and also the times of its schedules. Its own name must be that of a
 * type, unless it gets a `givenName`.
 */
export function readTypeSource(
  path: string,
  timetable: (timing: Timing) => Timetable,
  givenName?: string,
): TypeSource {
  const fileName = basename(path);
  const name = givenName ?? typeNameOf(fileName) ?? fileName;
  const ofName = givenName === undefined ? nameProblems(fileName) : [];
  const file = readTypeFile(path);
  if (file.kind !== "bytes") {
    const message = file.kind === "absent" ? "it does not exist." : file.message;
    return { name, path, toml: "", problems: [...ofName, { message }] };
  }
  const format = formatOf(path);
  const parsed = parseDocument(format, file.bytes);
  const { document: raw = {}, places = () => new Map() } = parsed.kind === "document" ? parsed : {};
  const toml = format === "toml" ? decodeText(file.bytes).text : stringify(raw);
  const { type, document, problems: found } = loadType(name, file.bytes, format);
  const timing = (type?.schedules ?? []).flatMap(({ name: schedule, definition }, index) => {
    try {
      timetable(timingOf(schedule, { definition, anchor: definition.startAt ?? 0 }));
      return [];
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      const key = `schedule[${index}].${error.details["field"] === "timezone" ? zoneKey(document, index) : "when"}`;
      return [placeProblem({ message: error.message, key }, places())];
    }
  });
  const twins = givenName === undefined ? twinProblems(path) : [];
  const problems = [...ofName, ...twins, ...found, ...timing];
  const valid = type && problems.length === 0 && { type };
  return { name, path, toml, document, problems, places, ...valid };
}

function zoneKey(document: LoadedType["document"], index: number): string {
  const tables = document?.["schedule"] as readonly object[];
  return Object.hasOwn(tables[index] ?? {}, "tz") ? "tz" : "timezone";
}

function nameProblems(file: string): readonly TypeProblem[] {
  const name = typeNameOf(file);
  if (name === undefined)
    return [
      { message: "a node does not load this file: name it NAME.toml, NAME.json or NAME.msgpack." },
    ];
  if (isTypeName(name)) return [];
  return [{ message: `the file name is not a valid task type name: ${typeNameAdvice}.` }];
}

function twinProblems(path: string): readonly TypeProblem[] {
  if (formatOf(path) === "toml") return [];
  const twin = preferredTo(basename(path), (file) => {
    const other = join(dirname(path), file);
    return existsSync(other) && whyNotAType(other) === undefined;
  });
  if (twin === undefined) return [];
  return [{ message: `${twin} has the same name and takes precedence: remove or rename one.` }];
}

/** The files to store with a type. @throws FILE_UNKNOWN, UPLOAD_INVALID */
export async function includesOf(
  { path, type }: TypeSource,
  filter: IncludeFilter,
): Promise<Placement> {
  const placement = await matchIncludes(
    dirname(path),
    type?.filesToInclude ?? [],
    cannotInclude,
    filter,
  );
  for (const destination of placement.keys()) checkUploadPath(destination);
  return placement;
}

function cannotInclude(error: unknown, path: string): BlanketError {
  const code = errnoOf(error, String(error));
  const why = code === "ENOENT" ? "it is a link to nothing." : unreadableMessage(code);
  return new BlanketError("FILE_UNKNOWN", `cannot include ${path}: ${why}`, { path }, error);
}
