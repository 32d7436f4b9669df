import type { TaskId } from "../../core/ids.ts";
import type { LiveUsage } from "../../core/resources/usage.ts";
import { sleep } from "../../core/sleep.ts";
import type { RunUsage } from "../../core/task/usage-view.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { isWithKeeper, type Run, type Runs } from "../execution/runs.ts";

interface UsageMeterDeps {
  readonly drivers: Drivers;
  readonly ports: Pick<EnginePorts, "clock" | "runner">;
  readonly runs: Pick<Runs, "ofTask">;
}

/** Measures those of the tasks that run on this node. It does nothing between two calls. */
export type UsageMeter = (ids: readonly TaskId[]) => Promise<readonly RunUsage[]>;

interface Sample {
  /** On the monotonic clock. */
  readonly at: number;
  readonly usage: LiveUsage;
}

interface Reading extends Sample {
  readonly milliCpus: number;
}

/** The kernel counts CPU time in steps of 10 ms, so a shorter interval would give a rough rate. */
const firstIntervalMs = 300;
/** A younger reading is shared, so any number of viewers cost the same. */
const freshMs = 800;
/** A rate since an older sample would not be the current one. */
const staleMs = 10_000;

export function createUsageMeter({ ports: { clock }, drivers, runs }: UsageMeterDeps): UsageMeter {
  const latest = new WeakMap<Run, Reading>();
  const underWay = new WeakMap<Run, Promise<Reading | undefined>>();

  async function sample({ id, attempt }: Run): Promise<Sample | undefined> {
    const usage = await drivers.usage(id, attempt);
    return usage && { at: clock.monotonic(), usage };
  }

  async function measure(run: Run): Promise<Reading | undefined> {
    let before: Sample | undefined = latest.get(run);
    if (before === undefined || clock.monotonic() - before.at > staleMs) {
      before = await sample(run);
      if (before === undefined) return undefined;
      await sleep(clock, firstIntervalMs);
    }
    const now = await sample(run);
    if (now === undefined) return undefined;
    const usedMs = Math.max(now.usage.cpuMs - before.usage.cpuMs, 0);
    const milliCpus = Math.round((1_000 * usedMs) / Math.max(now.at - before.at, 1));
    latest.set(run, { ...now, milliCpus });
    return latest.get(run);
  }

  async function read(run: Run): Promise<Reading | undefined> {
    const last = latest.get(run);
    if (last !== undefined && clock.monotonic() - last.at < freshMs) return last;
    const reading = underWay.get(run) ?? measure(run).finally(() => underWay.delete(run));
    underWay.set(run, reading);
    return reading;
  }

  async function usageOf(id: TaskId): Promise<readonly RunUsage[]> {
    const run = runs.ofTask(id).findLast(isWithKeeper);
    const reading = run && (await read(run));
    if (run === undefined || reading === undefined) return [];
    return [{ id, attempt: run.attempt, milliCpus: reading.milliCpus, ...reading.usage }];
  }

  return async (ids) => (await Promise.all(ids.map(usageOf))).flat();
}
