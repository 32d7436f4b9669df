import { appendFileSync, existsSync } from "node:fs";
import { open, rmdir } from "node:fs/promises";
import { join } from "node:path";

import { lostLinks, type Omissions } from "../../archive/omissions.ts";
import { readLines } from "../../archive/read-lines.ts";
import { watchOmissions } from "../../archive/watch-omissions.ts";
import type { Client } from "../../client/client.ts";
import type { ExportOptions } from "../../client/export-import.ts";
import { lossText } from "../../client/files/download.ts";
import { fetchArchive } from "../../client/files/fetch.ts";
import { readAhead } from "../../client/files/read-ahead.ts";
import {
  makeEmptyDirectory,
  savePrivateBytes,
  savePrivateFile,
} from "../../client/files/save-archive.ts";
import { archiveNameOf, isSha256, uploadPathOf } from "../../contract/rest/exported-task.ts";
import { assert, BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import type { ReadAnswer } from "../../core/peer/reads.ts";
import { startingFiles } from "../../core/record/record.ts";
import {
  importObstacle,
  unfinishedFormat,
  type ExportedTask,
} from "../../core/task/exported-task.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import { harmless } from "../../present/harmless.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { say } from "../terminal/terminal.ts";
import { sayOmissions } from "./omissions.ts";
import { reportTransferProgress, createObserver } from "./transfer-progress.ts";

const tasksFile = "tasks.jsonl";

export interface Exported {
  readonly tasks: number;
  readonly archives: number;
  /** Number of tasks that an import cannot bring back whole. `reason` is the first error. */
  readonly incomplete: number;
  readonly reason?: string;
}

/**
 * Writes tasks.jsonl, one tarball per attempt of an ended task, and the uploads of unfinished tasks
 * into a new or empty directory. A task's line is
 * written after its files, so an interrupted export can still be imported. The directory is
 * checked before the request, because an unread response would keep the process alive.
 */
export async function exportDirectory(
  client: Client,
  options: ExportOptions,
  directory: string,
): Promise<Exported> {
  const isThere = await makeEmptyDirectory(directory, 0o700);
  const progress = createProgress();
  const ask = async () => {
    const total = progress.isShown ? await countTasks(client, options) : undefined;
    return { total, lines: readLines(await client.exportTasks(options)) };
  };
  const { total, lines } = await ask().catch(async (error: unknown) => {
    if (!isThere) await rmdir(directory);
    throw error;
  });
  const list = await open(join(directory, tasksFile), "wx", 0o600);
  let [tasks, archives, incomplete] = [0, 0, 0];
  let reason: string | undefined;
  try {
    for await (const [{ line, task }, answers] of withTarballs(client, lines)) {
      const saved = await saveFiles(client, task, answers, directory);
      appendFileSync(list.fd, `${line}\n`);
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

/** The line of most tasks is shorter. A longer one counts as several, which bounds the memory. */
const usualLineChars = 16 * 1024;

/** Adds an answer for each attempt of an ended task. */
function withTarballs(client: Client, lines: AsyncIterable<string>) {
  async function* parsed() {
    for await (const line of lines) yield { line, task: JSON.parse(line) as ExportedTask };
  }
  return readAhead(client, parsed(), {
    route: "POST /results/archives",
    options: {},
    readsOf: ({ task: { id, format, attempts } }) =>
      format === unfinishedFormat ? [] : attempts.map(({ attempt }) => ({ id, attempt })),
    weightOf: ({ line }) => Math.ceil(line.length / usualLineChars),
  });
}

async function countTasks(client: Client, options: ExportOptions): Promise<number> {
  const { since, types, all = false } = options;
  const states = taskStates.filter(isFinal);
  const ended = await client.countTasks({ states, types, finishedAfter: since, members: true });
  return all ? ended + (await countUnfinished(client, options)) : ended;
}

export function countUnfinished(client: Client, { types }: ExportOptions): Promise<number> {
  return client.countTasks({ states: taskStates.filter((state) => !isFinal(state)), types });
}

/** `reason` is set if any of the task's files are missing. */
interface Saved {
  readonly archives: number;
  readonly reason?: string;
}

async function saveFiles(
  client: Client,
  task: ExportedTask,
  answers: readonly ReadAnswer[],
  directory: string,
): Promise<Saved> {
  const { spec } = task.record.decided;
  if (task.format === unfinishedFormat) {
    const obstacle = importObstacle(spec);
    if (obstacle === undefined) return saveUploads(client, task, directory);
    const reason = `${shortId(task.id)} ${obstacle}, so an import will refuse it`;
    say(`${reason}; export it again when it has ended`);
    return { archives: 0, reason };
  }
  if (spec.workflow === undefined || task.plan !== undefined) {
    return saveAttempts(client, task, answers, directory);
  }
  const reason = "the workflow's plan is too large, or no reachable node has it";
  say(`${shortId(task.id)}: left out the list of steps: ${reason}`);
  return { archives: 0, reason };
}

async function saveUploads(
  client: Client,
  { id, record }: ExportedTask,
  directory: string,
): Promise<Saved> {
  let reason: string | undefined;
  for (const { path, sha256 } of startingFiles(record)) {
    assert(isSha256(sha256), `the upload ${path} of ${id} has an invalid hash`);
    const place = join(directory, uploadPathOf(sha256));
    if (existsSync(place)) continue;
    try {
      await savePrivateFile(() => client.exportUpload(id, sha256), place);
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      say(harmless(`${shortId(id)}: left out the upload ${path}: ${error.message}`));
      reason ??= error.message;
    }
  }
  return { archives: 0, ...(reason === undefined ? {} : { reason }) };
}

async function saveAttempts(
  client: Client,
  { id, attempt: newest, attempts }: ExportedTask,
  answers: readonly ReadAnswer[],
  directory: string,
): Promise<Saved> {
  let archives = 0;
  let reason: string | undefined;
  for (const [number, { attempt }] of attempts.entries()) {
    const name = archiveNameOf(id, attempt === newest ? undefined : attempt);
    assert(isTaskId(id) && Number.isInteger(attempt), `the node named an invalid attempt, ${name}`);
    try {
      const archive = answers[number]?.archive;
      const omissions = await saveTarball(client, { id, attempt, archive }, join(directory, name));
      archives += 1;
      sayOmissions(attempt === newest ? shortId(id) : `${shortId(id)}@${attempt}`, omissions);
      // The tarball lists the target of a link, and what that leads to is no part of the task.
      if (omissions !== undefined && omissions.lost > lostLinks(omissions))
        reason ??= lossText(omissions);
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      // The task or its files were deleted after the listing. That is not an export failure.
      if (error.code === "TASK_UNKNOWN" || isDeleted(error)) continue;
      say(harmless(`${shortId(id)}: left out ${name}: ${error.message}`));
      reason ??= error.message;
    }
  }
  return { archives, ...(reason === undefined ? {} : { reason }) };
}

/** `archive` is the tarball in base64, if it has arrived already. Returns what it lacks. */
async function saveTarball(
  client: Client,
  { id, attempt, archive }: { id: string; attempt: number; archive: string | undefined },
  place: string,
): Promise<Omissions | undefined> {
  const watch = watchOmissions();
  if (archive === undefined) {
    const observer = { ...createObserver(), onProgress: undefined };
    const ask = async () => watch.through(await fetchArchive(client, id, attempt, {}, observer));
    await savePrivateFile(ask, place);
  } else {
    const bytes = Buffer.from(archive, "base64");
    await watch.read(bytes);
    savePrivateBytes(bytes, place);
  }
  return watch.result();
}

/** The same code is used for a directory that exists but is unreadable, which has an `errno`. */
function isDeleted({ code, details }: BlanketError): boolean {
  return code === "FILE_UNKNOWN" && details["errno"] === undefined;
}
