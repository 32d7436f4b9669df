import { msPerTick, type ProcessStat } from "../../contract/proc/stat.ts";
import type { LiveUsage, Usage } from "../../core/resources/usage.ts";
import type { Counters } from "../limits/guard.ts";
import type { ChildUsage } from "../process/spawner.ts";
import { proportionalBytes, residentBytes } from "./process-memory.ts";

/** One run's usage so far. Each source misses something, so the highest figure counts. */
export interface Meter {
  cpuMs: number;
  /** The CPU time of the run's processes that the keeper has reaped. */
  reapedCpuMs: number;
  memoryBytes: number;
  memoryBytesPeak: number;
  /** Caps the figures: resident memory includes shared pages that are charged to other cgroups. */
  limitBytes: number;
  /** In `performance.now()` time. */
  sampledAtMs: number | undefined;
  /** The last exact measurement of several processes, and their plain sum at that time. */
  exact: { readonly bytes: number; readonly sum: number } | undefined;
}

export function createMeter(): Meter {
  return {
    cpuMs: 0,
    reapedCpuMs: 0,
    memoryBytes: 0,
    memoryBytesPeak: 0,
    limitBytes: Infinity,
    sampledAtMs: undefined,
    exact: undefined,
  };
}

/** The exact measurement is slow, so it is repeated only if the sum has changed by this share. */
const remeasureShare = 0.05;

export function addSample(meter: Meter, processes: readonly ProcessStat[]): void {
  const { sum, highest } = residentBytes(processes);
  if (processes.length <= 1) meter.exact = undefined;
  else if (!meter.exact || Math.abs(sum - meter.exact.sum) > remeasureShare * sum) {
    meter.exact = { bytes: proportionalBytes(processes), sum };
  }
  const ticks = processes.reduce((total, { cpuTicks }) => total + cpuTicks, 0);
  meter.cpuMs = Math.max(meter.cpuMs, meter.reapedCpuMs + ticks * msPerTick);
  meter.memoryBytes = meter.exact?.bytes ?? sum;
  meter.memoryBytesPeak = Math.max(meter.memoryBytesPeak, meter.memoryBytes, highest);
  meter.sampledAtMs = performance.now();
}

export function addReaped(meter: Meter, { cpuMs, memoryBytesPeak }: ChildUsage): void {
  meter.reapedCpuMs += cpuMs;
  meter.cpuMs = Math.max(meter.cpuMs, meter.reapedCpuMs);
  meter.memoryBytesPeak = Math.max(meter.memoryBytesPeak, memoryBytesPeak);
}

/**
 * A cgroup's peak includes the page cache, also of files that are deleted by now. So it counts only
 * with `usePeak`, when the samples are likely to have missed the true one.
 */
export function addCounters(meter: Meter, counters: Counters, usePeak: boolean): void {
  const { cpuMs = 0, peakBytes = 0, cacheBytes = 0 } = counters;
  meter.cpuMs = Math.max(meter.cpuMs, cpuMs);
  meter.limitBytes = counters.limitBytes ?? meter.limitBytes;
  if (usePeak) meter.memoryBytesPeak = Math.max(meter.memoryBytesPeak, peakBytes - cacheBytes);
}

export function usageOf({ cpuMs, memoryBytesPeak, limitBytes }: Meter): Usage {
  return { cpuMs: Math.round(cpuMs), memoryBytesPeak: Math.min(memoryBytesPeak, limitBytes) };
}

export function liveUsageOf(meter: Meter): LiveUsage {
  return { ...usageOf(meter), memoryBytes: Math.min(meter.memoryBytes, meter.limitBytes) };
}
