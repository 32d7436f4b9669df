// The flags that send a task's file and uploads again. A task has only their names, but the command
// that sent them also knows their local paths.

import { existsSync } from "node:fs";
import { posix } from "node:path";

import { readUploads } from "../../client/uploads/upload-word.ts";
import type { TypeSource } from "../../config/task-type/type-source.ts";
import { shellWord } from "../../core/shell-word.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { isLocalFile } from "../present/missing-files.ts";

const sentFiles = new Map<string, TypeSource>();
let sentUploads: { words: readonly string[]; gitignore?: boolean | undefined } = { words: [] };

export function rememberFile(type: string, source: TypeSource): void {
  sentFiles.set(type, source);
}

/** The keys of the files that this command has sent. */
export function sentDocuments(): readonly unknown[] {
  return [...sentFiles.values()].map(({ document }) => document);
}

/** `words` are the values of `-f`. */
export function rememberUploads(words: readonly string[] = [], gitignore?: boolean): void {
  sentUploads = { words, gitignore };
}

/** The file's parts, stdin, lists of items and the outputs of other tasks. */
const addedByBlanket = /^(?:\.blanket\/|blanket\.(?:stdin|inputs)|blanket-items|inputs\/)/;

/** The paths of what the user sent with `-f`. */
export function ownUploads({ files }: Pick<TaskView, "files">): readonly string[] {
  return [...new Set(files.map(({ path }) => path))].filter((path) => !addedByBlanket.test(path));
}

export function fileFlag(type: string): string {
  const path =
    sentFiles.get(type)?.path ?? (isLocalFile(type) ? type : posix.join("PATH/TO", type));
  return `-f ${shellWord(path)}`;
}

/** The end of a `blanket retry` command that sends everything again. */
export function resendFlags(task: Pick<TaskView, "type" | "files">): string {
  const words = new Set(ownUploads(task).flatMap((path) => wordsFor(path, task.type)));
  const flags = [...words].map((word) => `-f ${shellWord(word)}`);
  if (isSubmittedType(task.type)) flags.unshift(fileFlag(task.type));
  if (flags.length === 0) return "";
  const { gitignore } = sentUploads;
  if (gitignore !== undefined) flags.push(gitignore ? "--gitignore" : "--no-gitignore");
  return harmless(` ${[...new Set(flags)].join(" ")}`);
}

function wordsFor(path: string, type: string): readonly string[] {
  const given = sentUploads.words.filter((word) =>
    readUploads([word]).some(({ destination }) => destination === path),
  );
  if (given.length > 0) return given;
  // `.` exists everywhere, so the task's file must show that this is the right directory.
  const local = existsSync(path === "." ? type : path) ? path : `PATH/TO/${path}`;
  return [path.includes("/") ? `${local}:${path}` : local];
}
