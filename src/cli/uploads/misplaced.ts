import { existsSync } from "node:fs";
import { isAbsolute, posix } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import type { Client } from "../../client/client.ts";
import type { UploadFile } from "../../client/multipart.ts";
import { readUploads, splitUpload } from "../../client/uploads/upload-word.ts";
import { formatOfPath } from "../../core/group/item-file.ts";
import { isTable } from "../../core/input/is-table.ts";
import { pathBelow } from "../../core/spec/spec.ts";
import { isFilePart } from "../../core/spec/submitted-file.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { shellWord } from "../../present/shell-word.ts";

// `-f PATH` keeps only the last part of the path. If the upload was meant to replace another file,
// the task reads that other file and may well succeed.

/** `words` are the values of `-f`. Never rejects, because the task has been stored. */
export async function misplacedUploads(
  client: Pick<Client, "taskType">,
  task: TaskView,
  words: readonly string[],
): Promise<readonly string[]> {
  const given = readUploads(words);
  const withoutDest = readUploads(words.filter((word) => splitUpload(word).given === undefined));
  const type = task.group && (await client.taskType(task.type).catch(() => undefined));
  const unreplaced = sheetsOf(type?.steps).filter((sheet) =>
    given.every(({ destination }) => destination !== sheet && !pathBelow(destination, sheet)),
  );
  // A file that a step or a variable names has a use of its own.
  const named = JSON.stringify([type?.steps, task.defaultEnv])
    .split(/\\.|[^\w./-]/)
    .map((word) => posix.normalize(word));
  const misplaced = withoutDest.flatMap((upload) => {
    const { path, destination } = upload;
    const advice = (meant: string) => `did you mean -f ${shellWord(`${path}:${meant}`)}?`;
    const earlier = earlierPlace(upload, task);
    if (earlier !== undefined)
      return `${path} is uploaded as ${destination}, and does not replace ${earlier}; ${advice(earlier)}`;
    const sheet = unreplaced.find((one) => kindOf(one) === kindOf(destination));
    if (sheet === undefined || named.includes(destination)) return [];
    return `${task.type} takes its items from ${sheet}, and not from ${destination}; ${advice(sheet)}`;
  });
  return [...misplaced, ...leftovers(given, task)];
}

/** A new upload of a directory does not remove a file that was once added to it on its own. */
function leftovers(given: readonly UploadFile[], { files }: TaskView): readonly string[] {
  const earlier = files.filter(({ path }) =>
    given.every(({ destination }) => destination !== path),
  );
  return earlier.flatMap(({ path }) => {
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
function earlierPlace({ path, destination }: UploadFile, { files }: TaskView): string | undefined {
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
