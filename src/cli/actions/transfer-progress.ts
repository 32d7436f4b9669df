import { bytesText } from "../../core/bytes.ts";
import { shareBar } from "../present/progress-bar.ts";
import type { Progress } from "../terminal/progress.ts";
import { taskCount } from "./task-ids.ts";

/** Shows how many tasks have been transferred, and the total if it is known. */
export function reportTransferProgress(
  progress: Progress,
  done: number,
  total: number | undefined,
): void {
  if (total === undefined) progress.tell(taskCount(done));
  else progress.tell(shareBar(done, total, `${done} of ${taskCount(total)}`));
}

/** The rate covers the last 3 to 6 seconds. */
const rateMs = 3_000;

/** Returns a function that shows a position in a transfer, with the rate. */
export function createMeter(
  progress: Progress,
  what: string,
  totalBytes?: number,
): (bytes: number) => void {
  let older: { readonly at: number; readonly bytes: number } | undefined;
  let newer = older;
  return (bytes) => {
    if (!progress.isShown) return;
    const now = { at: performance.now(), bytes };
    if (newer === undefined || now.at - newer.at > rateMs) [older, newer] = [newer, now];
    const since = older ?? newer;
    const perMs = Math.max(0, bytes - since.bytes) / (now.at - since.at);
    const rate = now.at - since.at < 100 ? "" : `, ${bytesText(perMs * 1_000)}/s`;
    const done = `${what} ${bytesText(bytes)}`.trimStart();
    if (totalBytes === undefined) progress.tell(done + rate);
    else progress.tell(shareBar(bytes, totalBytes, `${done} of ${bytesText(totalBytes)}${rate}`));
  };
}
