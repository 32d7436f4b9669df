// What the users of a lab ask for, and what has really come of it.

import type { QueuedSubmission } from "../../../src/core/spec/submission.ts";
import type { Chance } from "../../support/chance.ts";
import type { Machine } from "../host/machine.ts";
import { gpuShare } from "../judge/capacity-rule.ts";
import { wasPreempted } from "../judge/preemption-rules.ts";
import type { SeenRun } from "../judge/task-facts.ts";
import { orderOf } from "../scene.ts";

/** A task or a gang. The amounts are those of each member. */
export interface Wish {
  readonly owner: string;
  readonly priority: number;
  readonly isPreemptible: boolean;
  /** The number of members, if it is a gang. */
  readonly gang: number | undefined;
  readonly cards: number;
  /** The thousandths that it takes of each card. */
  readonly share: number;
  readonly milliCpus: number;
  readonly isPooled: boolean;
  /** Those that have its tags, and enough capacity. */
  readonly machines: readonly Machine[];
  readonly tags: readonly string[];
  readonly runMs: number;
  /** Infinity if it has none. */
  readonly timeoutMs: number;
  readonly isDeaf: boolean;
}

/** Times are virtual. */
export interface Job extends Wish {
  readonly order: string;
  readonly submittedAt: number;
  /** Set once a node has accepted it. */
  id?: string;
  cancelledAt?: number;
  /** Of all its members. */
  readonly runs: SeenRun[];
}

export const wholeCard = 1_000;
export const killGraceMs = 1_000;
/** Of the type `sharing`. */
export const pool = { name: "shared", limit: 3 };
export const owners = ["ann", "bob", "cy"];

export function sizeOf({ gang }: Wish): number {
  return gang ?? 1;
}

/** The thousandths of GPUs that one member adds to its owner's count. */
export function cappedPerMember({ cards, share, isPreemptible }: Wish): number {
  return isPreemptible ? 0 : cards * share;
}

export function cappedOf(wish: Wish): number {
  return sizeOf(wish) * cappedPerMember(wish);
}

export function runningOf({ runs }: Job): readonly SeenRun[] {
  return runs.filter(({ end }) => end === undefined);
}

/** It has not run yet, or its last try was preempted. */
export function isWaiting(job: Job): boolean {
  if (job.cancelledAt !== undefined || runningOf(job).length > 0) return false;
  return job.runs.length === 0 || job.runs.slice(-sizeOf(job)).some(wasPreempted);
}

export function describeJob(job: Job): string {
  return `${job.order} (${job.id})`;
}

export function submissionOf(wish: Wish, order: string): QueuedSubmission {
  const { owner, priority, gang, cards, share, milliCpus, tags, runMs, timeoutMs, isDeaf } = wish;
  const resources = {
    ...(cards > 0 && (share < wholeCard ? gpuShare(share) : { gpus: cards })),
    ...(milliCpus > 0 && { cpus: milliCpus }),
  };
  const submission = orderOf(wish.isPooled ? "sharing" : "plain", order, {
    priority,
    tags,
    runMs,
    isDeaf,
    killGraceMs,
    timeoutMs: timeoutMs === Infinity ? 0 : timeoutMs,
    ...(cards + milliCpus > 0 && { resources }),
    ...(gang !== undefined && { gang }),
    ...(wish.isPreemptible && { preemptible: true }),
  });
  return { ...submission, owner };
}

/** How often a seed's users ask for each feature. Many are 0, so that none always masks another. */
export type Habits = ReturnType<typeof drawHabits>;

export function drawHabits(chance: Chance) {
  return {
    gang: chance.pick([0.15, 0.3, 0.5]),
    preemptible: chance.pick([0, 0.3, 0.5]),
    priority: chance.pick([0, 0.3]),
    share: chance.pick([0, 0.3]),
    cpus: chance.pick([0, 0.5]),
    pool: chance.pick([0, 0, 0.3]),
    tag: chance.pick([0, 0.25]),
    timeout: chance.pick([0.2, 0.7, 1]),
    backlog: chance.pick([2, 4, 8]),
    restartRate: chance.pick([0, 0.01, 0.02]),
  };
}

/** One card for a few seconds, on any machine. */
export function smallWish(chance: Chance, machines: readonly Machine[]): Wish {
  return {
    owner: chance.pick(owners),
    priority: 0,
    isPreemptible: false,
    gang: undefined,
    cards: 1,
    share: wholeCard,
    milliCpus: 0,
    isPooled: false,
    machines: machines.filter(({ capacity }) => capacity.gpus.length > 0),
    tags: [],
    runMs: 2_000 + chance.below(6_000),
    timeoutMs: Infinity,
    isDeaf: false,
  };
}

export function drawWish(chance: Chance, habits: Habits, all: readonly Machine[]): Wish {
  const gang = chance.holds(habits.gang) ? chance.pick([2, 2, 3]) : undefined;
  const isShared = chance.holds(habits.share);
  const cards = isShared ? 1 : chance.pick(gang ? [0, 1, 1, 2, 2, 4] : [0, 1, 1, 1, 1, 2, 2, 4]);
  const milliCpus = chance.holds(habits.cpus) ? chance.pick([1_000, 2_000, 4_000]) : 0;
  const tags = gang === undefined && chance.holds(habits.tag) ? [chance.pick(all).name] : [];
  const isPreemptible = gang === undefined && chance.holds(habits.preemptible);
  const isLong = chance.holds(isPreemptible ? 0.8 : 0.35);
  const runMs = isLong ? 15_000 + chance.below(30_000) : 1_000 + chance.below(4_000);
  // Only a long job times out, because a node pauses a type whose commands keep failing quickly.
  const tightMs = isLong ? runMs - 500 : runMs + 500;
  // The last of these is too long to use kept room.
  const timeoutsMs = [tightMs, runMs + 1_000, 2 * runMs, 600_000, 7_200_000];
  return {
    owner: chance.pick(owners),
    priority: chance.holds(habits.priority) ? chance.pick([1, 2]) : 0,
    isPreemptible,
    gang,
    cards,
    share: isShared ? chance.pick([250, 500, 600]) : wholeCard,
    milliCpus,
    isPooled: chance.holds(habits.pool),
    machines: all.filter(
      ({ name, capacity }) =>
        tags.every((tag) => tag === name) &&
        capacity.gpus.length >= cards &&
        capacity.amounts["cpus"] >= milliCpus,
    ),
    tags,
    runMs,
    timeoutMs: chance.holds(habits.timeout) ? chance.pick(timeoutsMs) : Infinity,
    isDeaf: chance.holds(0.2),
  };
}
