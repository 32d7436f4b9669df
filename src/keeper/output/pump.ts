import { readSync, writeSync } from "node:fs";

import type { Masker } from "../../core/log/masker.ts";
import { codeOf } from "../error-code.ts";
import {
  countLoss,
  type Disk,
  fullDiskRetryMs,
  isFullDisk,
  type Sink,
  writeAll,
  type Loss,
} from "./disk.ts";
import type { PipeCalls, PipeWatch } from "./pipe-calls.ts";

/**
 * Moves one pipe's data to a log file. It buffers nothing, or one read if it masks, so a slow disk
 * slows the writer.
 */
export interface Pump {
  /** While the disk is full the pump waits, unless `isHurried()`: then it discards and counts. */
  attach(target: Target): void;
  /** Writes what the pipe holds now, and detaches. Calls `done` at once if the pipe is empty. */
  drain(done: (loss: Loss | undefined) => void): void;
  close(): void;
}

interface Target extends Sink {
  readonly masker: Masker | undefined;
  /** Called before each write. */
  readonly willWrite: () => void;
}

interface Job extends Target {
  done?: (loss: Loss | undefined) => void;
  /** Bounds the final drain, because a process outside the run may hold the pipe and write on. */
  leftBytes: number;
}

interface PumpState {
  readonly calls: PipeCalls;
  readonly disk: Disk;
  readonly pipe: number;
  readonly watch: PipeWatch;
  job: Job | undefined;
  isPaused: boolean;
  /** The pumps of the run's stdout and stderr, including this one. */
  readonly pair: readonly PumpState[];
  /** The other pipe already had data when this pump paused. */
  isOtherNext: boolean;
}

/** `stray` is called if data arrives while the pump is not attached. */
type PumpFactory = (pipe: number, stray: () => void) => Pump;

/**
 * Returns the factory for one pair of pipes. The event loop reports pipes in the order in which
 * they became readable, so the pumps write in the command's order as long as they take turns.
 */
export function createPumpPair(calls: PipeCalls, disk: Disk): PumpFactory {
  const pair: PumpState[] = [];
  return (pipe, stray) => {
    const watch = calls.watch(pipe, () =>
      pump.job === undefined ? stray() : step(pump, pump.job),
    );
    const pump: PumpState = {
      calls,
      disk,
      pipe,
      watch,
      pair,
      job: undefined,
      isPaused: false,
      isOtherNext: false,
    };
    pair.push(pump);
    return {
      attach(target) {
        pump.job = { ...target, leftBytes: Number.POSITIVE_INFINITY };
      },
      drain(done) {
        if (pump.job === undefined) return done(undefined);
        pump.job.done = done;
        advance(pump, pump.job, 0);
      },
      close: watch.close,
    };
  };
}

function step(pump: PumpState, job: Job): void {
  const { calls, disk, pipe } = pump;
  if (job.masker !== undefined) return copyMasked(pump, job, job.masker);
  job.willWrite();
  if (!disk.isSlow()) return splice(pump, job);
  pause(pump);
  disk.writeInBackground(
    job,
    (file, done) => calls.spliceInBackground(pipe, file, done),
    (bytes) => {
      resume(pump);
      // Repeat a failed write on this thread, to get its error.
      if (bytes === 0) splice(pump, job);
      else advance(pump, job, bytes);
    },
  );
}

function splice(pump: PumpState, job: Job): void {
  const { calls, disk, pipe } = pump;
  const result = disk.write(() => codeOf(job.file) ?? calls.splice(pipe, job.file()));
  if (typeof result === "number") return advance(pump, job, result);
  if (result === "EAGAIN" || result === "EINTR") return advance(pump, job, 0);
  if (!isFullDisk(result) || job.isHurried()) {
    return advance(pump, job, copyOrDiscard(pipe, job, result));
  }
  pause(pump);
  setTimeout(() => {
    resume(pump);
    advance(pump, job, 0);
  }, fullDiskRetryMs);
}

function copyMasked(pump: PumpState, job: Job, masker: Masker): void {
  let bytes = 0;
  codeOf(() => (bytes = readSync(pump.pipe, scratch)));
  const safe = masker.pushWithoutCopy(scratch.subarray(0, bytes));
  put(pump, job, safe, () => advance(pump, job, bytes));
}

function put(pump: PumpState, job: Job, bytes: Uint8Array, done: () => void): void {
  if (bytes.length > 0) job.willWrite();
  writeAll(pump.disk, job, bytes, {
    waits: () => pause(pump),
    done() {
      if (pump.isPaused) resume(pump);
      done();
    },
  });
}

/** Ends the final drain once the pipe is empty. */
function advance(pump: PumpState, job: Job, bytes: number): void {
  const { done, masker } = job;
  if (done === undefined || pump.isPaused) return;
  job.leftBytes = Math.min(job.leftBytes - bytes, pump.calls.unreadBytes(pump.pipe));
  if (job.leftBytes > 0) return;
  put(pump, job, masker?.end() ?? noBytes, () => {
    pump.job = undefined;
    done(job.loss);
  });
}

/** Both pipes wait, or later output could overtake on the other one. */
function pause(pump: PumpState): void {
  const { calls, pair } = pump;
  if (pump.isPaused) return;
  pump.isPaused = true;
  pump.isOtherNext = pair.some((other) => other !== pump && calls.unreadBytes(other.pipe) > 0);
  for (const { watch } of pair) watch.pause();
}

/** If both pipes have data, the one that is watched first is reported first. */
function resume(pump: PumpState): void {
  pump.isPaused = false;
  if (pump.pair.some(({ isPaused }) => isPaused)) return;
  const others = pump.pair.filter((other) => other !== pump);
  const turns = pump.isOtherNext ? [...others, pump] : [pump, ...others];
  for (const { watch } of turns) watch.resume();
}

const noBytes = new Uint8Array(0);
const scratch = Buffer.allocUnsafeSlow(64 * 1024);

/**
 * Takes bytes out of the pipe after `splice` failed with `code`, and returns their count. A plain
 * write still works on a file system that lacks `splice`. If it fails too, the bytes are lost.
 */
function copyOrDiscard(pipe: number, job: Job, code: string): number {
  let [bytes, written] = [0, 0];
  const failure = codeOf(() => {
    bytes = readSync(pipe, scratch);
    while (written < bytes) written += writeSync(job.file(), scratch, written, bytes - written);
  });
  if (written < bytes) countLoss(job, bytes - written, failure ?? code);
  return bytes;
}
