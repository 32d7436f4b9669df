import { existsSync } from "node:fs";
import { basename, posix, resolve } from "node:path";

import { invalidFlag } from "../../present/invalid-flag.ts";
import type { UploadFile } from "../multipart.ts";

/**
 * Parses `PATH[:DEST]`. If the whole argument is an existing path, its colons belong to the path.
 */
export function readUpload(word: string): UploadFile {
  const colon = word.lastIndexOf(":");
  const path = colon <= 0 || existsSync(word) ? word : word.slice(0, colon);
  const given = path === word ? ownName(word) : word.slice(colon + 1);
  // As with `cp`, a destination with a trailing slash is the directory to put the upload in.
  const destination = withoutSlashes(
    given.endsWith("/") ? posix.join(given, ownName(path)) : given,
  );
  if (path !== "" && destination !== "") return { path, destination };
  throw invalidFlag("-f", word, "use PATH, or PATH:DEST to set the path in the task's directory");
}

/** `.` and `DIR/.` stand for a directory's contents, as they do for `cp -r`. */
function ownName(path: string): string {
  return basename(path) === "." ? "." : basename(resolve(path));
}

/** Removes a leading `./` and a trailing `/`, which shells add when they complete a path. */
export function withoutSlashes(path: string): string {
  return path.replace(/(?<=.)\/$/, "").replace(/^\.\//, "");
}
