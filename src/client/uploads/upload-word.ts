import { existsSync, readdirSync } from "node:fs";
import { posix, win32 } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import { orUndefined } from "../../core/errors.ts";
import { nameMatcher } from "../../core/input/glob.ts";
import { invalidFlag } from "../../present/invalid-flag.ts";
import type { UploadFile } from "../multipart.ts";

/** Up to the colon of a drive, as in `C:\a` and `\\?\C:\a`. */
const drive = /^(?:\\\\[?.]\\)?[a-z]:(?=[\\/])/i;

/** Like `readUpload`. On Windows it also expands patterns, which no shell does there. */
export function readUploads(
  words: readonly string[] = [],
  platform = process.platform,
): readonly UploadFile[] {
  const expanded = platform === "win32" ? words.flatMap(expand) : words;
  return expanded.map((word) => readUpload(word, platform));
}

/** Parses `PATH[:DEST]`. */
export function readUpload(word: string, platform = process.platform): UploadFile {
  const { path, given } = splitUpload(word, platform);
  const destination = destinationOf(path, given, platform);
  if (path !== "" && destination !== "") return { path, destination };
  throw invalidFlag("-f", word, "use PATH, or PATH:DEST to set the path in the task's directory");
}

/** If the whole word is an existing path, its colons belong to the path. */
export function splitUpload(word: string, platform = process.platform) {
  const colon = word.lastIndexOf(":");
  const isDrive = platform === "win32" && drive.exec(word)?.[0].length === colon + 1;
  if (colon <= 0 || isDrive || existsSync(word)) return { path: word };
  return { path: word.slice(0, colon), given: withSlashes(word.slice(colon + 1), platform) };
}

/** Only the last name may be a pattern, and case is ignored. Without a match, the word stays. */
function expand(word: string): readonly string[] {
  const { path } = splitUpload(word, "win32");
  const [, directory = "", pattern = ""] = /^(.*[\\/])?(.*)$/s.exec(path) ?? [];
  if (!/[*?]/.test(pattern)) return [word];
  const isMatch = nameMatcher(pattern.toLowerCase());
  const names = orUndefined(() => readdirSync(withSlashes(directory, "win32") || ".")) ?? [];
  const matches = names.filter((name) => isMatch(name.toLowerCase())).toSorted();
  return matches.length === 0
    ? [word]
    : matches.map((name) => directory + name + word.slice(path.length));
}

function destinationOf(path: string, given: string | undefined, platform: NodeJS.Platform): string {
  const { basename, resolve } = platform === "win32" ? win32 : posix;
  // `.` and `DIR/.` stand for a directory's contents, as they do for `cp -r`.
  const ownName = basename(path) === "." ? "." : basename(resolve(path));
  // As with `cp`, a destination with a trailing slash is the directory to put the upload in.
  return withoutSlashes(given?.endsWith("/") ? posix.join(given, ownName) : (given ?? ownName));
}

/** A path in a task's directory, without the leading `./` and trailing `/` that shells add. */
export function withoutSlashes(path: string): string {
  return withSlashes(path)
    .replace(/(?<=.)\/$/, "")
    .replace(/^\.\//, "");
}
