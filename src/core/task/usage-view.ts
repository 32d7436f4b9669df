import type { GpuUse } from "../gpu/view.ts";
import type { TaskId } from "../ids.ts";
import type { UsagePoint } from "../resources/history.ts";
import type { LiveUsage } from "../resources/usage.ts";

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

/** A card that a running attempt has reserved. */
export interface TaskGpuView extends GpuUse {
  readonly task: string;
  readonly attempt: number;
  /** Set if the card has long been idle. */
  readonly idleMs?: number;
}

export interface UsageView {
  /** Only the tasks that are running and could be measured. */
  readonly tasks: readonly TaskUsageView[];
  /** Apart from `tasks`, because a container has cards but no live usage. Absent if empty. */
  readonly gpus?: readonly TaskGpuView[];
  /** The nodes that run some of the tasks, and are unreachable. */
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
  gpus: readonly GpuUse[],
): Pick<UsagePoint, "gpuLoad" | "gpuMemoryBytes"> {
  const loads = gpus.flatMap(({ load }) => load ?? []);
  const sizes = gpus.flatMap(({ memoryBytes }) => memoryBytes ?? []);
  return {
    gpuLoad: loads.length === 0 ? null : loads.reduce((a, b) => a + b) / loads.length,
    gpuMemoryBytes: sizes.length === 0 ? null : sizes.reduce((a, b) => a + b),
  };
}
