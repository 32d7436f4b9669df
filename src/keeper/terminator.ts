import { isLive, type ProcessStat } from "../contract/proc/stat.ts";
import { limits } from "../core/limits.ts";
import {
  advanceStop,
  createStop,
  firstRound,
  limitStop,
  type StopDeps,
} from "../core/stop/stop.ts";
import type { Controls } from "./control/controls.ts";
import { describeLeftover } from "./process/background-jobs.ts";
import { describe } from "./process/describe.ts";
import { isInGroup, type ProcessScan } from "./process/process-scan.ts";
import { readProcess, signal } from "./process/processes.ts";
import { isExec, isSparing, startTicksOf, type Run } from "./run.ts";
import { setLongTimeout } from "./timer.ts";

/** Ensures that none of a run's processes is alive when its end is reported. */
export interface Terminator {
  /** Sends TERM to its program, then to its other processes, and KILL after their grace. */
  stop(run: Run, cause: "stopped" | "timedout", graceMs: number): void;
  /** Their leases have expired: sends KILL now, whatever grace they were given. */
  kill(runs: readonly Run[]): void;
  /** It has exceeded a limit: sends KILL now. */
  breached(run: Run): void;
  /** The command has exited but is not reaped yet. Leftover processes get a short grace. */
  commandEnded(run: Run): void;
  /** A child that is not a command has ended. */
  orphanEnded(pid: number): void;
  /** Call it after each batch of ended children. */
  turn(): void;
  /** Watches an inherited run, whose command is not a child of this keeper. */
  watch(run: Run): void;
}

/** The interval between scans starts short, because most processes end at once. */
const firstLookMs = 2;
const lastLookMs = 200;

/** Calls `finished` once per run, when its processes are gone, and `after` after each timer. */
export function createTerminator(
  scan: ProcessScan,
  controls: Controls,
  finished: (run: Run) => void,
  after: () => void,
): Terminator {
  const sweeping = new Set<Run>();
  let isOrphanGone = false;
  function lookAgain(run: Run, delayMs: number): void {
    sweeping.add(run);
    run.cancelSweep();
    run.cancelSweep = setLongTimeout(delayMs, () => {
      sweep(run, Math.min(2 * delayMs, lastLookMs));
      after();
    });
  }

  function finish(run: Run, spares = false): void {
    if (spares) scan.spare(run);
    sweeping.delete(run);
    run.cancelSweep();
    run.isGone = true;
    finished(run);
  }

  /** Scans once. Finishes the run, or kills the rest if it is time and schedules the next scan. */
  function sweep(run: Run, nextLookMs = firstLookMs): void {
    const isLeftAlone = !Number.isFinite(run.killAtMs);
    if (isLeftAlone && isStillGoing(run))
      return lookAgain(run, run.isChild ? nextLookMs : lastLookMs);
    if (isLeftAlone && isSparing(run)) return finish(run, true);
    const { processes, areAll } = scan.survivors(run);
    const alive = processes.filter(({ pid }) => !run.beyondReach.has(pid));
    const isCommandAlive = isCommandAmong(run, alive);
    if (!isCommandAlive && alive.length === 0 && areAll) return finish(run);
    const areLeftovers = !isCommandAlive && run.stopCause === undefined;
    const leftMs = killIfDue(run, alive, areLeftovers);
    if (leftMs <= 0) return lookAgain(run, nextLookMs);
    // A child's exit raises SIGCHLD, so there is no need to poll before its grace is over.
    const isNewsTold = run.isChild && isCommandAlive && !watchesOthers(run);
    lookAgain(run, Math.max(1, isNewsTold ? leftMs : Math.min(leftMs, nextLookMs)));
  }

  return {
    stop(run, cause, graceMs) {
      const ask = (): void => askToEnd(run, scan, controls, lookAgain);
      if (beginStop(run, cause, graceMs, ask)) sweep(run);
    },
    kill: (runs) => killNow(runs, scan, lookAgain),
    breached(run) {
      if (!hasExited(run)) run.stopCause ??= "breached";
      run.killAtMs = 0;
      sweep(run);
    },
    commandEnded(run) {
      if (isAllOver(run, scan)) finish(run);
      else sweep(run);
    },
    orphanEnded(pid) {
      scan.forget(pid);
      isOrphanGone = true;
    },
    turn() {
      if (!isOrphanGone) return;
      isOrphanGone = false;
      for (const run of sweeping) if (run.exit !== undefined) sweep(run);
    },
    watch: (run) => sweep(run),
  };
}

/** Whether its stop waits for processes other than the command, whose exits raise no SIGCHLD. */
function watchesOthers({ stop }: Run): boolean {
  return stop !== undefined && stop.phase !== "told";
}

/** Whether a command that has just exited has left nothing to look for. */
function isAllOver(run: Run, scan: ProcessScan): boolean {
  if (run.stopCause !== undefined) return false;
  if (!isSparing(run) && !scan.mayHaveLeftBehind(run)) return true;
  // A run this short may not have been looked up yet, and cannot be once it is reaped.
  startTicksOf(run);
  return false;
}

/** Like cron, a sparing run waits for its output, whose writer would otherwise die of SIGPIPE. */
function isStillGoing(run: Run): boolean {
  return isStrayAlive(run) || (isSparing(run) && run.output?.isHeld() === true);
}

/** For a child, only its exit status counts, not the scan. */
function isCommandAmong({ isChild, exit, pid }: Run, alive: readonly ProcessStat[]): boolean {
  return isChild ? exit === undefined : alive.some((process) => process.pid === pid);
}

/** Whether the command of a run that is no child is still the process that was started. */
function isStrayAlive({ isChild, pid, startTicks }: Run): boolean {
  if (isChild || startTicks === undefined) return false;
  const process = readProcess(pid);
  return process !== undefined && isLive(process) && process.startTicks === startTicks;
}

/**
 * When a node is cut off, all its leases expire together. Kill all groups first, then every process
 * with one of the nonces, and only then scan each run for the rest.
 */
function killNow(
  runs: readonly Run[],
  scan: ProcessScan,
  lookAgain: (run: Run, delayMs: number) => void,
): void {
  const now = performance.now();
  const lapsed = runs.filter((run) => run.phase === "running" && !run.isGone && run.killAtMs > now);
  for (const run of lapsed) {
    run.killAtMs = 0;
    if (hasExited(run)) continue;
    if (run.isChild || isStrayAlive(run)) signal(-run.pid, "SIGKILL");
    run.stopCause ??= "lapsed";
  }
  // Leftovers of a command that has exited are killed by the scan, which also reports them.
  const stopped = lapsed.filter(({ stopCause, control }) => stopCause !== undefined && !control);
  for (const pid of scan.marked(stopped)) signal(pid, "SIGKILL");
  for (const run of lapsed) lookAgain(run, firstLookMs);
}

/** Returns whether the run needs a scan. */
function beginStop(
  run: Run,
  cause: "stopped" | "timedout",
  graceMs: number,
  ask: () => void,
): boolean {
  if (run.phase !== "running") return false;
  if (run.isGone || hasExited(run)) {
    run.lateStopCause ??= cause;
    if (run.isGone) return false;
  }
  if (run.stopCause === undefined && run.lateStopCause !== undefined) {
    // The command's own outcome stands, but its leftovers get no more time.
    run.killAtMs = 0;
    // Otherwise the scan follows when SIGCHLD is handled.
    return run.exit !== undefined;
  }
  const isFirst = run.stopCause === undefined;
  run.stopCause ??= cause;
  if (run.killAtMs === 0) return true;
  run.stop ??= createStop(run.killGraceMs);
  limitStop(run.stop, graceMs, performance.now());
  // If an earlier keeper began this stop, the program has outlived its shell and is no leftover.
  run.killAtMs = run.stop.endAtMs;
  if (isFirst && graceMs > 0) ask();
  return true;
}

/**
 * Whether the command has exited, even if this keeper has not handled its SIGCHLD yet. Every kind
 * of stop asks this first, so that none replaces the command's own outcome.
 */
function hasExited({ exit, stopCause, isChild, pid }: Run): boolean {
  if (exit !== undefined || stopCause !== undefined) return exit !== undefined;
  const process = isChild ? readProcess(pid) : undefined;
  return process !== undefined && !isLive(process);
}

/** If a client's work cannot be asked, there is nothing to wait for. */
function askToEnd(
  run: Run,
  scan: ProcessScan,
  controls: Controls,
  lookAgain: (run: Run, delayMs: number) => void,
): void {
  if (run.control === undefined) {
    const { processes } = scan.survivors(run);
    const isSession = isExec(run) || run.output?.tap?.needsHangup === true;
    if (run.stop === undefined || isSession) return terminate(run, processes, true);
    return firstRound(run.stop, stopDeps(run), processes);
  }
  controls.stop(run, () => {
    run.killAtMs = 0;
    lookAgain(run, firstLookMs);
  });
}

/** Returns the time until the next signal is due. Kills the processes if there is none. */
function killIfDue(run: Run, alive: readonly ProcessStat[], areLeftovers: boolean): number {
  const now = performance.now();
  if (areLeftovers) run.killAtMs = Math.min(run.killAtMs, now + limits.leftoverGraceMs);
  if (run.stop !== undefined && run.killAtMs > 0) {
    const leftMs = advanceStop(run.stop, stopDeps(run), alive, now);
    if (leftMs > 0) return leftMs;
    run.killAtMs = 0;
  }
  if (run.killAtMs <= now) {
    if (areLeftovers) noteLeftovers(run, alive);
    signalAll(run, alive, "SIGKILL");
  }
  return run.killAtMs - now;
}

function noteLeftovers(run: Run, alive: readonly ProcessStat[]): void {
  for (const process of alive) {
    const leftover = describeLeftover(process, run.session);
    if (leftover !== undefined) (run.killedLeftovers ??= new Map()).set(process.pid, leftover);
  }
}

function stopDeps(run: Run): StopDeps<ProcessStat> {
  return {
    describe,
    terminate: (processes, areAll) => terminate(run, processes, areAll),
    signal,
    isOnTerminal: run.output?.tap?.isTerminal === true,
  };
}

/** A stopped process handles TERM only after CONT. */
function terminate(run: Run, processes: readonly ProcessStat[], areAll: boolean): void {
  const send = areAll ? signalAll : signalEach;
  send(run, processes, "SIGTERM");
  if (run.output?.tap?.needsHangup) send(run, processes, "SIGHUP");
  send(run, processes, "SIGCONT");
}

function signalEach(run: Run, processes: readonly ProcessStat[], name: NodeJS.Signals): void {
  for (const { pid } of processes) if (signal(pid, name) === "denied") run.beyondReach.add(pid);
}

/** Signals the group first, so that a shell does not see its child die, and then the others. */
function signalAll(run: Run, alive: readonly ProcessStat[], name: NodeJS.Signals): void {
  // A group's number cannot be reused while it has a member.
  const hasGroup = alive.some((process) => process.pid === run.pid || isInGroup(run, process));
  if (hasGroup) signal(-run.pid, name);
  for (const { pid, group } of alive) {
    const isReached = hasGroup && group === run.pid && name !== "SIGKILL";
    if (!isReached && signal(pid, name) === "denied") run.beyondReach.add(pid);
  }
}
