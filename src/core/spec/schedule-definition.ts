import type { PlainSubmission } from "./submission.ts";

/** What happens to a tick while the previous run has not ended. */
export const overlapPolicies = ["skip", "queue", "replace", "allow"] as const;
/** Which ticks still run after no node could start them on time. */
export const catchUpPolicies = ["latest", "none", "all"] as const;

/** The expression of a schedule that runs once per boot of a machine, and has no ticks. */
export const atBoot = "@reboot";

/** The expression of a schedule that keeps a run going, and has no ticks. */
export const always = "@always";

export function isAlways({ when }: { readonly when: string }): boolean {
  return when === always;
}

export function hasTicks({ when }: { readonly when: string }): boolean {
  return when !== atBoot && when !== always;
}

export type TaskTemplate = Omit<PlainSubmission, "key" | "notBefore" | "expires" | "requires">;

/** The part of a schedule that users write. */
export interface ScheduleDefinition {
  /** One line of free text, never empty. Unlike the name, it identifies nothing. */
  readonly title?: string;
  readonly when: string;
  readonly timezone: string;
  readonly task: TaskTemplate;
  readonly overlap: (typeof overlapPolicies)[number];
  readonly catchUp: (typeof catchUpPolicies)[number];
  /** 0 means no limit. */
  readonly catchUpWindowMs: number;
  /** Each run is delayed by a random time below this. */
  readonly jitterMs: number;
  /** Both bounds are inclusive. */
  readonly startAt?: number;
  readonly endAt?: number;
  /** Each tick makes one run for each of this many nodes, pinned to that node. */
  readonly nodes?: number | "all";
  readonly keepRuns: number;
  /** The user chose `keepRuns`, although it equals the default. */
  readonly keepRunsChosen?: true;
  /** Identifies the file that manages the schedule, if any. */
  readonly source?: string;
}

export const scheduleDefaults = {
  timezone: "UTC",
  overlap: "skip",
  catchUp: "latest",
  catchUpWindowMs: 3_600_000,
  jitterMs: 0,
  keepRuns: 100,
} as const;
