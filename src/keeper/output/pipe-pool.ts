import { closeSync, constants, ftruncateSync, openSync, writeSync } from "node:fs";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import { limits } from "../../core/limits.ts";
import { codeOf } from "../error-code.ts";
import { signal } from "../process/processes.ts";
import type { HelperStarter } from "../process/spawner.ts";
import { createDisk, type Disk } from "./disk.ts";
import type { PipeCalls } from "./pipe-calls.ts";
import { createPumpPair, type Pump } from "./pump.ts";
import { idleNote, maskingNote, standbyArgv, standbyName, standbyNote } from "./standby.ts";

/** The pipes for one run's stdout and stderr, with their standby. */
export interface PipePair {
  readonly pipes: readonly Pipe[];
  /** Sets the logs that the standby would write to, and the values that it would mask. */
  note(paths: readonly string[], secrets: readonly string[]): void;
  /** Whether another process holds a write end. */
  isHeld(): boolean;
  /** Returns the pair to the pool. Its pumps must be drained. */
  release(): void;
}

interface Pipe {
  readonly readEnd: number;
  /** The keeper keeps it open, so that the pipe is only ever readable if it has data. */
  writeEnd: number | undefined;
  readonly pump: Pump;
}

/** Reuses pipes, because starting a standby for every run would double the cost of a start. */
export interface PipePool {
  /**
   * A pair serves only one user, because a command can open a read end and keep it unnoticed.
   * @throws an error with an errno `code`
   */
  take(user?: Pick<RunUser, "userId">): PipePair;
  /** Whether this child of the keeper is a standby, and so belongs to no run. */
  isStandby(pid: number): boolean;
  /** Replaces a standby that was killed. Returns false if the child was not a standby. */
  childEnded(pid: number, wasKilled: boolean): boolean;
}

interface Pair extends PipePair {
  readonly pipes: Pipe[];
  userId?: number | undefined;
  noteFile: number | undefined;
  standby: number | undefined;
  /** The write ends are new, and no other process holds one. */
  isClean: boolean;
  /** When another process was first seen to hold a write end, in `performance.now()` time. */
  heldSinceMs: number | undefined;
}

/** With some C libraries, a starting command holds all of the keeper's descriptors for a moment. */
const heldMsMax = 1_000;

export function createPipePool(calls: PipeCalls, startHelper: HelperStarter): PipePool {
  const disk = createDisk();
  const standbyInput = openLifeline(calls);
  const idle = new Set<Pair>();
  /** A retired standby stays here, without a pair, until it has ended. */
  const standbys = new Map<number, Pair | undefined>();

  function startStandby(pair: Pair): void {
    const files = [...pair.pipes.map(({ readEnd }) => readEnd), pair.noteFile ?? -1];
    pair.standby = startHelper(standbyArgv, standbyInput, files);
    standbys.set(pair.standby, pair);
  }

  function retire(pair: Pair): void {
    idle.delete(pair);
    if (pair.standby !== undefined) {
      standbys.set(pair.standby, undefined);
      signal(pair.standby, "SIGKILL");
    }
    closePair(pair);
  }

  /** Returns whether the pair is idle and ready for a run. Retires it if it never will be. */
  function prepare(pair: Pair): boolean {
    if (!idle.has(pair)) return false;
    clean(calls, pair);
    if (isUseless(pair)) retire(pair);
    return pair.isClean && idle.has(pair);
  }

  function release(pair: Pair): void {
    const [oldest] = idle;
    if (oldest && idle.size >= limits.keeperIdlePipesMax) retire(oldest);
    pair.isClean = false;
    idle.add(pair);
    // After the end is reported, and while the daemon handles it.
    setImmediate(prepare, pair);
  }

  function create(): Pair {
    const pair = emptyPair(calls, () => release(pair));
    try {
      pair.noteFile = calls.memoryFile(standbyName);
      const stray = (pipe: Pipe) => (idle.has(pair) ? retire(pair) : reopen(calls, pipe));
      addPipes(pair, calls, disk, stray);
      startStandby(pair);
      return pair;
    } catch (error) {
      retire(pair);
      throw error;
    }
  }

  return {
    take(user) {
      for (const pair of idle)
        if (pair.userId === user?.userId && prepare(pair) && idle.delete(pair)) return pair;
      return Object.assign(create(), { userId: user?.userId });
    },
    isStandby: (pid) => standbys.has(pid),
    childEnded(pid, wasKilled) {
      const pair = standbys.get(pid);
      if (pair !== undefined) {
        pair.standby = undefined;
        if (wasKilled) codeOf(() => startStandby(pair));
      }
      return standbys.delete(pid);
    },
  };
}

/** A blocking read end, whose write end stays open until the keeper exits. */
function openLifeline(calls: PipeCalls): number {
  const [readEnd] = calls.pipe();
  return openSync(`/proc/self/fd/${readEnd}`, constants.O_RDONLY);
}

function clean(calls: PipeCalls, pair: Pair): void {
  pair.isClean ||= pair.pipes.every((pipe) => reopen(calls, pipe));
  pair.heldSinceMs = pair.isClean ? undefined : (pair.heldSinceMs ?? performance.now());
}

function isUseless({ pipes, standby, heldSinceMs = Infinity }: Pair): boolean {
  const isBroken = standby === undefined || pipes.some(({ writeEnd }) => writeEnd === undefined);
  return isBroken || performance.now() - heldSinceMs > heldMsMax;
}

function emptyPair(calls: PipeCalls, released: () => void): Pair {
  const pair: Pair = {
    pipes: [],
    noteFile: undefined,
    standby: undefined,
    isClean: true,
    heldSinceMs: undefined,
    note(paths, secrets) {
      hasSecrets = secrets.length > 0;
      const note = standbyNote(paths, hasSecrets) + (hasSecrets ? maskingNote(secrets) : "");
      const bytes = writeSync(pair.noteFile ?? -1, note, 0);
      if (bytes < noteBytes) ftruncateSync(pair.noteFile ?? -1, bytes);
      noteBytes = bytes;
    },
    isHeld: () => pair.pipes.some((pipe) => hasWriter(calls, pipe)),
    release() {
      // Overwriting the start is cheaper than freeing the file's memory and allocating it again.
      codeOf(() => writeSync(pair.noteFile ?? -1, idleNote, 0));
      if (hasSecrets) codeOf(() => ftruncateSync(pair.noteFile ?? -1, idleNote.length));
      released();
    },
  };
  let noteBytes = 0;
  let hasSecrets = false;
  return pair;
}

function addPipes(
  { pipes }: Pair,
  calls: PipeCalls,
  disk: Disk,
  stray: (pipe: Pipe) => unknown,
): void {
  const createPump = createPumpPair(calls, disk);
  while (pipes.length < 2) {
    const [readEnd, firstWriteEnd] = calls.pipe();
    // That one is non-blocking, which commands do not expect.
    closeSync(firstWriteEnd);
    const pipe: Pipe = {
      readEnd,
      writeEnd: undefined,
      pump: createPump(readEnd, () => stray(pipe)),
    };
    pipes.push(pipe);
    pipe.writeEnd = calls.openWriteEnd(readEnd);
  }
}

function closePair({ pipes, noteFile }: Pair): void {
  for (const { pump, readEnd, writeEnd } of pipes) {
    pump.close();
    closeSync(readEnd);
    if (writeEnd !== undefined) closeSync(writeEnd);
  }
  if (noteFile !== undefined) closeSync(noteFile);
}

/** Unlike `reopen`, it reads nothing, because the run's output may still be in the pipe. */
function hasWriter(calls: PipeCalls, pipe: Pipe): boolean {
  if (pipe.writeEnd !== undefined) closeSync(pipe.writeEnd);
  pipe.writeEnd = undefined;
  const isHungUp = calls.isHungUp(pipe.readEnd);
  codeOf(() => (pipe.writeEnd = calls.openWriteEnd(pipe.readEnd)));
  return !isHungUp;
}

/**
 * Replaces the write end, because the last command may have made it non-blocking. Returns false if
 * another process still holds one, such as a server that the last command passed its stdout to: its
 * output must not reach the next task's log. A pipe reads as ended only if it has no writers.
 */
function reopen(calls: PipeCalls, pipe: Pipe): boolean {
  if (pipe.writeEnd !== undefined) closeSync(pipe.writeEnd);
  pipe.writeEnd = undefined;
  const isEnded = calls.isEnded(pipe.readEnd);
  codeOf(() => (pipe.writeEnd = calls.openWriteEnd(pipe.readEnd)));
  return isEnded;
}
