import { existsSync } from "node:fs";
import { isAbsolute, posix } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import type { Client } from "../../client/client.ts";
import type { UploadFile } from "../../client/multipart.ts";
import { readUploads, splitUpload } from "../../client/uploads/upload-word.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { formatOfPath } from "../../core/group/item-file.ts";
import { isTable } from "../../core/input/is-table.ts";
import { shellWord } from "../../core/shell-word.ts";
import { pathBelow } from "../../core/spec/spec.ts";
import { isFilePart, isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { hasTypeExtension } from "../type-file/names.ts";

// `-f PATH` keeps only the last part of the path. If the upload was meant to replace another file,
// the task reads that other file and may well succeed.

/** The task before `-f` changes it. A new task has no files yet. */
export interface UploadTarget {
  readonly type: string;
  readonly files: TaskView["files"];
  readonly environment: unknown;
}

/** `words` are the values of `-f`. @throws COMMAND_INVALID */
export async function refuseMisplaced(
  client: Pick<Client, "taskType">,
  task: UploadTarget,
  words: readonly string[],
): Promise<void> {
  const given = readUploads(words);
  const isReplacement = ({ path, destination }: UploadFile) =>
    (isSubmittedType(task.type) && hasTypeExtension(path)) ||
    task.files.some((file) => file.path === destination);
  const withoutDest = readUploads(words.filter((word) => splitUpload(word).given === undefined));
  const added = withoutDest.filter((upload) => !isReplacement(upload));
  if (added.length === 0) return;
  const steps = await stepsOf(client, task.type);
  const unreplaced = sheetsOf(steps).filter((sheet) =>
    given.every(({ destination }) => !covers(destination, sheet)),
  );
  // A file that a step or a variable names has a use of its own.
  const named = JSON.stringify([steps, task.environment])
    .split(/\\.|[^\w./-]/)
    .map((word) => posix.normalize(word));
  const kept = notSentAgain(task.files, given);
  for (const upload of added) {
    const { path, destination } = upload;
    const earlier = earlierPlace(upload, kept);
    if (earlier !== undefined)
      throw misplaced(upload, earlier, `${path} would not replace ${earlier}`);
    const sheet = unreplaced.find((one) => kindOf(one) === kindOf(destination));
    if (sheet === undefined || named.includes(destination)) continue;
    const why = `${task.type} takes its items from ${sheet}, and not from ${destination}`;
    throw misplaced(upload, sheet, why);
  }
}

function misplaced({ path, destination }: UploadFile, meant: string, why: string): BlanketError {
  const flag = (place: string) => `-f ${shellWord(`${path}:${place}`)}`;
  const message = `${why}; pass ${flag(meant)} to replace it, or ${flag(destination)} to add a file.`;
  return new BlanketError("COMMAND_INVALID", message, { path, meant });
}

async function stepsOf(client: Pick<Client, "taskType">, type: string): Promise<unknown> {
  if (type === "bash_task" || isSubmittedType(type)) return undefined;
  // The submission explains an unknown type.
  return (await client.taskType(type).catch(undefinedIf("TYPE_NOT_FOUND", "SCOPE_EXCEEDED")))
    ?.steps;
}

function covers(destination: string, path: string): boolean {
  return destination === path || pathBelow(destination, path) !== undefined;
}

function notSentAgain(files: TaskView["files"], given: readonly UploadFile[]): TaskView["files"] {
  return files.filter(({ path }) => given.every(({ destination }) => destination !== path));
}

/** A new upload of a directory does not remove a file that was once added to it on its own. */
export function leftovers({ files }: TaskView, words: readonly string[]): readonly string[] {
  const given = readUploads(words);
  return notSentAgain(files, given).flatMap(({ path }) => {
    const isGone = given.some(({ path: local, destination }) => {
      const inside = destination === "." ? undefined : pathBelow(destination, path);
      return inside !== undefined && !existsSync(`${local}/${inside}`);
    });
    return isGone
      ? `${path} was uploaded on its own, and stays; --rm-file ${shellWord(path)} removes it`
      : [];
  });
}

/** Where another upload of the task seems to have the same file. */
function earlierPlace(
  { path, destination }: UploadFile,
  files: TaskView["files"],
): string | undefined {
  const whole = posix.normalize(withSlashes(path)).replace(/\/$/, "");
  const endings = whole.split("/").map((_part, at, parts) => parts.slice(at).join("/"));
  const isLocal = !isAbsolute(path) && !/^\.\.(?:\/|$)/.test(whole);
  return files
    .filter((file) => !isFilePart(file))
    .flatMap((file) => {
      if (!file.unpack) return posix.basename(file.path) === destination ? file.path : [];
      if (file.path === ".") return isLocal ? whole : [];
      return endings.filter((ending) => pathBelow(file.path, ending));
    })
    .find((place) => place !== destination);
}

/** The paths in `each = { file }` of a type's file, unless they depend on a variable. */
function sheetsOf(steps: unknown): readonly string[] {
  return Object.values(isTable(steps) ? steps : {}).flatMap((step) => {
    const { file, step: writer } = isTable(step) && isTable(step["each"]) ? step["each"] : {};
    const isFixed = typeof file === "string" && writer === undefined && !file.includes("{{");
    return isFixed ? posix.normalize(file) : [];
  });
}

/** A file without an extension could be a script or a directory, so it matches only its name. */
function kindOf(path: string): string {
  return formatOfPath(path) === "table" ? ".csv" : posix.extname(path) || posix.basename(path);
}
