// Blanket's own lines during a stream. They go to stderr, because stdout is the command's.

import { hasCode } from "../../client/failures.ts";
import { formatDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import { escapedLine } from "../../present/escape.ts";
import { say } from "../terminal/terminal.ts";
import { detachKeys } from "./detach-keys.ts";

let isRaw = false;
let isSilent = false;
let heardAt = -Infinity;

/** While a task draws on the terminal, a line feed does not return the cursor. */
export function setRawNotices(value: boolean): void {
  isRaw = value;
}

/** `line` is the form for a terminal that no task draws on. */
export function note(text: string, line = `blanket: ${text}.`): void {
  if (isRaw && process.stderr.isTTY)
    process.stderr.write(`\r\n[blanket: ${escapedLine(text)}]\r\n`);
  else say(line);
}

/** Says it once, however many streams the command has. */
export function noteSilence(value: boolean): void {
  if (!value) heardAt = performance.now();
  if (value === isSilent) return;
  isSilent = value;
  if (!isSilent) return note("the connection is back");
  const patience = formatDuration(limits.streamSilenceMsMax);
  const keys = isRaw ? detachKeys : "Ctrl-C";
  note(`the connection is silent; waiting up to ${patience} for it, or press ${keys} to leave`);
}

export function isConnectionSilent(): boolean {
  return isSilent;
}

const silentReasons: readonly unknown[] = ["TIMEOUT", "ETIMEDOUT", "EHOSTUNREACH", "ENETUNREACH"];

/** Makes a poll whose unanswered requests count as silence. Only one is pending at a time. */
export function notingSilence(poll: () => Promise<void>, failed: (error: unknown) => void) {
  let isPending = false;
  async function run(): Promise<void> {
    if (isPending) return;
    isPending = true;
    const sentAt = performance.now();
    try {
      await poll();
      noteSilence(false);
    } catch (error) {
      const isUnanswered =
        hasCode(error, "NODE_UNREACHABLE") && silentReasons.includes(error.details["reason"]);
      if (!isUnanswered) failed(error);
      else if (heardAt <= sentAt) noteSilence(true);
    }
    isPending = false;
  }
  return (): void => void run();
}
