import type { ProcessStat } from "../contract/proc/stat.ts";
import type { LiveUsage } from "../core/resources/usage.ts";
import { fatalKill } from "./limits/oom-kills.ts";
import type { Run } from "./run.ts";
import { setLongTimeout } from "./timer.ts";
import { addCounters, addSample, liveUsageOf } from "./usage/meter.ts";

/** Checks the limits of running commands and samples their usage, with or without a daemon. */
export interface Monitor {
  /** Call it when a run has begun. */
  wake(): void;
  measure(run: Run): LiveUsage;
  /**
   * Call it when the run's processes are gone. Takes the last figures and removes its cgroups, then
   * calls `done`, at once if there is nothing to wait for.
   */
  release(run: Run, done: () => void): void;
}

export interface MonitorDeps {
  readonly all: () => Iterable<Run>;
  readonly members: (run: Run) => readonly ProcessStat[];
  /** Must kill the run. */
  readonly breached: (run: Run) => void;
}

/** The interval between checks of a limit. A run's first sample is taken within this time too. */
const checkMs = 100;
const sampleMs = 1_000;
/** A turn stops after this long, so that leases, output and starts are not held up. */
const turnMsMax = 20;
/** Samples pause for this multiple of the time that they took: at most 2 % of a CPU. */
const samplePauseFactor = 50;
/** Older runs get at most 0.4 % of a CPU, because they can go on for weeks. */
const newForMs = 10_000;
const olderPauseFactor = 250;
/** A request for live usage may get a sample of this age. */
const freshMs = 250;
/**
 * A killed process in uninterruptible sleep keeps its cgroup busy. The run's end waits this long.
 */
const removeWithinMs = 5_000;
const removeAgainMsMax = 60_000;

export function createMonitor({ all, members, breached }: MonitorDeps): Monitor {
  let isAwake = false;
  let samplesPausedUntilMs = 0;
  let olderPausedUntilMs = 0;

  function wake(): void {
    if (!isAwake) setLongTimeout(checkMs, turn);
    isAwake = true;
  }

  function turn(): void {
    isAwake = false;
    const runs = [...all()].filter((run) => run.phase === "running" && !run.isGone && !run.control);
    if (runs.length === 0) return;
    wake();
    const guarded = runs.filter(({ guards, breach }) => guards.length > 0 && breach === undefined);
    oldestFirst(
      guarded,
      ({ checkedAtMs }) => checkedAtMs,
      (run) => {
        if (!isBreached(run)) return;
        // The last chance to record how much it had.
        addSample(run.meter, members(run));
        breached(run);
      },
    );
    const now = performance.now();
    if (now < samplesPausedUntilMs) return;
    const due = runs.filter((run) => !run.isGone && now - sampledAtMs(run) >= sampleMs);
    const isForAll = now >= olderPausedUntilMs;
    const chosen = isForAll ? due : due.filter((run) => Date.now() - run.startedAt < newForMs);
    oldestFirst(chosen, sampledAtMs, (run) => addSample(run.meter, members(run)));
    const tookMs = performance.now() - now;
    samplesPausedUntilMs = now + samplePauseFactor * tookMs;
    if (isForAll) olderPausedUntilMs = now + olderPauseFactor * tookMs;
  }

  return {
    wake,
    measure(run) {
      if (performance.now() - sampledAtMs(run) > freshMs) addSample(run.meter, members(run));
      for (const guard of run.guards) addCounters(run.meter, guard.counters(), false);
      return liveUsageOf(run.meter);
    },
    release(run, done) {
      if (run.guards.length === 0) return done();
      const usePeak = isBreached(run) || Date.now() - run.startedAt < sampleMs;
      run.breach ??= fatalKill(run);
      for (const guard of run.guards) {
        const counters = guard.counters();
        addCounters(run.meter, counters, usePeak);
        run.wasForkRefused ||= (counters.refusedForks ?? 0) > 0;
      }
      removeCgroups(run, done);
    },
  };
}

function sampledAtMs({ meter }: Run): number {
  return meter.sampledAtMs ?? -sampleMs;
}

function isBreached(run: Run): boolean {
  for (const guard of run.guards) run.breach ??= guard.check();
  run.checkedAtMs = performance.now();
  return run.breach !== undefined;
}

/** Runs that do not fit into this turn are the first in the next one. */
function oldestFirst(runs: Run[], lastAtMs: (run: Run) => number, act: (run: Run) => void): void {
  const untilMs = performance.now() + turnMsMax;
  for (const run of runs.toSorted((left, right) => lastAtMs(left) - lastAtMs(right))) {
    act(run);
    if (performance.now() > untilMs) return;
  }
}

/** Keeps trying after `done`, for as long as this keeper lives. */
function removeCgroups({ guards }: Run, done: () => void): void {
  const giveUpAtMs = performance.now() + removeWithinMs;
  let isDone = false;

  function attempt(delayMs: number): void {
    const isRemoved = guards.map((guard) => guard.remove()).every(Boolean);
    const nextMs = Math.min(2 * delayMs, isDone ? removeAgainMsMax : checkMs);
    if (!isRemoved) setLongTimeout(delayMs, () => attempt(nextMs));
    if (isDone || (!isRemoved && performance.now() < giveUpAtMs)) return;
    isDone = true;
    done();
  }

  attempt(1);
}
