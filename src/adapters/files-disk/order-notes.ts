import {
  closeSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  rmSync,
  writeSync,
} from "node:fs";

import { limits } from "../../core/limits.ts";
import {
  formatLogOrder,
  hasShrunk,
  logOrderName,
  parseLogOrder,
  thinned,
  type LogSizes,
} from "../../core/log/order.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import { moveNotesIn, noteFlags, notePath } from "./live-files.ts";
import { logSize } from "./logs.ts";

interface Watched {
  readonly directory: string;
  seen: LogSizes;
  /** Stderr has grown since the last entry, so an entry is due when stdout next grows. */
  isStderrLast: boolean;
}

const lookEveryMs = 100;
const empty: LogSizes = { stdout: 0, stderr: 0 };

/**
 * Records the order in which a directory's two logs grow, until the returned function is called.
 * All directories share one timer, which runs only while there is something to watch.
 */
export function createOrderNotes(clock: Clock, log: Log): (directory: string) => () => void {
  const all = new Set<Watched>();
  let isPlanned = false;

  function tryLook(watched: Watched, act = look): void {
    try {
      act(watched);
    } catch (error) {
      log.debug("failed to record the order of stdout and stderr", {
        directory: watched.directory,
        error,
      });
    }
  }

  function plan(): void {
    isPlanned = all.size > 0;
    if (!isPlanned) return;
    clock.after(lookEveryMs, () => {
      for (const watched of all) tryLook(watched);
      plan();
    });
  }

  return (directory) => {
    const watched: Watched = { directory, seen: empty, isStderrLast: false };
    all.add(watched);
    if (!isPlanned) plan();
    return () => {
      if (all.delete(watched)) tryLook(watched, finish);
    };
  };
}

function finish(watched: Watched): void {
  if (watched.isStderrLast) look(watched);
  if (watched.seen.stderr > 0) moveNotesIn(watched.directory);
}

function look(watched: Watched): void {
  const { directory, seen, isStderrLast } = watched;
  const stderr = logSize(directory, "stderr");
  if (stderr === 0 && seen.stderr === 0) return;
  const now = { stdout: logSize(directory, "stdout"), stderr };
  const isDue = isStderrLast && now.stdout > seen.stdout;
  watched.seen = now;
  watched.isStderrLast = stderr !== seen.stderr || (isStderrLast && !isDue);
  if (hasShrunk(seen, now)) rmSync(notePath(directory, logOrderName), { force: true });
  else if (isDue) note(notePath(directory, logOrderName), seen);
}

/** Synchronous, so the last entry is written before the end is reported or the directory moved. */
function note(path: string, sizes: LogSizes): void {
  const fd = openSync(path, noteFlags);
  try {
    const line = formatLogOrder([sizes]);
    if (fstatSync(fd).size + line.length > limits.logOrderBytesMax) thinOut(fd);
    writeSync(fd, line);
  } finally {
    closeSync(fd);
  }
}

function thinOut(fd: number): void {
  const bytes = Buffer.alloc(limits.logOrderBytesMax);
  const text = bytes.toString("utf8", 0, readSync(fd, bytes, { position: 0 }));
  ftruncateSync(fd);
  writeSync(fd, formatLogOrder(thinned(parseLogOrder(text))));
}
