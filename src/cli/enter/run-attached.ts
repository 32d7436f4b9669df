// `run -i` and `run --here`, and how `attach` ends.

import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { mayPass } from "../../client/failures.ts";
import { policies, withRetries } from "../../client/retry.ts";
import type { NewTask, SubmittedTask } from "../../client/submit.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { detachedLabel } from "../../core/stream/request.ts";
import { statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { reportEnd } from "../actions/wait-for-task.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { interruptedExitCode, say, stopSignal } from "../terminal/terminal.ts";
import { attachTo } from "./attach.ts";
import { hasTerminal } from "./console.ts";
import { isConnectionSilent } from "./notices.ts";
import { ownDirectoryId, ownEnvironment } from "./own-environment.ts";
import { explainsWait } from "./waiting.ts";

interface Steps {
  submit(fields: Partial<NewTask>): Promise<SubmittedTask>;
  /** `isExplained` means that the caller will be told why the task waits. */
  warn(submitted: SubmittedTask, isExplained: boolean): void;
  download(ended: TaskView): Promise<void>;
}

/** An upload can be interrupted as usual, because it has made no task yet. */
export async function runAttached(
  client: Client,
  flags: Partial<
    Record<
      "interactive" | "here" | "cwd" | "file" | "each" | "json" | "key" | "wait" | "follow",
      unknown
    >
  >,
  { submit, warn, download }: Steps,
): Promise<void> {
  refuseFlags(flags, ["each", "json", "key", "wait", "follow"], "cannot be used with -i or --here");
  const early = flags.file === undefined ? stopSignal() : undefined;
  const submitted = await submit({
    interactive: true,
    ...(flags.interactive === true && hasTerminal() && { tty: true }),
    ...(flags.here === true && {
      here: true,
      cwd: process.cwd(),
      cwdId: await ownDirectoryId(flags.cwd !== undefined),
    }),
  });
  const signal = early ?? stopSignal();
  try {
    warn(submitted, explainsWait(submitted.task));
    const ended = await attachOwn(client, submitted.task, signal);
    if (ended === undefined) return;
    await download(ended);
    await exitAs(client, ended);
  } finally {
    // A request into a silent network would keep the process alive.
    client.close();
  }
}

/** Returns the task once it has ended. Undefined if the caller has left it. */
async function attachOwn(client: Client, task: TaskView, signal: AbortSignal) {
  const { id, here, tty } = task;
  const environment = here ? ownEnvironment() : undefined;
  const outcome = await attachTo(client, task, { signal, isOwn: true, environment }).catch(
    async (error: unknown) => {
      await cancel(client, id).catch(() => undefined);
      throw error;
    },
  );
  if (outcome.kind === "ended") return outcome.task;
  const { hasStarted } = outcome;
  // A shell survives the terminal that it was opened in. `--here` cannot start without its caller.
  const isKept = signal.aborted ? hasStarted && !here : hasStarted || !here;
  if (tty && isKept) {
    await detach(client, task, hasStarted);
    return undefined;
  }
  await cancel(client, id);
  process.exitCode ??= interruptedExitCode;
  if (tty && !hasStarted) say(`${shortId(id)} was cancelled.`);
  return undefined;
}

/** The request waits for the task to stop, so it has no timeout of its own. */
async function cancel(client: Client, id: string): Promise<void> {
  const over = new AbortController();
  try {
    const sent = sendCancel(client, id, over.signal).then(() => true);
    if (await Promise.race([sent, untilSilent(client, id, over.signal)])) return;
  } catch (error) {
    if (!mayPass(error)) throw error;
  } finally {
    over.abort();
  }
  const message = `cannot reach ${client.url} to cancel ${shortId(id)}; once you can, run \`blanket cancel ${shortId(id)}\`.`;
  throw new BlanketError("NODE_UNREACHABLE", message, { id });
}

const probeMs = { pause: 2_000, timeout: 10_000 };

async function untilSilent(client: Client, id: string, signal: AbortSignal): Promise<false> {
  for (;;) {
    await sleep(probeMs.pause, undefined, { signal });
    const answered = client.task(id).then(
      () => true,
      (error: unknown) => !mayPass(error),
    );
    const timeoutMs = isConnectionSilent() ? probeMs.pause : probeMs.timeout;
    if (!(await Promise.race([answered, sleep(timeoutMs, false, { signal })]))) return false;
  }
}

async function sendCancel(client: Client, id: string, signal: AbortSignal): Promise<void> {
  const send = () => client.cancelTask(id);
  // The signal may also have ended the ssh that carried the connection.
  const again = (error: unknown) => {
    const reason = error instanceof BlanketError && error.details["reason"];
    if (signal.aborted || (reason !== "ECONNRESET" && reason !== "EPIPE")) throw error;
    return withRetries(policies.submission, send, { signal });
  };
  await send().catch(again).catch(undefinedIf("TRANSITION_ILLEGAL"));
}

export async function detach(client: Client, task: TaskView, hasStarted: boolean): Promise<void> {
  const id = shortId(task.id);
  if (hasStarted) return say(`\n${id} goes on; return to it with \`blanket attach ${id}\`.`);
  if (task.here) return say(`${id} goes on waiting for the command that submitted it.`);
  if (task.interactive) await client.editTask(task.id, { labels: { [detachedLabel]: true } });
  say(`${id} keeps its place, and starts in its turn even if nobody is attached.`);
  say(`Return to it with \`blanket attach ${id}\`, or give it up with \`blanket cancel ${id}\`.`);
}

/** A command's own exit code needs no comment, but a failure in the middle of a script does. */
export async function exitAs(client: Client, task: TaskView): Promise<void> {
  const isOwnCode = task.state === "ERROR" && task.pid > 0 && statedReason(task) === null;
  if (isOwnCode && task.exitCode) process.exitCode = task.exitCode;
  else await reportEnd(client, task, true);
}
