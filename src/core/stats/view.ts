import type { ResourcesView } from "../resources/resources.ts";

export const statsRanges = ["hour", "day", "week"] as const;
export type StatsRange = (typeof statsRanges)[number];

/** `failed` is ERROR, TIMEDOUT or LOST, `cancelled` is STOPPED, and `skipped` includes EXPIRED. */
export const endKinds = ["succeeded", "failed", "cancelled", "skipped"] as const;
export type EndKind = (typeof endKinds)[number];

export interface StatsQuery {
  /** Default: `hour`. */
  readonly range?: StatsRange | undefined;
  /** Only the tasks of this type. */
  readonly type?: string | undefined;
}

/** Percentiles in seconds, accurate to 10%. */
export interface DurationsView {
  readonly count: number;
  readonly p50: number;
  readonly p95: number;
}

/** What happened in a period. Members of groups count as tasks, and groups do not. */
export interface PeriodView extends Readonly<Record<EndKind, number>> {
  readonly submitted: number;
  /** Tasks that were due and had not started at the end of the period, or now if it is not over. */
  readonly queued: number;
  /** From being due to the first start, of the tasks that started. Null if there are none. */
  readonly waited: DurationsView | null;
  /** The last attempt of the tasks that ended. Null if there are none. */
  readonly ran: DurationsView | null;
}

export interface BucketView extends PeriodView {
  /** The start of the bucket, in RFC 3339. */
  readonly at: string;
}

export interface StatsView {
  readonly range: StatsRange;
  readonly type: string | null;
  readonly bucketSeconds: number;
  readonly total: PeriodView;
  /** Oldest first. The last one contains the present. */
  readonly buckets: readonly BucketView[];
}

/** The WAITING tasks that have one type and one set of tags. */
export interface QueueView {
  readonly type: string;
  readonly tags: readonly string[];
  readonly resources: ResourcesView;
  readonly waiting: number;
  /** The id of the task at the front. */
  readonly next: string;
  /** Why no live node could run these tasks, even if it were idle. Null if one could. */
  readonly problem: string | null;
}

/** The cluster's unfinished tasks, without groups. */
export interface CurrentStatsView {
  /** CLAIMED or RUNNING. */
  readonly running: number;
  readonly held: number;
  /** The tasks in all queues. */
  readonly waiting: number;
  /** The tasks in the queues that have a problem. */
  readonly unrunnable: number;
  /** Those with a problem first, and then the longest. */
  readonly queues: readonly QueueView[];
}

/** The failures of the last day that nobody has retried. Each list has the newest first. */
export interface FailuresView {
  /** RFC 3339. */
  readonly since: string;
  /** The failed tasks outside groups, and the failed groups, by schedule. */
  readonly tasks: readonly {
    readonly schedule: string | null;
    readonly count: number;
    readonly newest: string;
  }[];
  /** The unfinished and the cancelled groups in which tasks have failed, at any depth. */
  readonly groups: readonly { readonly id: string; readonly failed: number }[];
}
