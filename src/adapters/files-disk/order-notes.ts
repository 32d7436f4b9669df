import {
  closeSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  rmSync,
  type Stats,
  writeSync,
} from "node:fs";

import { limits } from "../../core/limits.ts";
import {
  formatLogOrder,
  hasShrunk,
  logOrderName,
  logStart,
  parseLogOrder,
  thinned,
  type LogSizes,
} from "../../core/log/order.ts";
import type { LogStream } from "../../core/task/results.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import { moveNotesIn, noteFlags, notePath } from "./live-files.ts";
import { fileAt, logPlaces } from "./logs.ts";

interface Watched {
  readonly directory: string;
  seen: LogSizes;
  /** Stderr has grown since the last entry, so an entry is due when stdout next grows. */
  isStderrLast: boolean;
}

const lookEveryMs = 100;
/** More than the longest entry. */
const lastEntryBytes = 64;

/**
 * Records the order in which a directory's two logs grow, until the returned function is called.
 * The keeper records it more exactly if the output passes through its pipes, which that of a
 * driver, an external worker or a standby does not.
 *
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
    const watched: Watched = { directory, seen: logStart, isStderrLast: false };
    all.add(watched);
    if (!isPlanned) plan();
    return () => {
      if (all.delete(watched)) tryLook(watched, finish);
    };
  };
}

function finish(watched: Watched): void {
  look(watched);
  if (watched.seen.stderr > 0) moveNotesIn(watched.directory);
}

function look(watched: Watched): void {
  const { directory, seen } = watched;
  const err = logFile(directory, "stderr");
  if (err.size === 0 && seen.stderr === 0) return;
  const out = logFile(directory, "stdout");
  const now = { stdout: out.size, stderr: err.size };
  const hasOutGrown = now.stdout > seen.stdout;
  const hasErrGrown = now.stderr !== seen.stderr;
  const isErrFirst = hasOutGrown && hasErrGrown && out.mtimeMs > err.mtimeMs;
  const wasStderrLast = watched.isStderrLast;
  watched.seen = now;
  watched.isStderrLast = hasErrGrown ? !isErrFirst : wasStderrLast && !hasOutGrown;
  if (hasShrunk(seen, now)) rmSync(notePath(directory, logOrderName), { force: true });
  else if (isErrFirst) note(directory, { stdout: seen.stdout, stderr: now.stderr });
  else if (hasOutGrown && wasStderrLast) note(directory, seen);
}

type LogFile = Pick<Stats, "size" | "mtimeMs">;

function logFile(directory: string, stream: LogStream): LogFile {
  const [live, ended] = logPlaces(directory, stream);
  return fileAt(live) ?? fileAt(ended) ?? { size: 0, mtimeMs: 0 };
}

/** Synchronous, so the last entry is written before the end is reported or the directory moved. */
function note(directory: string, sizes: LogSizes): void {
  const fd = openSync(notePath(directory, logOrderName), noteFlags);
  try {
    const { size } = fstatSync(fd);
    // The keeper saw this switch itself.
    if (lastEntry(fd, size).stderr >= sizes.stderr) return;
    const line = formatLogOrder([sizes]);
    if (size + line.length > limits.logOrderBytesMax) thinOut(fd);
    writeSync(fd, line);
  } finally {
    closeSync(fd);
  }
}

function lastEntry(fd: number, size: number): LogSizes {
  const bytes = Buffer.alloc(Math.min(size, lastEntryBytes));
  readSync(fd, bytes, { position: size - bytes.length });
  const [line = ""] = /[^\n]*\n$/.exec(bytes.toString()) ?? [];
  return parseLogOrder(line)[0] ?? logStart;
}

function thinOut(fd: number): void {
  const bytes = Buffer.alloc(limits.logOrderBytesMax);
  const text = bytes.toString("utf8", 0, readSync(fd, bytes, { position: 0 }));
  ftruncateSync(fd);
  writeSync(fd, formatLogOrder(thinned(parseLogOrder(text))));
}
