// Finds the new version of a submitted file among the uploads of a retry or an edit.

import { existsSync } from "node:fs";
import { join, posix, resolve } from "node:path";

import type { Upload } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import type { UploadFile } from "../../client/multipart.ts";
import { readUploads, splitUpload } from "../../client/uploads/upload-word.ts";
import { whyNotAType } from "../../config/task-type/type-format.ts";
import { undefinedIf } from "../../core/errors.ts";
import { shellWord } from "../../core/shell-word.ts";
import { isSubmittedType, stemOf, isFilePart } from "../../core/spec/submitted-file.ts";
import { includedPath } from "../../present/submitted-file.ts";
import { usage } from "../flags/read-flag.ts";
import { sayWarnings } from "../terminal/terminal.ts";
import { submittedIncludes } from "./includes.ts";
import { hasTypeExtension } from "./names.ts";
import { fileFlag } from "./resend.ts";
import { readSource, sendTypeFile, type TypeFile } from "./send.ts";

export interface Target {
  readonly type: string;
  readonly files: readonly Pick<Upload, "path" | "unpack">[];
}

export interface Replacement {
  readonly file: TypeFile | undefined;
  /** The values of `-f` that remain ordinary uploads. */
  readonly words: readonly string[];
}

/**
 * `words` are the values of `-f`. One with a destination is always an ordinary upload. `named` is
 * the file, if the command line says which it is. @throws COMMAND_INVALID
 */
export async function sendReplacement(
  client: Client,
  task: Target,
  words: readonly string[],
  named?: string,
): Promise<Replacement> {
  if (!isSubmittedType(task.type)) {
    throw usage(
      `this task has the stored type ${task.type}, so ${named} cannot replace its file; apply the file and retry without it, or submit it.`,
    );
  }
  const plain = words.filter((word) => splitUpload(word).given === undefined);
  const path = named ?? findFile(task, plain);
  if (path === undefined) {
    const included = await includedPaths(task);
    assertNotIncluded(task, plain, (upload) =>
      included.some((one) => posix.basename(one) === upload.destination || hides(upload, one)),
    );
    return { file: undefined, words };
  }
  const file = await sendTypeFile(client, path);
  const sent = new Set([path, ...file.includes.values()].map((each) => resolve(each)));
  const rest = words.filter((word) => !sent.has(resolve(word)) || replacesUpload(task, word));
  const others = plain.filter((word) => rest.includes(word));
  assertNotIncluded(task, others, (upload) =>
    [...file.includes.keys()].some((one) => hides(upload, one)),
  );
  sayWarnings(hiddenIncludes(task, file, readUploads(rest)));
  return { file, words: rest };
}

function replacesUpload({ files }: Target, word: string): boolean {
  const [upload] = readUploads([word]);
  return files.some(({ path }) => path === upload?.destination);
}

function findFile(task: Target, words: readonly string[]): string | undefined {
  const sources = words
    .filter((word) => hasTypeExtension(word) && whyNotAType(word) === undefined)
    .map((word) => readSource(word));
  const own = sources.find(({ name }) => name === stemOf(task.type));
  const other = sources.find(({ type, path }) => type && !replacesUpload(task, path));
  if (own !== undefined || other === undefined) return own?.path;
  throw usage(
    `the task runs ${task.type}, so -f ${other.path} would not replace its file; give the file that name, or upload it as data with -f ${shellWord(`${other.path}:./`)}.`,
  );
}

/** A task lists many included files as one archive, `.`. Its local file can tell their paths. */
async function includedPaths({ type, files }: Target): Promise<readonly string[]> {
  const listed = files.flatMap(({ path }) => includedPath(path) ?? []);
  if (!listed.includes(".") || !existsSync(type)) return listed;
  const local = await submittedIncludes(readSource(type)).catch(
    undefinedIf("FILE_UNKNOWN", "UPLOAD_INVALID"),
  );
  return local?.includes.size ? [...local.includes.keys()] : listed;
}

function hides({ path, destination }: UploadFile, included: string): boolean {
  if (destination === ".") return existsSync(join(path, included));
  return included.startsWith(`${destination}/`);
}

/** Such an upload would also hide every later version of the included file. */
function assertNotIncluded(
  task: Target,
  words: readonly string[],
  isIncluded: (upload: UploadFile) => boolean,
): void {
  const upload = readUploads(words).find(
    (one) => isIncluded(one) && !replacesUpload(task, one.path),
  );
  if (upload === undefined) return;
  throw usage(
    `-f ${shellWord(upload.path)} would hide files that ${task.type} includes; leave it out and pass ${fileFlag(task.type)}, which sends all included files again.`,
  );
}

function hiddenIncludes(
  { files }: Target,
  { includes }: TypeFile,
  renewed: readonly UploadFile[],
): readonly string[] {
  const kept = files.filter(
    (file) => !isFilePart(file) && renewed.every(({ destination }) => destination !== file.path),
  );
  return [...new Set(kept.map(({ path }) => path))].flatMap((path) => {
    const hidden = [...includes.keys()].find(
      (included) => path === "." || `${included}/`.startsWith(`${path}/`),
    );
    if (hidden === undefined) return [];
    return `the earlier upload "${path}" takes precedence over included files such as ${hidden}; send it again with -f, or remove it with --rm-file`;
  });
}
