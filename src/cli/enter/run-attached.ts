// `run -i` and `run --here`, and how `attach` ends.

import type { Client } from "../../client/client.ts";
import { policies, withRetries } from "../../client/retry.ts";
import type { NewTask } from "../../client/submit.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { reportEnd } from "../actions/wait-for-task.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { say, stopSignal } from "../terminal/terminal.ts";
import { attachTo } from "./attach.ts";
import { hasTerminal } from "./console.ts";
import { detachKeys } from "./detach-keys.ts";
import { ownEnvironment } from "./own-environment.ts";

interface Steps {
  submit(fields: Partial<NewTask>): Promise<TaskView>;
  download(ended: TaskView): Promise<void>;
}

/** An upload can be interrupted as usual, because it has made no task yet. */
export async function runAttached(
  client: Client,
  flags: Partial<
    Record<"interactive" | "here" | "file" | "each" | "json" | "key" | "wait" | "follow", unknown>
  >,
  { submit, download }: Steps,
): Promise<void> {
  refuseFlags(flags, ["each", "json", "key", "wait", "follow"], "cannot be used with -i or --here");
  const early = flags.file === undefined ? stopSignal() : undefined;
  const task = await submit({
    interactive: true,
    ...(flags.interactive === true && hasTerminal() && { tty: true }),
    ...(flags.here === true && { here: true, cwd: process.cwd() }),
  });
  const ended = await attachOwn(client, task, early ?? stopSignal());
  if (ended === undefined) return;
  await download(ended);
  exitAs(ended);
}

/** Returns the task once it has ended. Undefined if the caller has left it. */
async function attachOwn(client: Client, task: TaskView, signal: AbortSignal) {
  const { id, here, tty } = task;
  const environment = here ? ownEnvironment() : undefined;
  if (tty && !here) say(`${shortId(id)} is starting; press ${detachKeys} to detach from it.`);
  const ended = await attachTo(client, task, { signal, isOwn: true, environment }).catch(
    async (error: unknown) => {
      await client.cancelTask(id).catch(() => undefined);
      throw error;
    },
  );
  if (ended !== undefined) return ended;
  // A shell survives the terminal that it was opened in.
  const isKept = tty && (!signal.aborted || (!here && (await hasStarted(client, id))));
  if (isKept) sayDetached(task);
  else await cancel(client, id);
  return undefined;
}

function hasStarted(client: Client, id: string): Promise<boolean> {
  return client.task(id).then(
    ({ startedAt }) => startedAt !== null,
    () => true,
  );
}

async function cancel(client: Client, id: string): Promise<void> {
  const send = () => client.cancelTask(id);
  // The signal may also have ended the ssh that carried the connection.
  const again = (error: unknown) => {
    const reason = error instanceof BlanketError && error.details["reason"];
    if (reason !== "ECONNRESET" && reason !== "EPIPE") throw error;
    return withRetries(policies.submission, send);
  };
  await send().catch(again).catch(undefinedIf("TRANSITION_ILLEGAL"));
}

export function sayDetached({ id }: TaskView): void {
  say(`\n${shortId(id)} goes on; return to it with \`blanket attach ${shortId(id)}\`.`);
}

/** A command's own exit code needs no comment. */
export function exitAs(task: TaskView): void {
  if (task.state === "ERROR" && task.exitCode && task.pid > 0) process.exitCode = task.exitCode;
  else reportEnd(task, true);
}
