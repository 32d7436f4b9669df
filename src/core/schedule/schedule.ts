import type { Rights, Person } from "../access/owner.ts";
import type { NodeId, TaskId } from "../ids.ts";
import type { NotifyRule } from "../spec/notify-rule.ts";
import type { ScheduleDefinition } from "../spec/schedule-definition.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { NominalTime } from "./timetable.ts";

// Times are Unix milliseconds. @see docs/protocol.md#schedules

/** Consecutive ticks that did not run. */
export interface SkippedTicks {
  /** `skipped` by a policy or a user, or `missed` because no node could start them in time. */
  readonly kind: "skipped" | "missed";
  /** The first and the last of them. */
  readonly from: number;
  readonly to: number;
  readonly count: number;
  /** There were too many to count, so `count` is a lower bound. */
  readonly isEstimate?: true;
  readonly reason: string;
  /** `overlap` if the previous run had not ended. */
  readonly cause?: string;
  /** The channels that must hear of missed ticks, and when and from which revision they were. */
  readonly notify?: {
    readonly to: readonly string[];
    readonly at: number;
    readonly revision: number;
  };
}

export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

/** One run in the outbox. */
export interface PlannedRun {
  readonly seq: number;
  readonly scheduledAt: number;
  readonly notBefore?: number;
  /** The name of the node that it is pinned to. */
  readonly node?: string;
  readonly fast?: NodeId;
}

/**
 * Runs that were decided, and may not exist yet. It fixes every field of their records, so any
 * node can create them, any number of times.
 */
export interface Outbox {
  /** With each run's `seq`, these give its id and its tombstone. */
  readonly origin: NodeId;
  readonly boot: number;
  readonly createdAt: number;
  readonly voters: readonly NodeId[];
  readonly spec: Omit<TaskSpec, "named">;
  /** Why the runs cannot start. They are created as failed. */
  readonly failure?: string;
  readonly runs: readonly PlannedRun[];
}

/** Gives a run's id, and its tombstone. */
export interface RunNumber {
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
}

/** One of the runs that an `@always` schedule keeps going. It has either `run` or `dueAt`. */
export interface Instance {
  /** The name of the node that its runs are pinned to. */
  readonly node?: string;
  /** The number of delays since the last reset. */
  readonly waits: number;
  readonly run?: RunNumber;
  /** When the delay before its next run ends. */
  readonly dueAt?: number;
}

/** A schedule's whole state. It is one register, so an edit and a tick cannot interleave. */
export interface Schedule extends Person {
  readonly definition: ScheduleDefinition;
  readonly paused: boolean;
  /** A restore paused it, so `blanket restore --resume` resumes it. */
  readonly isRestored?: true;
  /** It is paused until the file of its type returns to this watched directory. */
  readonly goneFrom?: string;
  /** `@every` counts from this time. */
  readonly anchor: number;
  readonly createdAt: number;
  readonly updatedAt: number;
  readonly updatedBy: string;
  /** Its creator. Read it with `scheduleOwner`. */
  readonly owner?: string;
  /** Those of its runs. */
  readonly rights?: Rights;
  /** The names of the access tokens that made or changed it before its last change. */
  readonly changedBy?: readonly string[];
  /** Every tick up to this time has been run, queued or skipped. */
  readonly cursor: NominalTime;
  /** Ticks that wait for the previous run, in the order in which they will start. */
  readonly queue: readonly number[];
  /** The runs that have not ended are to be cancelled, for the tick in the queue. */
  readonly isReplacing?: true;
  readonly outbox?: Outbox;
  /** The runs of the latest outbox, and when they were decided. */
  readonly lastRuns: readonly TaskId[];
  readonly firedAt?: number;
  /** A node is starting the retry of a run. No other run is decided before this time. */
  readonly retryingUntil?: number;
  /** The retries that were started since the latest outbox. */
  readonly retriedRuns?: readonly TaskId[];
  /** What was wrong with those runs: they could not be submitted, or some nodes got none. */
  readonly fault?: { readonly cause: "refused" | "missed"; readonly reason: string };
  /** The rule that those runs had. It stands in for that of a task type that has gone. */
  readonly notify?: NotifyRule;
  /** The latest hours in which no tick was handled. A clock that returns into them was wrong. */
  readonly gap?: TimeRange;
  /** When a run last ended in success. It is stored because it outlasts the run's retention. */
  readonly lastSuccessAt?: number;
  /** Oldest first. Only the newest are kept. */
  readonly skipped: readonly SkippedTicks[];
  /** The ranges that were backfilled since the timing last changed. Only the newest are kept. */
  readonly backfilled: readonly TimeRange[];
  /** For `@reboot`: the kernel's boot id that each node has last handled. */
  readonly boots?: Readonly<Record<string, string>>;
  /** For `@always`. */
  readonly instances?: readonly Instance[];
}
