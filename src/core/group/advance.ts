// How a group's progress follows from the ends of its members. @see docs/protocol.md#groups

import { mayRunAfterFailure } from "../spec/dependency.ts";
import { type Active, type Progress, stepCodes, type Tally } from "../spec/progress.ts";
import type { StateOf } from "./member-state.ts";
import { failuresAgainstLimit, withPackEnd } from "./pack-tally.ts";
import type { Plan, PlanStep } from "./plan.ts";

const { pending, running, succeeded, failed, excused, cancelled, stranded, unneeded } = stepCodes;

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
    const [, , step, position] = member;
    const tally = tallies[step];
    if ("tries" in state) active.push(member);
    else if (tally === undefined) steps = withCode(steps, step, stepCodes[state.kind]);
    else if (tally.packs) tallies[step] = withPackEnd(tally, position, state);
    else tallies[step] = { ...tally, [state.kind]: tally[state.kind] + 1 };
  }
  return { ...progress, steps, tallies, active };
}

/** Ends the arrays that have nothing left to do, and skips the steps that can no longer run. */
export function concludeSteps(start: Progress, plan: Plan, isCancelled: boolean): Progress {
  const progress = { ...start, tallies: { ...start.tallies } };
  const busy = new Set(progress.active.map(([, , step]) => step));
  for (const [number, step] of plan.entries()) {
    const before = progress.steps[number];
    let code = before;
    if (code === pending) code = isCancelled ? stranded : codeOfPending(progress, number, step);
    const tally = code === running && !busy.has(number) ? progress.tallies[number] : undefined;
    if (tally && isOver(progress, number, step, isCancelled)) {
      progress.tallies[number] = finalTally(tally);
      code = codeOfArray(progress, number, step);
    }
    if (code === failed && step.allowsFailure) code = excused;
    if (code !== before && code) progress.steps = withCode(progress.steps, number, code);
  }
  return progress;
}

function codeOfPending(progress: Progress, number: number, step: PlanStep): string {
  const verdict = verdictOn(step, progress);
  if (verdict !== "run") return verdict;
  if (isTornDown(progress, step)) return isFollowing(step, progress) ? pending : stranded;
  return progress.approvals?.[number]?.answer?.isApproved === false ? cancelled : pending;
}

/** Whether a teardown stops the step. A timeout is a failure, and a cancellation is not. */
export function isTornDown({ teardown }: Progress, { condition }: PlanStep): boolean {
  if (teardown === undefined || condition === "always") return false;
  return !mayRunAfterFailure(condition) || teardown === "cancelled";
}

function isFollowing({ follows }: PlanStep, { steps }: Progress): boolean {
  return follows !== undefined && follows.some((other) => isUnfinished(steps[other]));
}

function isOver(progress: Progress, number: number, step: PlanStep, isCancelled: boolean): boolean {
  return isCancelled || !(hasItemsLeft(progress, number, step) || isFollowing(step, progress));
}

export function hasItemsLeft(progress: Progress, number: number, step: PlanStep): boolean {
  const tally = progress.tallies[number];
  if (tally === undefined || progress.problems?.[number] !== undefined) return false;
  return (
    tally.next < tally.total && !hasTooManyFailures(step, tally) && !isTornDown(progress, step)
  );
}

export function hasTooManyFailures({ maxFailures = Infinity }: PlanStep, tally: Tally): boolean {
  return failuresAgainstLimit(tally) >= maxFailures;
}

/** A retry passes over a lost member whose success was reported after it was counted as failed. */
function finalTally(tally: Tally): Tally {
  const { total, next, skipped = 0 } = tally;
  if (next < total) return tally;
  return { ...tally, succeeded: total - tally.failed - tally.cancelled - skipped };
}

function codeOfArray({ steps, tallies, problems }: Progress, number: number, step: PlanStep) {
  const tally = tallies[number];
  if (tally === undefined || tally.succeeded === tally.total) return succeeded;
  if (tally.failed > 0 || problems?.[number] !== undefined) return failed;
  if (tally.succeeded + (tally.skipped ?? 0) < tally.total) return cancelled;
  return step.follows?.some((other) => isBad(steps[other])) === true ? stranded : succeeded;
}

export function isBad(code: string | undefined): boolean {
  return code === failed || code === cancelled || code === stranded;
}

export function isUnfinished(code: string | undefined): boolean {
  return code === pending || code === running;
}

/**
 * Whether a pending step may run now, or else its next code. A step is skipped only when all that
 * it needs has ended, so its own end implies that of every step above it. It allocates nothing,
 * because each change of a run calls it for every pending step.
 */
export function verdictOn(step: PlanStep, progress: Progress): string {
  const { steps, tallies } = progress;
  let hasFailure = false;
  let hasUnneeded = false;
  for (const need of step.needs) {
    const code = steps[need];
    // The members of an array that it follows are judged one by one.
    if (code !== pending && tallies[need] !== undefined && step.follows?.includes(need)) continue;
    if (isUnfinished(code)) return pending;
    hasFailure ||= isBad(code);
    hasUnneeded ||= code === unneeded && isSkippedWith(step, need);
  }
  const verdict = verdictAfter(step, steps, hasFailure, hasUnneeded);
  return verdict !== "run" && isFollowing(step, progress) ? pending : verdict;
}

/** Whether a skip of `need` passes on. Without the source of its items, a step has no work. */
export function isSkippedWith({ condition, items }: PlanStep, need: number): boolean {
  if (condition !== "no_failure") return condition === "success";
  return items !== undefined && "step" in items && items.step === need;
}

function verdictAfter(
  { condition, sensor }: PlanStep,
  steps: string,
  hasFailure: boolean,
  hasUnneeded: boolean,
): string {
  if (!mayRunAfterFailure(condition) && (hasFailure || hasUnneeded))
    return hasFailure ? stranded : unneeded;
  if (condition === "failure" && !hasFailure) return unneeded;
  const check = sensor === undefined ? succeeded : steps[sensor];
  if (check === succeeded) return "run";
  if (check === unneeded || check === excused) return check;
  return isUnfinished(check) ? pending : stranded;
}

/** Fails a step that cannot be launched. An array first waits for the members that it has. */
export function failStep(progress: Progress, step: number, problem: string): Progress {
  const problems = { ...progress.problems, [step]: problem };
  if (progress.steps[step] === running) return { ...progress, problems };
  return { ...progress, steps: withCode(progress.steps, step, failed), problems };
}

export function withCode(steps: string, step: number, code: string): string {
  return steps.slice(0, step) + code + steps.slice(step + 1);
}

export function hasEnded({ steps }: Progress): boolean {
  return !steps.includes(pending) && !steps.includes(running);
}
