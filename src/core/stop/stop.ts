// The course of one stop. Each round signals the processes that `stopOrder` puts first. The next
// round begins when their programs have exited. So a program is also found behind a launcher or a
// runtime that catches SIGTERM only to exit. All times are on one monotonic clock.

import { longestStopMs } from "./grace.ts";
import { type StopOrder, stopOrder, type TaskProcess } from "./order.ts";

export interface LiveProcess {
  readonly pid: number;
  readonly parent: number;
  readonly startTicks: number;
}

export interface StopDeps<Process> {
  readonly describe: (process: Process) => Omit<TaskProcess, "pid" | "parent">;
  /** Sends SIGTERM. If they are all of the task, its process group may be signalled as a whole. */
  readonly terminate: (processes: readonly Process[], areAll: boolean) => void;
  readonly signal: (pid: number, name: "SIGSTOP" | "SIGCONT") => unknown;
  readonly isOnTerminal: boolean;
}

/**
 * All but "kept" and "pipeline" have got SIGTERM. "released" got it when the grace ended. A
 * "leftover" got it after the program's exit, and has no handler that could save anything.
 */
type Role = "program" | "trap" | "told" | "kept" | "pipeline" | "released" | "leftover";

export interface Stop {
  /** The task's own grace. */
  readonly killGraceMs: number;
  /** When the grace of the last round ends. */
  dueAtMs: number;
  /** No process lives beyond this. */
  endAtMs: number;
  /** All processes have got SIGTERM by then. */
  lastRoundAtMs: number;
  /** A request allowed less time than the task's own grace. */
  isHurried: boolean;
  /** The grace ran out. */
  isKilled: boolean;
  /**
   * "keeping": some processes have not got SIGTERM. "overdue": they got it although the program
   * still ran. "told": only the deadline is left.
   */
  phase: "keeping" | "overdue" | "told";
  /** When the pipeline gets SIGTERM. Undefined while a program runs. */
  drainedAtMs: number | undefined;
  readonly roles: Map<string, Role>;
}

/** The time for a pipeline to write what it holds. A preempting task may be waiting. */
const drainMs = 500;
/** The time to exit for a process that gets no full grace. */
const lastMomentMs = 1_000;

export function createStop(killGraceMs: number): Stop {
  return {
    killGraceMs,
    dueAtMs: Infinity,
    endAtMs: Infinity,
    lastRoundAtMs: Infinity,
    isHurried: false,
    isKilled: false,
    phase: "told",
    drainedAtMs: undefined,
    roles: new Map(),
  };
}

/**
 * Takes a request to stop, which never prolongs an earlier one. Any grace but the task's own is the
 * caller's deadline, such as the end of an allocation, and so limits the whole stop.
 */
export function limitStop(stop: Stop, graceMs: number, now: number): void {
  const wholeMs = graceMs === stop.killGraceMs ? longestStopMs(graceMs) : graceMs;
  const lastRoundMs = wholeMs - Math.min(lastMomentMs, wholeMs / 4);
  stop.isHurried ||= graceMs < stop.killGraceMs && now + graceMs < stop.dueAtMs;
  stop.dueAtMs = Math.min(stop.dueAtMs, now + graceMs);
  stop.endAtMs = Math.min(stop.endAtMs, now + wholeMs);
  stop.lastRoundAtMs = Math.min(stop.lastRoundAtMs, now + lastRoundMs);
}

/** Sends the first signals. */
export function firstRound<Process extends LiveProcess>(
  stop: Stop,
  deps: StopDeps<Process>,
  alive: readonly Process[],
): void {
  const { first, paused } = planRound(stop, deps, alive, false);
  const areAll = first.length === alive.length;
  if (!areAll) stop.phase = "keeping";
  deps.terminate(first, areAll);
  // The program may need a process that `blanket signal` has stopped.
  const signalled = new Set([...first, ...paused].map(({ pid }) => pid));
  for (const { pid } of alive) if (!signalled.has(pid)) deps.signal(pid, "SIGCONT");
}

/**
 * Sends the signals that are due, except SIGKILL. Returns the longest time until the next call, or
 * 0 if all processes must be killed now. Unless the phase is "told", call it after each exit too.
 */
export function advanceStop<Process extends LiveProcess>(
  stop: Stop,
  deps: StopDeps<Process>,
  alive: readonly Process[],
  now: number,
): number {
  if (stop.phase === "keeping" && now < stop.endAtMs) nextRound(stop, deps, alive, now);
  if (stop.phase === "overdue" && !alive.some((one) => roleOf(stop, one) === "released")) {
    // The program may only have been waiting for them.
    stop.dueAtMs = Math.min(stop.dueAtMs, now + lastMomentMs);
    stop.phase = "told";
  }
  if (now >= stop.dueAtMs) {
    const inheritedRole = inheritedRoles(stop, alive);
    stop.isKilled ||= alive.some((one) => inheritedRole(one) !== "leftover");
    return 0;
  }
  if (stop.phase !== "keeping") return stop.dueAtMs - now;
  const nextAtMs = Math.min(stop.dueAtMs, stop.lastRoundAtMs, stop.drainedAtMs ?? Infinity);
  return Math.max(1, nextAtMs - now);
}

function nextRound<Process extends LiveProcess>(
  stop: Stop,
  deps: StopDeps<Process>,
  alive: readonly Process[],
  now: number,
): void {
  const has = (role: Role) => alive.some((one) => roleOf(stop, one) === role);
  const isLast = now >= Math.min(stop.dueAtMs, stop.lastRoundAtMs);
  if (has("program") && !isLast) return;
  let next = untold(stop, alive);
  if (next.length === 0) {
    stop.phase = "told";
  } else if (isLast) {
    stop.isKilled = has("program") || has("trap");
    stop.phase = "overdue";
    for (const one of next) stop.roles.set(keyOf(one), "released");
  } else {
    stop.drainedAtMs ??= now + drainMs;
    const { first } = planRound(stop, deps, next, now < stop.drainedAtMs);
    for (const one of first) if (!one.catchesTerm) stop.roles.set(keyOf(one), "leftover");
    next = first;
    if (has("program") || has("trap")) stop.drainedAtMs = undefined;
  }
  if (next.length === 0) return;
  stop.dueAtMs = Math.min(stop.endAtMs, Math.max(stop.dueAtMs, now + stop.killGraceMs));
  deps.terminate(next, false);
}

/** Gives each process its role, and pauses those that must not go on. */
function planRound<Process extends LiveProcess>(
  stop: Stop,
  { describe, signal, isOnTerminal }: StopDeps<Process>,
  processes: readonly Process[],
  isDraining: boolean,
): StopOrder<Process & TaskProcess> {
  const inheritedRole = inheritedRoles(stop, processes);
  const due = processes.filter((one) => !isDraining || inheritedRole(one) !== "pipeline");
  const described = due.map((one) => ({ ...one, ...describe(one) }));
  const order = stopOrder(described, isOnTerminal);
  const { programs, first, paused, pipeline, traps } = order;
  for (const one of due) stop.roles.set(keyOf(one), "kept");
  for (const one of pipeline) stop.roles.set(keyOf(one), "pipeline");
  for (const one of first) stop.roles.set(keyOf(one), "told");
  for (const one of traps) stop.roles.set(keyOf(one), "trap");
  for (const one of programs) stop.roles.set(keyOf(one), "program");
  for (const one of paused) signal(one.pid, "SIGSTOP");
  return order;
}

/** The processes that have yet to get SIGTERM. The commands of a shell's trap never get it. */
function untold<Process extends LiveProcess>(
  stop: Stop,
  alive: readonly Process[],
): readonly Process[] {
  const inheritedRole = inheritedRoles(stop, alive);
  return alive.filter((one) => {
    const role = inheritedRole(one);
    if (role === "program") return roleOf(stop, one) === undefined;
    return role === undefined || role === "kept" || role === "pipeline";
  });
}

/** A process that started after the last round has the role of its nearest ancestor with one. */
function inheritedRoles(stop: Stop, processes: readonly LiveProcess[]) {
  const byPid = new Map(processes.map((one) => [one.pid, one]));
  return (process: LiveProcess) => {
    const line = new Set([process]);
    for (const one of line) {
      const role = roleOf(stop, one);
      if (role !== undefined) return role;
      line.add(byPid.get(one.parent) ?? one);
    }
    return undefined;
  };
}

function roleOf({ roles }: Stop, process: LiveProcess) {
  return roles.get(keyOf(process));
}

/** A pid may be reused during a long grace. */
function keyOf({ pid, startTicks }: LiveProcess): string {
  return `${pid}/${startTicks}`;
}
