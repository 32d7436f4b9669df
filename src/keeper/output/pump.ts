import { readSync, writeSync } from "node:fs";

import { codeOf } from "../error-code.ts";
import type { PipeCalls } from "./pipe-calls.ts";

/** Output that could not be written, and the errno name of the last failure. */
export interface Loss {
  readonly bytes: number;
  readonly code: string;
}

/** Moves one pipe's data to a log file. It buffers nothing, so a slow disk slows the writer. */
export interface Pump {
  /** While the disk is full the pump waits, unless `isHurried()`: then it discards and counts. */
  attach(file: number, isHurried: () => boolean): void;
  /** Writes what the pipe holds now, and detaches. Calls `done` at once if the pipe is empty. */
  drain(done: (loss: Loss | undefined) => void): void;
  close(): void;
}

interface Job {
  readonly file: number;
  readonly isHurried: () => boolean;
  loss?: Loss;
  done?: (loss: Loss | undefined) => void;
  /** Bounds the final drain, because a process outside the run may hold the pipe and write on. */
  leftBytes: number;
}

/** After a write this slow, writes go to other threads, to keep timeouts and leases on time. */
const slowWriteMs = 50;
const backgroundMs = 1_000;
/** The size of libuv's thread pool. */
const backgroundWritesMax = 4;
const fullDiskRetryMs = 250;
const fullDisk: ReadonlySet<string> = new Set(["ENOSPC", "EDQUOT"]);

/** Returns a factory of pumps. `stray` is called if data arrives while a pump is not attached. */
export function createPumps(calls: PipeCalls): (pipe: number, stray: () => void) => Pump {
  const disk = createDisk(calls);

  return (pipe, stray) => {
    let job: Job | undefined;
    let isPaused = false;
    const watch = calls.watch(pipe, () => (job === undefined ? stray() : step(job)));

    function step(current: Job): void {
      if (!disk.isSlow()) return write(current);
      pause();
      disk.writeInBackground(pipe, current.file, (bytes) => {
        resume();
        // Repeat a failed write on this thread, to get its error.
        if (bytes === 0) write(current);
        else advance(current, bytes);
      });
    }

    function write(current: Job): void {
      const result = disk.write(pipe, current.file);
      if (typeof result === "number") return advance(current, result);
      if (result === "EAGAIN" || result === "EINTR") return advance(current, 0);
      if (!fullDisk.has(result) || current.isHurried()) {
        return advance(current, copyOrDiscard(pipe, current, result));
      }
      pause();
      setTimeout(() => {
        resume();
        advance(current, 0);
      }, fullDiskRetryMs);
    }

    function advance(current: Job, bytes: number): void {
      if (current.done === undefined || isPaused) return;
      current.leftBytes = Math.min(current.leftBytes - bytes, calls.unreadBytes(pipe));
      if (current.leftBytes > 0) return;
      job = undefined;
      current.done(current.loss);
    }

    function pause(): void {
      isPaused = true;
      watch.pause();
    }

    function resume(): void {
      isPaused = false;
      watch.resume();
    }

    return {
      attach(file, isHurried) {
        job = { file, isHurried, leftBytes: Number.POSITIVE_INFINITY };
      },
      drain(done) {
        if (job === undefined) return done(undefined);
        job.done = done;
        advance(job, 0);
      },
      close: watch.close,
    };
  };
}

/** Writes for all pumps, and notices when the disk is slow. */
function createDisk(calls: PipeCalls) {
  let slowUntilMs = 0;
  let writing = 0;
  const waiting: (() => void)[] = [];

  function timed(sinceMs: number): void {
    const now = performance.now();
    if (now - sinceMs > slowWriteMs) slowUntilMs = now + backgroundMs;
  }

  function writeInBackground(pipe: number, file: number, done: (bytes: number) => void): void {
    if (writing >= backgroundWritesMax) {
      waiting.push(() => writeInBackground(pipe, file, done));
      return;
    }
    const sinceMs = performance.now();
    writing += 1;
    calls.spliceInBackground(pipe, file, (bytes) => {
      writing -= 1;
      timed(sinceMs);
      waiting.shift()?.();
      done(bytes);
    });
  }

  return {
    isSlow: (): boolean => writing > 0 || performance.now() < slowUntilMs,
    write(pipe: number, file: number): number | string {
      const sinceMs = performance.now();
      const result = calls.splice(pipe, file);
      timed(sinceMs);
      return result;
    },
    writeInBackground,
  };
}

const scratch = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * Takes bytes out of the pipe after `splice` failed with `code`, and returns their count. A plain
 * write still works on a file system that lacks `splice`. If it fails too, the bytes are lost.
 */
function copyOrDiscard(pipe: number, job: Job, code: string): number {
  let [bytes, written] = [0, 0];
  const failure = codeOf(() => {
    bytes = readSync(pipe, scratch);
    while (written < bytes) written += writeSync(job.file, scratch, written, bytes - written);
  });
  if (written < bytes) {
    job.loss = { bytes: (job.loss?.bytes ?? 0) + bytes - written, code: failure ?? code };
  }
  return bytes;
}
