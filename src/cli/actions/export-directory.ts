import { open, rmdir } from "node:fs/promises";
import { join } from "node:path";

import { readLines } from "../../archive/read-lines.ts";
import type { Client } from "../../client/client.ts";
import type { ExportOptions } from "../../client/export-import.ts";
import { archiveNameOf } from "../../contract/rest/exported-task.ts";
import { BlanketError } from "../../core/errors.ts";
import type { ExportedTask } from "../../core/task/exported-task.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { lossText, sayOmissions, watchOmissions } from "./omissions.ts";
import { makeEmptyDirectory, saveFile } from "./save-archive.ts";
import { reportTransferProgress } from "./transfer-progress.ts";

const tasksFile = "tasks.jsonl";

export interface Exported {
  readonly tasks: number;
  readonly archives: number;
  /** Number of tasks whose files could not be downloaded. `reason` is the first error. */
  readonly incomplete: number;
  readonly reason?: string;
}

/**
 * Writes tasks.jsonl and one tarball per attempt into a new or empty directory. A task's line is
 * written after its tarballs, so an interrupted export can still be imported. The directory is
 * checked before the request, because an unread response would keep the process alive.
 */
export async function exportDirectory(
  client: Client,
  options: ExportOptions,
  directory: string,
): Promise<Exported> {
  const isThere = await makeEmptyDirectory(directory);
  const progress = createProgress();
  const ask = async () => {
    const total = progress.isShown ? await countTasks(client, options) : undefined;
    return { total, lines: readLines(await client.exportTasks(options)) };
  };
  const { total, lines } = await ask().catch(async (error: unknown) => {
    if (!isThere) await rmdir(directory);
    throw error;
  });
  const list = await open(join(directory, tasksFile), "wx");
  let [tasks, archives, incomplete] = [0, 0, 0];
  let reason: string | undefined;
  try {
    for await (const line of lines) {
      const saved = await saveAttempts(client, JSON.parse(line) as ExportedTask, directory);
      await list.appendFile(`${line}\n`);
      tasks += 1;
      archives += saved.archives;
      if (saved.reason !== undefined) incomplete += 1;
      reason ??= saved.reason;
      reportTransferProgress(progress, tasks, total);
    }
    await list.sync();
  } finally {
    progress.end();
    await list.close();
  }
  return { tasks, archives, incomplete, ...(reason === undefined ? {} : { reason }) };
}

function countTasks(client: Client, { since, types }: ExportOptions): Promise<number> {
  return client.countTasks({ states: taskStates.filter(isFinal), types, finishedAfter: since });
}

async function saveAttempts(
  client: Client,
  { id, attempt: newest, attempts }: ExportedTask,
  directory: string,
): Promise<{ readonly archives: number; readonly reason?: string }> {
  let archives = 0;
  let reason: string | undefined;
  for (const { attempt } of attempts) {
    const name = archiveNameOf(id, attempt === newest ? undefined : attempt);
    try {
      const watch = watchOmissions();
      const ask = async () => watch.through((await client.archive(id, attempt)).bytes);
      await saveFile(ask, join(directory, name));
      archives += 1;
      const omissions = watch.result();
      sayOmissions(attempt === newest ? shortId(id) : `${shortId(id)}@${attempt}`, omissions);
      if (omissions !== undefined && omissions.lost > 0) reason ??= lossText(omissions);
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      // The task or its files were deleted after the listing. That is not an export failure.
      if (error.code !== "FILE_UNKNOWN" && error.code !== "TASK_UNKNOWN") reason ??= error.message;
    }
  }
  return { archives, ...(reason === undefined ? {} : { reason }) };
}
