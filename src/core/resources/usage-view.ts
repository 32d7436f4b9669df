import type { TaskId } from "../ids.ts";
import type { UsagePoint } from "./history.ts";
import type { LiveUsage } from "./usage.ts";

/** A running attempt's usage, as its node reports it to other nodes. */
export interface RunUsage extends LiveUsage {
  readonly id: TaskId;
  readonly attempt: number;
  /** The CPU time used between the last two samples, in thousandths of the time between them. */
  readonly milliCpus: number;
}

/** A running task's usage, as the REST API returns it. */
export interface TaskUsageView extends LiveUsage {
  readonly id: string;
  readonly attempt: number;
  /** The cores in use now. */
  readonly cpus: number;
}

export interface UsageView {
  /** Only the tasks that are running and could be measured. */
  readonly tasks: readonly TaskUsageView[];
  /** The nodes that run some of the tasks, and are unreachable or too old to report usage. */
  readonly missingNodes: readonly string[];
}

export interface UsagePointView extends Omit<UsagePoint, "at"> {
  readonly at: string;
}

export interface AttemptUsageView {
  readonly attempt: number;
  readonly node: string;
  /** Oldest first. */
  readonly points: readonly UsagePointView[];
  /** The error that explains why there are no points. */
  readonly missing: { readonly code: string; readonly message: string } | null;
}

export interface UsageHistoryView {
  /** The attempts that have started, oldest first. */
  readonly attempts: readonly AttemptUsageView[];
}

/** The average load and the total memory of an attempt's cards. */
export function totalGpuUse(
  gpus: readonly { readonly load?: number | null; readonly memoryBytes?: number | null }[],
): Pick<UsagePoint, "gpuLoad" | "gpuMemoryBytes"> {
  const loads = gpus.flatMap(({ load }) => load ?? []);
  const sizes = gpus.flatMap(({ memoryBytes }) => memoryBytes ?? []);
  return {
    gpuLoad: loads.length === 0 ? null : loads.reduce((a, b) => a + b) / loads.length,
    gpuMemoryBytes: sizes.length === 0 ? null : sizes.reduce((a, b) => a + b),
  };
}
