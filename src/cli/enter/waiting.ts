import type { Client } from "../../client/client.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { describePlace } from "../../present/owners.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { hasTerminal } from "./console.ts";
import { detachKeys } from "./detach-keys.ts";
import { note } from "./notices.ts";

export interface WaitReport {
  /** Says why the task waits, and its place in the queue, if they have changed. Never rejects. */
  tell(task: TaskView): Promise<void>;
  /** Clears the line that has the place. */
  end(): void;
}

const placeEveryMs = 2_000;
/** `--here` stands in for a local command, so a short wait is not worth a line. */
const quietMs = 1_000;

/** Whether the wait of a task that the caller has just submitted will be explained. */
export function explainsWait({ here }: TaskView): boolean {
  return !here || process.stderr.isTTY;
}

/** A reason such as "unreachable for 1m 5s" does not change merely because time passes. */
function withoutDurations(reason: string): string {
  return reason.replaceAll(/(?: ?[\d.]+(?:ms|[smhd]))+\b/g, "");
}

export function createWaitReport(client: Client, first: TaskView, isOwn: boolean): WaitReport {
  const progress = createProgress();
  const id = shortId(first.id);
  const isShell = first.tty && !first.here;
  const since = performance.now();
  let reason: string | undefined;
  let place = "";
  let askedAt = -Infinity;
  let isStartOwed = isShell && isOwn;
  let isKeysOwed = isShell && hasTerminal();

  function line(text: string): void {
    end();
    note(text, text);
  }

  function end(): void {
    progress.end();
    askedAt = -Infinity;
  }

  async function tellPlace(): Promise<void> {
    if (performance.now() - askedAt < placeEveryMs) return;
    const asked = (askedAt = performance.now());
    const { queue } = (await client.why(first.id).catch(() => undefined)) ?? {};
    // The caller may have left meanwhile.
    if (askedAt !== asked) return;
    const text = queue ? harmless(describePlace(queue)) : "";
    if (text === "") progress.end();
    else if (progress.isShown) progress.tell(text);
    else if (text !== place) note(text, text);
    place = text;
  }

  async function tellWait(task: TaskView): Promise<void> {
    if (!explainsWait(task) || (task.here && performance.now() - since < quietMs)) return;
    const now = withoutDurations(`${task.state} ${task.reason}`);
    if (now !== reason) line(taskSentence(task, Date.now()));
    if (isKeysOwed)
      line(
        `Press ${detachKeys} to let it wait without you${isOwn ? ", or Ctrl-C to cancel" : ""}.`,
      );
    reason = now;
    isKeysOwed = false;
    isStartOwed ||= isShell && task.startedAt === null;
    await tellPlace();
  }

  return {
    end,
    async tell(task) {
      const isUp = task.state === "CLAIMED" || task.state === "RUNNING";
      if (!isUp && (task.state !== "WAITING" || task.reason !== null)) return tellWait(task);
      // A slot that has become free may go to another task.
      if (!isUp && reason !== undefined) return;
      end();
      if (isStartOwed) line(`${id} is starting; press ${detachKeys} to detach from it.`);
      isStartOwed = false;
      reason = undefined;
    },
  };
}
