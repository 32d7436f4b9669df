// What a retry of a group keeps, and what it runs again. @see docs/protocol.md#groups

import { hasPinnedPlan } from "../older-data/unpinned-run.ts";
import {
  type InnerPath,
  type Progress,
  type Redone,
  type Shelved,
  stepCodes,
  type Tally,
} from "../spec/progress.ts";
import { type ItemChange, keptIndex, renumbered } from "./moves.ts";
import type { Plan, PlanStep } from "./plan.ts";
import type { ItemNotes, StepRetryView } from "./view.ts";

const { pending, succeeded, excused, unneeded } = stepCodes;

/** Why a step runs again, although it may have succeeded. */
type Cause = "new" | "changed" | "requested" | "lost" | "stale";

/** How a step of the next plan differs from the step of that name in the last one. */
export interface StepChange {
  /** Its number in the last plan. Absent if it is new. */
  readonly was?: number;
  /** Set if none of its members can be kept. */
  readonly cause?: Cause;
  /** Set if only some must run again, or if they are runs that can keep some of their own steps. */
  readonly redo?: Redo;
  /** Set if `redo` comes from a path of `retry --from`, in this step or one that it follows. */
  readonly why?: "requested" | "stale";
  readonly inner?: readonly InnerPath[];
  /** Set if its members are compared with its new items once those are known. */
  readonly shelved?: Shelved;
  /** The positions of its members that failed. */
  readonly later?: readonly number[];
  readonly reasons?: Pick<StepRetryView, "changes" | "isPrecaution" | "sharesItems"> | undefined;
}

export interface Redo extends ItemChange {
  /** For an array: its new size, and its successful members outside the ranges. */
  readonly total: number;
  readonly kept: number;
  /** Set if some of them are repeated because their outputs are gone. */
  readonly isLost?: true;
  /** Set if it goes into the group's `renumberings` instead of `redone`. */
  readonly isRenumbering?: true;
  readonly notes?: ItemNotes;
}

/** Whether the step ended in a way that a retry leaves alone. */
function isSettled(code: string | undefined): boolean {
  return code === succeeded || code === unneeded || code === excused;
}

/**
 * Adds the causes that follow from the order of the steps: a step is stale if one that it needs
 * runs again. An array that it follows makes it stale only if that one keeps no member.
 */
export function withStaleSteps(
  { steps }: Progress,
  plan: Plan,
  changes: readonly StepChange[] = plan.map((_, was) => ({ was })),
): readonly StepChange[] {
  const all = [...changes];
  const makesStale = ({ follows }: PlanStep, need: number): boolean => {
    const change = all[need] ?? {};
    return follows?.includes(need) ? change.cause !== undefined : runsAgain(steps, change);
  };
  for (const [number, step] of plan.entries()) {
    const isStale = step.needs.some((need) => makesStale(step, need));
    if (isStale) all[number] = { cause: "stale", ...all[number] };
    const change = all[number] ?? {};
    const isRerun = runsAgain(steps, change);
    // What a sensor has seen may no longer hold, or its node may be gone.
    if (isRerun && step.sensor !== undefined && step.sensor === step.sameNodeAs)
      all[step.sensor] = { cause: "stale", ...all[step.sensor] };
  }
  return all;
}

export function runsAgain(steps: string, { was = -1, cause, redo }: StepChange): boolean {
  return cause !== undefined || redo !== undefined || !isSettled(steps[was]);
}

/**
 * The state from which `round` begins, with the step numbers of its plan. An array keeps its
 * successful members unless it has a `cause`. No member of `progress` may be active.
 */
export function plannedProgress(
  progress: Progress,
  changes: readonly StepChange[],
  round: number,
): Progress {
  const { startedAt, launchedAt, earlier = [], steps, since, renumberings } = progress;
  const isRerun = (change: StepChange): boolean => runsAgain(steps, change);
  /** By the new numbers, for the steps that keep any members. */
  function carried<T>(valueOf: (was: number, change: StepChange) => T | false | undefined) {
    const entries = changes.flatMap((change, number) => {
      const value = change.cause === undefined && valueOf(change.was ?? -1, change);
      return value ? [[number, value] as const] : [];
    });
    return Object.fromEntries(entries);
  }
  const optional = {
    earlier,
    shelved: Object.fromEntries(
      changes.flatMap(({ shelved }, number) => (shelved ? [[number, shelved] as const] : [])),
    ),
    approvals: carried((was, change) => !isRerun(change) && progress.approvals?.[was]),
    problems: carried((was, change) => !isRerun(change) && progress.problems?.[was]),
    inner: carried((was, { inner = [] }) => {
      // A round that was stopped may not have launched the runs that it was asked to.
      const left = steps[was] === succeeded ? [] : (progress.inner?.[was] ?? []);
      const all = [...left, ...inner];
      return all.length > 0 && all;
    }),
    redone: carried((was, { redo }) => {
      const ranges = redo === undefined || redo.isRenumbering ? [] : redo.ranges;
      const added = ranges.map(([first, last]): Redone => [first, last, round]);
      const all = [...(progress.redone?.[was] ?? []), ...added];
      return all.length > 0 && all;
    }),
  };
  return {
    ...Object.fromEntries(
      Object.entries(optional).filter(([, one]) => Object.keys(one).length > 0),
    ),
    ...(renumberings && { renumberings }),
    round: progress.round,
    plannedRound: round,
    startedAt,
    launchedAt,
    steps: changes.map((change) => (isRerun(change) ? pending : steps[change.was ?? -1])).join(""),
    since: changes.map(({ was = -1, cause }) => (cause ? round : (since?.[was] ?? 0))),
    tallies: carried((was, change) => {
      const tally = progress.tallies[was];
      return tally && isRerun(change) ? rewound(tally, change) : tally;
    }),
    sources: [],
    active: [],
  };
}

function rewound(tally: Tally, { redo, later = [] }: StepChange): Tally {
  return {
    total: redo?.total ?? tally.total,
    next: 0,
    succeeded: redo?.kept ?? tally.succeeded,
    failed: 0,
    cancelled: 0,
    ...(later.length > 0 && { later }),
    ...(tally.packs && {
      packs: { active: {}, ended: tally.packs.ended, earlier: tally.packs.ended },
    }),
  };
}

/** What a retry does with each step of its plan, and with the steps that are no longer in it. */
export function retryViews(
  { steps, tallies }: Progress,
  lastPlan: Plan,
  plan: Plan,
  changes: readonly StepChange[],
): readonly StepRetryView[] {
  const views = plan.map((step, number): StepRetryView => {
    const change = changes[number] ?? {};
    const why = whyRun(steps, change);
    const tally = change.cause === undefined ? tallies[change.was ?? -1] : undefined;
    return {
      name: step.name,
      if: step.condition,
      action: why === null ? "keep" : "run",
      why,
      members: tally ? membersView(tally, change) : null,
      resumes: why !== null && !change.cause && hasPinnedPlan(step.spec),
      ...(why === "changed" && reasonsOf(steps, tallies, change)),
    };
  });
  const kept = new Set(changes.map(({ was }) => was));
  const gone = { action: "drop", why: null, members: null, resumes: false } as const;
  const dropped = lastPlan.filter((_, number) => !kept.has(number));
  return [...views, ...dropped.map(({ name, condition }) => ({ name, if: condition, ...gone }))];
}

/** A step that has no success to keep would have run anyway. */
function reasonsOf(steps: string, tallies: Progress["tallies"], { was = -1, reasons }: StepChange) {
  const hasSuccess = isSettled(steps[was]) || Boolean(tallies[was]?.succeeded);
  return reasons && { ...reasons, isPrecaution: hasSuccess && reasons.isPrecaution === true };
}

function membersView({ total, succeeded: kept }: Tally, { redo }: StepChange) {
  return redo ? { total: redo.total, kept: redo.kept, ...redo.notes } : { total, kept };
}

function whyRun(steps: string, { was = -1, cause, redo, why }: StepChange): StepRetryView["why"] {
  if (cause !== undefined && cause !== "stale") return cause;
  if (why !== undefined) return why;
  if (redo !== undefined && cause === undefined) return redo.isLost ? "lost" : "changed";
  return isSettled(steps[was]) ? (cause ?? null) : "unfinished";
}

/** Begins a round. `unplanned` gives its changes if no retry has planned it. */
export function begun(
  progress: Progress,
  round: number,
  unplanned: () => readonly StepChange[],
): Progress {
  const isPlanned = progress.round === round || progress.plannedRound === round;
  const { plannedRound: _planned, ...next } = isPlanned
    ? progress
    : plannedProgress(progress, unplanned(), round);
  return { ...next, round };
}

/** The first round in which a member of the step with this index counts. */
export function firstRoundOf(progress: Progress | undefined, step: number, index: number): number {
  const since = progress?.since?.[step] ?? 0;
  const redone = progress?.redone?.[step];
  return redone?.findLast(([first, last]) => first <= index && index <= last)?.[2] ?? since;
}

/** Whether a member of the step still counts, or a retry has decided to repeat or drop it. */
export function stillCounts(
  progress: Progress | undefined,
  { number, step }: { readonly number: number; readonly step: PlanStep },
  member: { readonly round?: number; readonly index?: number },
): boolean {
  if ((member.round ?? 0) < firstRoundOf(progress, number, member.index ?? 0)) return false;
  return renumbered(step.renumberings, member, keptIndex) !== undefined;
}
