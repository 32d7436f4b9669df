import { createWriteStream, rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";

import type { Client } from "../../client/client.ts";
import type { RetryChanges } from "../../client/edit.ts";
import type { UploadFile } from "../../client/multipart.ts";
import type { UploadOptions } from "../../client/uploads/send-uploads.ts";
import type { Sources } from "../../client/uploads/sources.ts";
import { readUploads } from "../../client/uploads/upload-word.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { usage } from "../flags/read-flag.ts";
import { stdinFile } from "../flags/user-fields.ts";
import { say } from "../terminal/terminal.ts";
import { rememberUploads, sentDocuments } from "../type-file/resend.ts";
import { dataHint } from "../uploads/data-hint.ts";
import type { UploadTarget } from "../uploads/misplaced.ts";
import { type TerminalObserver, observed } from "./transfer-progress.ts";

export type UploadFlags = Pick<UploadOptions, "get" | "gitignore" | "sent" | "onScanned"> & {
  readonly file?: readonly string[] | undefined;
  readonly stdin?: boolean | undefined;
  readonly quiet?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly "no-gitignore"?: boolean | undefined;
};

export function readGitignore({ gitignore, "no-gitignore": isOff }: UploadFlags) {
  if (gitignore && isOff) throw usage("--gitignore and --no-gitignore cannot be used together.");
  return isOff ? false : gitignore || undefined;
}

/** Refuses a `-f` that seems meant to replace a file of the task, but would not. */
export async function checkUploads(
  client: Client,
  findTask: () => Promise<UploadTarget>,
  { file }: Pick<UploadFlags, "file">,
): Promise<void> {
  if (file === undefined) return;
  const { refuseMisplaced } = await import("../uploads/misplaced.ts");
  await refuseMisplaced(client, await findTask(), file);
}

/**
 * The stored task, without the files that `changes` removes.
 * @throws FIELD_INVALID if `-f` changes the directives of its job script
 */
export async function changedTarget(
  client: Client,
  id: string,
  changes: Pick<RetryChanges, "files" | "environment">,
  { file = [] }: Pick<UploadFlags, "file">,
): Promise<UploadTarget> {
  const task = await client.task(id);
  const { type, files, defaultEnv } = task;
  if (type === "bash_task") {
    const { assertUploadKeepsDirectives } = await import("../job-script/changed.ts");
    assertUploadKeepsDirectives(task, changes.environment, file);
  }
  const kept = files.filter(({ path }) => changes.files?.[path] !== null);
  return { type, files: kept, environment: [defaultEnv, changes.environment] };
}

export async function warnOfLeftovers(
  task: TaskView | undefined,
  { file }: Pick<UploadFlags, "file">,
): Promise<void> {
  if (task === undefined || file === undefined) return;
  const { leftovers } = await import("../uploads/misplaced.ts");
  for (const warning of leftovers(task, file)) say(`blanket: warning: ${harmless(warning)}`);
}

/** Calls `send` with what `-f` and `--stdin` name, and `extra`. */
export async function withUploads<T>(
  flags: UploadFlags,
  send: (files: readonly UploadFile[], options: UploadOptions & TerminalObserver) => Promise<T>,
  extra: readonly UploadFile[] = [],
): Promise<T> {
  const { get, sent } = flags;
  function onScanned(sources: Sources, startedAt: number): void {
    flags.onScanned?.(sources, startedAt);
    const hint = flags.quiet === true || flags.json === true ? undefined : dataHint(sources);
    if (hint !== undefined) say(hint);
  }
  const gitignore = readGitignore(flags);
  rememberUploads(flags.file, gitignore);
  const options = { get, gitignore, sent, onScanned, typeFiles: sentDocuments() };
  const upload = (given: readonly UploadFile[]) =>
    observed("", (observer) => send(given, { ...observer, ...options }));

  const files = [...readUploads(flags.file), ...extra];
  if (flags.stdin !== true) return upload(files);

  // The input goes to a file first, because an upload needs its size and may be retried.
  const directory = await mkdtemp(join(tmpdir(), "blanket-stdin-"));
  try {
    const path = join(directory, "stdin");
    await pipeline(process.stdin, createWriteStream(path));
    return await upload([...files, { path, destination: stdinFile, isUndated: true }]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
