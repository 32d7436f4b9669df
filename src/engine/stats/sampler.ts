import type { UsagePoint } from "../../core/resources/history.ts";
import type { LiveUsage } from "../../core/resources/usage.ts";
import { totalGpuUse } from "../../core/task/usage-view.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { createTimer } from "../base/timer.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { isWithKeeper, type Run, type Runs } from "../execution/runs.ts";

interface SamplerDeps {
  readonly ports: Pick<EnginePorts, "clock" | "files" | "log">;
  readonly drivers: Pick<Drivers, "usage">;
  readonly runs: Pick<Runs, "all" | "has" | "onStart">;
  readonly gpuWatch: {
    useOf(id: Run["id"], attempt: number): Parameters<typeof totalGpuUse>[0];
  };
}

const sampleEveryMs = 5_000;
/** A new attempt is sampled more often, so that a short one has a chart too. */
const newEveryMs = 1_000;
const newForMs = 10_000;
/** If measuring all attempts is slow, it pauses for this multiple of the time that it took. */
const pauseFactor = 20;
/** So 64 attempts are measured in every third round. */
const pauseMsPerAttempt = 200;
const pauseMsMax = 30_000;

/** Samples the usage of attempts. It has no timer while there are none. */
export function createSampler(deps: SamplerDeps): Loop {
  const {
    ports: { clock, files },
    runs,
  } = deps;
  const timer = createTimer(clock);
  const record = createRecorder(deps);
  let isStarted = false;
  let tickAt = Infinity;
  let roundAt = 0;

  function tickWithin(delayMs: number): void {
    const at = clock.monotonic() + delayMs;
    if (!isStarted || tickAt <= at) return;
    tickAt = at;
    timer.set(delayMs, tick);
  }

  function tick(): void {
    const isRound = tickAt >= roundAt;
    tickAt = Infinity;
    if (isRound) roundAt = clock.monotonic() + sampleEveryMs;
    const running = files.appendUsage ? runs.all().filter(isRunning) : [];
    void record(running, isRound);
    if (running.some((run) => ageMs(deps, run) < newForMs)) tickWithin(newEveryMs);
    else if (running.length > 0) tickWithin(Math.max(0, Math.ceil(roundAt - clock.monotonic())));
  }

  runs.onStart(() => {
    if (files.appendUsage) tickWithin(newEveryMs);
  });

  return {
    start() {
      isStarted = true;
      if (files.appendUsage && runs.all().length > 0) tickWithin(newEveryMs);
    },
    stop() {
      isStarted = false;
      timer.clear();
    },
  };
}

function isRunning(run: Run): boolean {
  return isWithKeeper(run) && run.startedAt !== undefined;
}

function ageMs({ ports: { clock } }: SamplerDeps, { startedAt = 0 }: Run): number {
  // After the clock was set back, the attempt must not count as new until the clock catches up.
  return Math.abs(clock.now() - startedAt);
}

interface Sample {
  /** On the monotonic clock. */
  readonly at: number;
  readonly usage: LiveUsage | undefined;
}

const unused: LiveUsage = { cpuMs: 0, memoryBytes: 0, memoryBytesPeak: 0 };

/** Adds a point to the history of each new attempt, and in a round to that of all. Never fails. */
function createRecorder(deps: SamplerDeps) {
  const {
    ports: { clock, files, log },
    drivers,
    runs,
    gpuWatch,
  } = deps;
  const latest = new WeakMap<Run, Sample>();
  let isBusy = false;
  let pausedUntil = 0;

  function previous(run: Run): Sample {
    const last = latest.get(run);
    if (last !== undefined) return last;
    const age = ageMs(deps, run);
    if (age < newForMs) return { at: clock.monotonic() - age, usage: unused };
    // An earlier daemon took the last sample.
    return { at: clock.monotonic() - newEveryMs, usage: undefined };
  }

  function isDue(run: Run, isRound: boolean): boolean {
    const age = ageMs(deps, run);
    if (age >= newForMs) return isRound;
    return age >= newEveryMs && clock.monotonic() - previous(run).at >= 0.3 * age;
  }

  async function recordOne(run: Run): Promise<void> {
    const { id, attempt } = run;
    const usage = await drivers.usage(id, attempt);
    if (!runs.has(id, attempt)) return;
    const gpus = gpuWatch.useOf(id, attempt);
    // Without usage, the command has just ended, or its driver cannot measure it.
    if (usage === undefined && (gpus.length === 0 || ageMs(deps, run) < sampleEveryMs)) return;
    const now = { at: clock.monotonic(), usage };
    const point = { at: clock.now(), ...usageBetween(previous(run), now), ...totalGpuUse(gpus) };
    latest.set(run, now);
    files.appendUsage?.(id, attempt, point);
  }

  return async (running: readonly Run[], isRound: boolean): Promise<void> => {
    if (isBusy) return;
    isBusy = true;
    const from = clock.monotonic();
    const isForAll = isRound && from >= pausedUntil;
    // One at a time, so that a start never waits in the keeper behind many measurements.
    for (const run of running.filter((each) => isDue(each, isForAll))) {
      await recordOne(run).catch((error: unknown) =>
        log.debug("failed to record a task's usage", { task: run.id, error }),
      );
    }
    const pauseMs = Math.max(
      pauseFactor * (clock.monotonic() - from),
      pauseMsPerAttempt * running.length,
    );
    if (isForAll) pausedUntil = from + Math.min(pauseMs, pauseMsMax);
    isBusy = false;
  };
}

function usageBetween(
  before: Sample,
  { at, usage }: Sample,
): Pick<UsagePoint, "durationMs" | "cpus" | "memoryBytes"> {
  const durationMs = Math.max(at - before.at, 1);
  if (usage === undefined || before.usage === undefined)
    return { durationMs, cpus: null, memoryBytes: usage?.memoryBytes ?? null };
  // The keeper also sees a new peak between two samples.
  const hasNewPeak = usage.memoryBytesPeak > before.usage.memoryBytesPeak;
  return {
    durationMs,
    cpus: Math.max(usage.cpuMs - before.usage.cpuMs, 0) / durationMs,
    memoryBytes: hasNewPeak ? usage.memoryBytesPeak : usage.memoryBytes,
  };
}
