import type { Client } from "../../client/client.ts";
import { recorded } from "../../client/files/download-record.ts";
import {
  type Wanted,
  type Downloaded,
  type SavedTask,
  saveTask,
} from "../../client/files/download.ts";
import { environmentNotices } from "../../client/files/environments.ts";
import { bytesText } from "../../core/bytes.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { createUnstarted } from "../groups/absences.ts";
import { shortId } from "../present/short-id.ts";
import { interruption, raiseInterrupt, say } from "../terminal/terminal.ts";
import { observed } from "./transfer-progress.ts";

/** Downloads a task or a group into a new or empty directory, and shows the progress. */
export async function saveShown(
  client: Client,
  task: TaskView,
  directory: string,
  wanted: Wanted,
): Promise<SavedTask> {
  const unstarted = createUnstarted();
  const saved = await observed(shortId(task.id), (observer) =>
    saveTask(client, task, directory, { ...wanted, ...observer, onUnstarted: unstarted.add }),
  );
  unstarted.report("files", wanted.step === undefined ? task : undefined);
  return saved;
}

/** As `blanket get` does. A later `--get` to that directory knows the files as results. */
export async function saveRecorded(
  client: Client,
  task: TaskView,
  directory: string,
  wanted: Wanted,
): Promise<Downloaded> {
  const save = () => saveShown(client, task, directory, wanted);
  const { saved, listing } = await untilStopped(client, () => recorded(directory, task, save));
  for (const line of environmentNotices(listing)) say(harmless(line));
  if (wanted.outputs !== true) sayWhereItWrote(task);
  return saved;
}

/** A download has the task's own directory, and nothing from its `cwd`. */
export function sayWhereItWrote({ id, cwd }: TaskView): void {
  if (cwd) say(harmless(`${shortId(id)} ran in ${cwd}; the files there are not downloaded`));
}

export function savedSentence(id: string, place: string, saved: Downloaded): string {
  const { files, bytes, leftOut, members } = saved;
  const folders = members === undefined ? "" : `${counted(members, "member")}, `;
  const rest = leftOut === 0 ? "" : `; ${countText(leftOut)} skipped`;
  return `saved ${shortId(id)} to ${place}: ${folders}${countText(files)} ${files === 1 ? "file" : "files"}, ${bytesText(bytes)}${rest}`;
}

/** SIGINT and SIGTERM abort the download, so that its partial files are removed. */
export async function untilStopped<T>(
  client: Client,
  save: (stopped: AbortSignal) => Promise<T>,
): Promise<T> {
  const stopped = interruption();
  stopped.addEventListener("abort", client.close, { once: true });
  try {
    return await save(stopped);
  } catch (error) {
    // A shell leaves a loop only if the command died from SIGINT.
    if (stopped.aborted) raiseInterrupt();
    throw error;
  }
}
