import {
  closeSync,
  fstatSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";

import { limits } from "../../core/limits.ts";
import {
  formatPoint,
  parseHistory,
  thinHistory,
  type UsagePoint,
} from "../../core/resources/history.ts";
import { historyPath, newHistoryPath, noteFlags } from "./live-files.ts";

/** Synchronous, so that it cannot overlap with moving or deleting the attempt's files. */
export function appendUsage(directory: string, point: UsagePoint): void {
  const line = formatPoint(point);
  const fd = openSync(historyPath(directory), noteFlags);
  try {
    const found = fstatSync(fd);
    if (!found.isFile()) return;
    // With a second name, it could be any file.
    if (found.nlink > 1 || found.size + line.length > limits.historyBytesMax)
      replace(directory, readThinned(fd) + line);
    else writeSync(fd, line);
  } finally {
    closeSync(fd);
  }
}

function readThinned(fd: number): string {
  const bytes = Buffer.alloc(limits.historyBytesMax);
  const text = bytes.toString("latin1", 0, readSync(fd, bytes, { position: 0 }));
  return thinHistory(parseHistory(text), limits.historyPointsThinned).map(formatPoint).join("");
}

/** A full disk or a crash leaves the old history. */
function replace(directory: string, text: string): void {
  const path = newHistoryPath(directory);
  rmSync(path, { force: true });
  writeFileSync(path, text, { flag: "wx" });
  renameSync(path, historyPath(directory));
}
