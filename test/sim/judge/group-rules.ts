import { firstRoundOf } from "../../../src/core/group/rounds.ts";
import { isGroup, isGang } from "../../../src/core/spec/kinds.ts";
import { type Progress, stepCodes } from "../../../src/core/spec/progress.ts";
import { hasFailed, type TaskState } from "../../../src/core/task/state.ts";
import { stepsOf, type SimStep } from "../workflows.ts";
import { gangEndFault, newGangMemberFault, tryOf } from "./gang-rules.ts";
import {
  type GroupBook,
  lineOf,
  membersOf,
  mustKnow,
  placeOf,
  roundOf,
  specOf,
  type Stored,
} from "./group-book.ts";
import { failuresOf } from "./pack-rules.ts";
import { isGivenUp } from "./start-rules.ts";

/** The steps of a group as its submitter meant them, not as the engine planned them. */
function stepsIn(group: Stored): readonly SimStep[] {
  const { array, type } = specOf(group);
  if (array === undefined) return stepsOf(type);
  const { total, maxParallel = Infinity, maxFailures = Infinity } = array;
  return [{ name: "", needs: [], condition: "success", total, maxParallel, maxFailures }];
}

function stepIn(group: Stored, name: string): SimStep {
  const step = stepsIn(group).find((each) => each.name === name);
  if (step === undefined) throw new Error(`${group.record.id} has no step ${name}`);
  return step;
}

function mayHaveSucceeded({ ends }: Stored): boolean {
  return ends.has("SUCCESS");
}

/** It was never shown as lost, so the group can only have counted it as a success. */
function hasOnlySucceeded(member: Stored, group: Stored): boolean {
  return mustKnow(group, member) && member.ends.has("SUCCESS") && member.ends.size === 1;
}

function countIndexes(members: readonly Stored[]): number {
  return new Set(members.map((member) => placeOf(member).index)).size;
}

function isOpen(member: Stored, group: Stored): boolean {
  return mustKnow(group, member) && member.ends.size === 0;
}

function isComplete(group: Stored, step: string, round: number, isDone: typeof hasOnlySucceeded) {
  const members = membersOf(group, step, round).filter((each) => counts(group, each, round));
  return countIndexes(members.filter((each) => isDone(each, group))) >= stepIn(group, step).total;
}

/** False if a retry up to `round` has decided to repeat the member, however it had ended. */
function counts(group: Stored, member: Stored, round: number): boolean {
  const { step, index, round: own } = placeOf(member);
  const number = stepsIn(group).findIndex(({ name }) => name === step);
  return own >= firstRoundOf(group.rounds.get(round), number, index);
}

/** Why a command of this task must not start yet (I22). */
export function earlyStartFault(book: GroupBook, task: Stored): string | undefined {
  for (const each of lineOf(task)) {
    const fault = dependencyFault(book, each) ?? (each.group && needFault(each.group, each));
    if (fault !== undefined) return `${fault} (I22)`;
  }
  return undefined;
}

function dependencyFault(book: GroupBook, task: Stored): string | undefined {
  const after = (specOf(task).after ?? []).map(({ id, on }) => {
    return { id, on, ends: [...(book.get(id)?.ends ?? [])] };
  });
  const unmet = after.find(({ on, ends }) =>
    on === "success" ? !ends.includes("SUCCESS") : ends.length === 0,
  );
  if (unmet !== undefined) return `its dependency ${unmet.id} is ${unmet.ends[0] ?? "unfinished"}`;
  const watched = after.filter(({ on }) => on === "failure");
  const isMet = watched.length === 0 || watched.some(({ id }) => mayHaveFailed(book, id));
  return isMet ? undefined : "none of its dependencies has failed";
}

/** A task that was skipped because a dependency did not succeed passes that on as a failure. */
function mayHaveFailed(book: GroupBook, id: string): boolean {
  const task = book.get(id);
  if (task === undefined) return false;
  const { value } = task.record.decided;
  const isStranded =
    task.ends.has("SKIPPED") && value.phase === "CLOSED" && value.outcome?.kind === "error";
  return isStranded || [...task.ends].some(hasFailed);
}

/**
 * The steps that must have ended first. The arrays that it follows need not, but their needs do.
 */
function stepsAbove(group: Stored, step: string, isFollowing = true): readonly string[] {
  const { needs, follows } = stepIn(group, step);
  const followed = follows === undefined ? [] : [follows];
  const ended = isFollowing ? needs : [...needs, ...followed];
  return [
    ...ended.flatMap((need) => [need, ...stepsAbove(group, need, false)]),
    ...followed.flatMap((other) => stepsAbove(group, other, isFollowing)),
  ];
}

function needFault(group: Stored, member: Stored): string | undefined {
  const { step, index, round } = placeOf(member);
  const { needs, condition, follows } = stepIn(group, step);
  for (const above of stepsAbove(group, step)) {
    const open = membersOf(group, above, round).find((each) => isOpen(each, group));
    if (open !== undefined) return `${above} is above ${step}, and ${open.record.id} has not ended`;
  }
  const isOwn = (other: Stored) => placeOf(other).index === index && mayHaveSucceeded(other);
  if (follows !== undefined && !membersOf(group, follows, round).some(isOwn))
    return `${step} follows ${follows}, whose member ${index} has not succeeded`;
  for (const need of needs) {
    if (condition === "success" && !isComplete(group, need, round, mayHaveSucceeded))
      return `${step} needs ${need}, which has not succeeded`;
  }
  const isUnneeded =
    condition === "failure" &&
    needs.every((need) => isComplete(group, need, round, hasOnlySucceeded));
  return isUnneeded ? `${step} runs only after a failure, and there was none` : undefined;
}

/** Stands for all steps among those that a retry was asked to repeat. */
export const everyStep = "*";

/**
 * Why a member that has just reached its first disk must not exist (I22, I23). `reruns` has the
 * steps that users have asked to repeat.
 */
export function newMemberFault(
  group: Stored,
  member: Stored,
  reruns: ReadonlySet<string>,
): string | undefined {
  const { step, index, round } = placeOf(member);
  if (round > group.record.decided.value.n) return `its group has no round ${round}`;
  if (isGang(specOf(group))) return newGangMemberFault(group, member);
  for (const other of group.members.filter((each) => mustKnow(group, each))) {
    const place = placeOf(other);
    const { id } = other.record;
    if (place.round === round && stepsAbove(group, place.step).includes(step))
      return `${id} is below its step ${step}, and was created first (I22)`;
    if (other === member || place.step !== step || place.index !== index) continue;
    if (place.round === round) return `${id} has the same step, index and round (I23)`;
    if (isRerunAsked(group, step, reruns) && !counts(group, other, round)) continue;
    if (hasOnlySucceeded(other, group) && hadFinalInputs(group, step, place.round))
      return `it repeats ${id}, which succeeded (I23)`;
  }
  return undefined;
}

function isRerunAsked(group: Stored, step: string, reruns: ReadonlySet<string>): boolean {
  return [everyStep, step, ...stepsAbove(group, step, false)].some((name) => reruns.has(name));
}

/** Whether all steps before this one had succeeded by `round`, so that no retry runs them again. */
function hadFinalInputs(group: Stored, step: string, round: number): boolean {
  const { needs, follows } = stepIn(group, step);
  return [...needs, ...(follows === undefined ? [] : [follows])].every(
    (need) =>
      isComplete(group, need, round, hasOnlySucceeded) && hadFinalInputs(group, need, round),
  );
}

/** Why the task must not start beside those that are `running` (I24). */
export function parallelFault(task: Stored, running: readonly Stored[]): string | undefined {
  const counted = (of: Stored): readonly Stored[] =>
    lineOf(of).some(({ ends }) => [...ends].some(isGivenUp)) ? [] : lineOf(of);
  const busy = new Set([task, ...running].flatMap(counted));
  for (const member of counted(task)) {
    const { group } = member;
    if (group === undefined) continue;
    const { step } = placeOf(member);
    const { maxParallel } = stepIn(group, step);
    const count = membersOf(group, step).filter(
      (each) => busy.has(each) && mustKnow(group, each),
    ).length;
    if (count > maxParallel)
      return `${count} members of ${group.record.id} run, but the limit is ${maxParallel} (I24)`;
  }
  return undefined;
}

/** What is wrong with the counts and the outcome of a group that has just ended (I25). */
export function countsFault(group: Stored): string | undefined {
  const { value, spec } = group.record.decided;
  const { progress } = spec;
  if (value.phase !== "CLOSED" || value.why !== "done" || progress === undefined) return undefined;
  if (isGang(spec)) return gangEndFault(group);
  // A group that cannot read its plan fails at once, and its members are cancelled afterwards.
  if (value.outcome?.reason?.startsWith("no node has") === true) return undefined;
  const open = group.members.find((each) => isOpen(each, group));
  if (open !== undefined) return `it ends before its member ${open.record.id} (I25)`;
  const isSuccess = value.outcome?.kind === "success";
  for (const [number, { name, total, condition }] of stepsIn(group).entries()) {
    const fault = stepCountsFault(group, progress, number, name);
    if (fault !== undefined) return `in the step "${name}", ${fault} (I25)`;
    if (isSuccess && condition !== "failure" && countsOf(progress, number).succeeded < total)
      return `it succeeds, but its step "${name}" did not (I25)`;
  }
  return undefined;
}

/** A retry with another variable keeps no member. */
export function outdatedFault(group: Stored): string | undefined {
  const { value, spec } = group.record.decided;
  if (value.outcome?.kind !== "success" || !isGroup(spec) || isGang(spec)) return undefined;
  const changeOf = (task: Stored) => specOf(task).environment["CHANGE"];
  const kept = group.members.find(
    (each) =>
      mustKnow(group, each) && counts(group, each, value.n) && changeOf(each) !== changeOf(group),
  );
  return kept && `it keeps ${kept.record.id}, which ran with other variables (I23)`;
}

function countsOf({ steps, tallies, problems }: Progress, step: number) {
  return (
    tallies[step] ?? {
      succeeded: Number(steps[step] === stepCodes.succeeded),
      failed: Number(steps[step] === stepCodes.failed && problems?.[step] === undefined),
      cancelled: Number(steps[step] === stepCodes.cancelled),
    }
  );
}

function stepCountsFault(group: Stored, progress: Progress, number: number, name: string) {
  // `itemsFault` checks these counts.
  if (specOf(group).array?.pack) return undefined;
  const { succeeded, cancelled, failed } = countsOf(progress, number);
  // A rejected step counts as cancelled, and the rules of approvals keep it from having members.
  const isRejected = progress.approvals?.[number]?.answer?.isApproved === false;
  const members = membersOf(group, name).filter((each) => counts(group, each, roundOf(progress)));
  const latest = members.filter((each) => placeOf(each).round === progress.round);
  return (
    countFault(group, "succeeded", succeeded, members, (end) => end === "SUCCESS") ??
    (isRejected
      ? undefined
      : countFault(group, "cancelled", cancelled, latest, (end) => end === "STOPPED")) ??
    countFault(group, "failed", failed, latest, (end) => end !== "SUCCESS" && end !== "STOPPED")
  );
}

/** A member with a late outcome may have been counted with either of its ends. */
function countFault(
  group: Stored,
  what: string,
  count: number,
  members: readonly Stored[],
  matches: (end: TaskState) => boolean,
): string | undefined {
  const known = members.filter((each) => mustKnow(group, each));
  const min = countIndexes(known.filter(({ ends }) => [...ends].every(matches)));
  const max = countIndexes(members.filter(({ ends }) => [...ends].some(matches)));
  return min <= count && count <= max ? undefined : `it counts ${count} as ${what}, not ${min}`;
}

/** Whether one of the task's groups may stop it without being asked to. */
export function mayBeCutShort(task: Stored): boolean {
  return lineOf(task).some(
    (member) => member.group && (tryOf(member)?.stop !== undefined || member.group.ends.size > 0),
  );
}

/** Whether the member's array has reached its limit of failures. */
function isOverLimit(member: Stored): boolean {
  const { group } = member;
  if (group === undefined || isGang(specOf(group))) return false;
  const { step } = placeOf(member);
  const failures = membersOf(group, step).reduce((sum, each) => sum + failuresOf(each), 0);
  return failures >= stepIn(group, step).maxFailures;
}

/** Whether a cancellation was decided after the task had been claimed or had started. */
function isStoppedAfterStart({ record: { decided } }: Stored): boolean {
  const { value, spec } = decided;
  if (value.phase === "CLAIMED") return value.stop;
  const wasRetrying = value.phase === "CLOSED" && value.why === "cancelled" && value.ended;
  return Boolean(wasRetrying) || spec.cancelledIn !== undefined;
}

/** Call this for a member that nobody has asked to stop. */
export function haltFault(member: Stored): string | undefined {
  return isOverLimit(member) && isStoppedAfterStart(member)
    ? "its array's limit of failures stops it after its start (I32)"
    : undefined;
}

/** More runs of the workflow are under way than it allows (I27). */
export function runsFault(book: GroupBook, run: Stored): string | undefined {
  const { type, workflow } = specOf(run);
  const underWay = book.all().filter(({ record: { decided } }) => {
    const { spec, value } = decided;
    return spec.type === type && value.phase !== "CLOSED" && spec.progress?.round === value.n;
  });
  return underWay.length > (workflow?.maxRuns ?? Infinity)
    ? `${underWay.length} runs of ${type} are under way (I27)`
    : undefined;
}

/**
 * Whether the state is explained by the task's members, group or dependencies, and not by a run.
 */
export function isExplained(book: GroupBook, task: Stored, state: TaskState): boolean {
  const spec = specOf(task);
  if (state === "SKIPPED" && spec.after !== undefined) return maySkip(book, task);
  if (state === "STOPPED") return isOverLimit(task) && !isStoppedAfterStart(task);
  if (!isGroup(spec)) return false;
  if (state === "RUNNING") return spec.progress !== undefined;
  return (state === "SUCCESS" || state === "ERROR") && task.ends.has(state);
}

function maySkip(book: GroupBook, task: Stored): boolean {
  const { after = [] } = specOf(task);
  const endsOf = (id: string): readonly TaskState[] => [...(book.get(id)?.ends ?? [])];
  const watched = after.filter(({ on }) => on === "failure");
  return (
    after.some(({ id, on }) => on === "success" && endsOf(id).some((end) => end !== "SUCCESS")) ||
    (watched.length > 0 && watched.every(({ id }) => !endsOf(id).every(hasFailed)))
  );
}
