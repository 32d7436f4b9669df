// How a group's progress follows from the ends of its members. @see docs/protocol.md#groups

import type { StateOf } from "./member-state.ts";
import type { Plan, PlanStep } from "./plan.ts";
import { type Active, type Progress, stepCodes, type Tally } from "./progress.ts";

const { pending, running, succeeded, failed, cancelled, stranded, unneeded } = stepCodes;

export function initialProgress(plan: Plan, round: number, now: number): Progress {
  const steps = pending.repeat(plan.length);
  return { round, startedAt: now, launchedAt: 0, steps, tallies: {}, sources: [], active: [] };
}

/**
 * Counts the members that have ended. Each leaves `active` in the same change, so it counts once.
 */
export function countEnds(progress: Progress, stateOf: StateOf): Progress {
  let { steps } = progress;
  const tallies = { ...progress.tallies };
  const active: Active[] = [];
  for (const member of progress.active) {
    const state = stateOf(member);
    const [, , step] = member;
    const tally = tallies[step];
    if ("tries" in state) active.push(member);
    else if (tally === undefined) steps = withCode(steps, step, stepCodes[state.kind]);
    else tallies[step] = { ...tally, [state.kind]: tally[state.kind] + 1 };
  }
  return { ...progress, steps, tallies, active };
}

/** Ends the arrays that have nothing left to do, and skips the steps that can no longer run. */
export function concludeSteps(progress: Progress, plan: Plan, isCancelled: boolean): Progress {
  let { steps } = progress;
  const tallies = { ...progress.tallies };
  const busy = new Set(progress.active.map(([, , step]) => step));
  for (let number = 0; number < plan.length; number += 1) {
    const step = isUnfinished(steps[number]) ? plan[number] : undefined;
    if (step === undefined) continue;
    if (steps[number] === pending) {
      const verdict = isCancelled ? stranded : verdictOn(step, steps);
      if (verdict !== "run" && verdict !== pending) steps = withCode(steps, number, verdict);
    }
    const tally = steps[number] === running && !busy.has(number) ? tallies[number] : undefined;
    if (tally === undefined || (!isCancelled && hasItemsLeft(step, tally))) continue;
    const final = finalTally(tally);
    tallies[number] = final;
    steps = withCode(steps, number, codeOf(final));
  }
  return { ...progress, steps, tallies };
}

export function hasItemsLeft(step: PlanStep, tally: Tally): boolean {
  return tally.next < tally.total && !hasTooManyFailures(step, tally);
}

export function hasTooManyFailures({ maxFailures = Infinity }: PlanStep, tally: Tally): boolean {
  return tally.failed >= maxFailures;
}

/** A retry passes over a lost member whose success was reported after it was counted as failed. */
function finalTally(tally: Tally): Tally {
  if (tally.next < tally.total) return tally;
  return { ...tally, succeeded: tally.total - tally.failed - tally.cancelled };
}

function codeOf(tally: Tally): string {
  if (tally.succeeded === tally.total) return succeeded;
  return tally.failed > 0 ? failed : cancelled;
}

export function isBad(code: string | undefined): boolean {
  return code === failed || code === cancelled || code === stranded;
}

export function isUnfinished(code: string | undefined): boolean {
  return code === pending || code === running;
}

/**
 * Whether a pending step may run now, or else its next code. It allocates nothing, because each
 * change of a run calls it for every pending step.
 */
export function verdictOn(
  { needs, condition, sensor }: PlanStep,
  steps: ArrayLike<string>,
): "run" | typeof pending | typeof stranded | typeof unneeded {
  let hasFailure = false;
  let hasUnfinished = false;
  let hasUnneeded = false;
  for (const need of needs) {
    const code = steps[need];
    if (isUnfinished(code)) hasUnfinished = true;
    else if (isBad(code)) hasFailure = true;
    else if (code === unneeded) hasUnneeded = true;
  }
  if (condition === "success" && hasFailure) return stranded;
  if (hasUnfinished) return pending;
  if (condition === "success" && hasUnneeded) return unneeded;
  if (condition === "failure" && !hasFailure) return unneeded;
  if (sensor === undefined || steps[sensor] === succeeded) return "run";
  return isUnfinished(steps[sensor]) ? pending : stranded;
}

/**
 * Prepares the next round of a group that is retried. Steps that did not succeed run again, and so
 * does everything after them. An array keeps its successful members if its inputs stay the same.
 */
export function nextRound(progress: Progress, plan: Plan, round: number): Progress {
  const { problems: _problems, ...rest } = progress;
  const steps = progress.steps.split("");
  const since = plan.map((_, number) => progress.since?.[number] ?? 0);
  const tallies = { ...progress.tallies };
  for (const [number, { needs }] of plan.entries()) {
    const isStale = needs.some((need) => steps[need] === pending);
    if (!isStale && (steps[number] === succeeded || steps[number] === unneeded)) continue;
    steps[number] = pending;
    const tally = tallies[number];
    if (isStale || tally === undefined) {
      delete tallies[number];
      since[number] = round;
    } else tallies[number] = { ...tally, next: 0, failed: 0, cancelled: 0 };
  }
  return { ...rest, round, steps: steps.join(""), since, tallies };
}

/** Fails a step that cannot be launched. */
export function failStep(progress: Progress, step: number, problem: string): Progress {
  const problems = { ...progress.problems, [step]: problem };
  return { ...progress, steps: withCode(progress.steps, step, failed), problems };
}

export function withCode(steps: string, step: number, code: string): string {
  return steps.slice(0, step) + code + steps.slice(step + 1);
}

export function hasEnded({ steps }: Progress): boolean {
  return !steps.includes(pending) && !steps.includes(running);
}
