import type { Observer, TransferProgress } from "../../client/api/observer.ts";
import { bytesText } from "../../core/bytes.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { shareBar } from "../present/progress-bar.ts";
import { type Progress, createProgress } from "../terminal/progress.ts";
import { interrupted, say } from "../terminal/terminal.ts";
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

export type TerminalObserver = Observer & Pick<Progress, "end">;

/** Shows a transfer of the client on stderr. `name` says what is downloaded. */
export function createObserver(name = "", progress = createProgress()): TerminalObserver {
  const meters = new Map<string, (bytes: number) => void>();
  function onProgress({ phase, done, total, node }: TransferProgress): void {
    if (phase === "members") return progress.tell(`${name}: saved ${counted(done, "member")}`);
    if (phase === "listing") return progress.tell(`listing ${counted(done, "file")}`);
    if (phase === "waiting") return progress.tell("waiting for the node to store the files");
    const verb = node === undefined ? phase : `${phase} to ${harmless(node)}`;
    const what = phase !== "downloading" ? verb : total === undefined ? `${name}:` : "";
    const key = `${what} ${total}`;
    const show = meters.get(key) ?? createMeter(progress, what, total);
    meters.set(key, show);
    show(done);
  }
  return {
    signal: interrupted,
    onProgress: progress.isShown ? onProgress : undefined,
    onNotice({ kind, message }) {
      progress.end();
      say(`blanket: ${kind === "warning" ? "warning: " : ""}${harmless(message)}`);
    },
    end: progress.end,
  };
}

/** Runs a transfer, and then clears its progress line. */
export function observed<T>(
  name: string,
  transfer: (observer: TerminalObserver) => Promise<T>,
): Promise<T> {
  const observer = createObserver(name);
  return transfer(observer).finally(observer.end);
}
