import type { Observer } from "../../client/api/observer.ts";
import { bytesText } from "../../core/bytes.ts";
import type { DataVersionView } from "../../core/data/view.ts";
import { counted } from "../../present/count.ts";
import { observed } from "../actions/transfer-progress.ts";
import { say, stopSignal } from "../terminal/terminal.ts";

export function contentText({ files, bytes }: DataVersionView): string {
  return `${counted(files, "file")}, ${bytesText(bytes)}`;
}

/** Shows the progress of a transfer. Returns undefined if a signal has stopped it. */
export async function transfer<T>(run: (observer: Observer) => Promise<T>): Promise<T | undefined> {
  const signal = stopSignal();
  try {
    return await observed("", (observer) => run({ ...observer, signal }));
  } catch (error) {
    if (!signal.aborted) throw error;
    say("Interrupted. To continue, run the same command again.");
    return undefined;
  }
}
