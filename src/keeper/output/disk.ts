import { write as writeLater, writeSync } from "node:fs";

import { codeOf } from "../error-code.ts";

/** Output that could not be written, and the errno name of the last failure. */
export interface Loss {
  readonly bytes: number;
  readonly code: string;
}

/** A log file. */
export interface Sink {
  /** Opens it on the first call. @throws an error with an errno `code` */
  readonly file: () => number;
  /** While the disk is full a write waits, unless this is true: then it discards and counts. */
  readonly isHurried: () => boolean;
  loss?: Loss;
}

/** Starts a write on another thread. A failure counts as 0 bytes. */
type BackgroundWrite = (file: number, done: (bytes: number) => void) => void;

/** Runs the writes of all pumps, and notices when the disk is slow. */
export interface Disk {
  isSlow(): boolean;
  write<T>(call: () => T): T;
  writeInBackground(sink: Sink, start: BackgroundWrite, done: (bytes: number) => void): void;
}

/** After a write this slow, writes go to other threads, to keep timeouts and leases on time. */
const slowWriteMs = 50;
const backgroundMs = 1_000;
/** The size of libuv's thread pool. */
const backgroundWritesMax = 4;
export const fullDiskRetryMs = 250;

export function isFullDisk(code: string): boolean {
  return code === "ENOSPC" || code === "EDQUOT";
}

export function createDisk(): Disk {
  let slowUntilMs = 0;
  let writing = 0;
  const waiting: (() => void)[] = [];

  function timed(sinceMs: number): void {
    const now = performance.now();
    if (now - sinceMs > slowWriteMs) slowUntilMs = now + backgroundMs;
  }

  function writeInBackground(
    sink: Sink,
    start: BackgroundWrite,
    done: (bytes: number) => void,
  ): void {
    if (codeOf(sink.file) !== undefined) return done(0);
    if (writing >= backgroundWritesMax) {
      waiting.push(() => writeInBackground(sink, start, done));
      return;
    }
    const sinceMs = performance.now();
    writing += 1;
    start(sink.file(), (bytes) => {
      writing -= 1;
      timed(sinceMs);
      waiting.shift()?.();
      done(bytes);
    });
  }

  return {
    isSlow: () => writing > 0 || performance.now() < slowUntilMs,
    write(call) {
      const sinceMs = performance.now();
      const result = call();
      timed(sinceMs);
      return result;
    },
    writeInBackground,
  };
}

/**
 * Writes bytes from memory, which the caller may reuse once this returns. Calls `done` before it
 * returns, or else calls `waits` first.
 */
export function writeAll(
  disk: Disk,
  sink: Sink,
  given: Uint8Array,
  { waits, done }: { readonly waits: () => void; readonly done: () => void },
): void {
  let bytes = given;
  let written = 0;

  function wait(): void {
    if (bytes === given) bytes = new Uint8Array(given);
    waits();
  }

  function next(): void {
    if (written === bytes.length) return done();
    if (!disk.isSlow()) return writeNow();
    wait();
    disk.writeInBackground(
      sink,
      (file, ended) => writeLater(file, bytes, written, (error, count) => ended(error ? 0 : count)),
      (count) => {
        written += count;
        // Repeat a failed write on this thread, to get its error.
        if (count === 0) writeNow();
        else next();
      },
    );
  }

  function writeNow(): void {
    const code = disk.write(() =>
      codeOf(() => (written += writeSync(sink.file(), bytes, written))),
    );
    if (code === undefined) return next();
    if (isFullDisk(code) && !sink.isHurried()) {
      wait();
      setTimeout(next, fullDiskRetryMs);
      return;
    }
    countLoss(sink, bytes.length - written, code);
    done();
  }

  next();
}

export function countLoss(sink: Sink, bytes: number, code: string): void {
  sink.loss = { bytes: (sink.loss?.bytes ?? 0) + bytes, code };
}
