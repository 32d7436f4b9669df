import { foreverFeature } from "../features.ts";

const yearMs = 365 * 24 * 3_600_000;

/**
 * The period of a task that stays because nobody has set one. It is a number, so that nodes of
 * 0.5.0 keep the task too. Specs store it, so it must never change.
 */
export const untilRemovedMs = 1_000 * yearMs;
/** The period `"forever"`. Unlike the default, it also outlasts the default limits on numbers. */
export const foreverMs = 2_000 * yearMs;

/** How long a finished task and its files are kept. An absent period means `limits.retentionMs`. */
export interface Retention {
  /** Milliseconds to keep a task after it succeeds. */
  readonly successMs?: number;
  /** Milliseconds to keep a task after any other outcome. */
  readonly errorMs?: number;
  /** Whether the node that stores the task's files archives them and the task after that time. */
  readonly keep?: "nothing" | "archive";
  /** How many nodes keep the task's logs and results, including the one that ran it. */
  readonly copies?: number;
}

/** The retention settings of a task type or a node. */
export interface RetentionRule extends Retention {
  /** Quota in bytes for finished tasks' files on one node. The oldest are deleted first. */
  readonly bytesMax?: number;
}

export interface NodeRetention extends RetentionRule {
  /** Quota in bytes for archived tasks. The oldest are deleted first. */
  readonly archiveBytesMax?: number;
}

export function featuresOfRetention({ successMs, errorMs }: Retention = {}): readonly string[] {
  return successMs === foreverMs || errorMs === foreverMs ? [foreverFeature] : [];
}
