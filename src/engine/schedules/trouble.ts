import { formatDuration } from "../../core/duration.ts";
import { type NodeId, shortIdDigits, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { olderCause } from "../../core/older-data/reason-sentences.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { lostRunAdvice, whyHeldUp } from "../../core/schedule/overlap.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { cursorAheadMsMax } from "../../core/schedule/step.ts";
import { ticksOf, timingOf } from "../../core/schedule/ticks.ts";
import {
  hungAfterMs,
  hungRunAdvice,
  overdueAfterMs,
  overdueTrouble,
  quorumAdvice,
  settleMs,
  startGraceMs,
  type Trouble,
} from "../../core/schedule/trouble.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { hasTicks, isAlways } from "../../core/spec/schedule-definition.ts";
import { ownerAwayMs } from "../../core/task/lost-owner.ts";
import { isCaughtUp } from "../base/session.ts";
import { wakeGraceMs } from "../membership/wakeable.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import { claimedMembers, unendedMembers } from "../replica/claimed-members.ts";
import type { Replica } from "../replica/replica.ts";
import type { OutboxDelivery } from "./deliver.ts";
import { isInherited, type RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";
import { type UnrunnableDeps, whyUnrunnable } from "./why-unrunnable.ts";

export interface TroubleDeps extends UnrunnableDeps {
  readonly replica: Replica;
  readonly presenter: TaskPresenter;
  readonly scheduleClock: ScheduleClock;
  readonly runHistory: RunHistory;
  readonly delivery: OutboxDelivery;
}

export interface NamedSchedule {
  readonly id: TaskId;
  readonly name: string;
  readonly value: Schedule;
}

/** The oldest runs say enough, and a backfill can have many. */
const runsCheckedMax = limits.fanOutMax;

/**
 * Why the schedule's ticks do not start, as far as this node can tell. The schedule's view, its
 * gauge and its alarms all come from here, so that they agree.
 */
export function troubleOf(deps: TroubleDeps, schedule: NamedSchedule): Trouble | undefined {
  if (schedule.value.paused) return undefined;
  const runs = deps.runHistory
    .unfinished(schedule.name)
    .toSorted((a, b) => a.createdAt - b.createdAt);
  const late = overdue(deps, schedule);
  return (
    undecidable(deps, schedule) ??
    // A disputed tick comes last, or a fast clock would hide all other trouble.
    (late?.isDisputed ? undefined : late) ??
    runs
      .slice(0, runsCheckedMax)
      .map((run) => waiting(deps, schedule, run))
      .find(Boolean) ??
    (isAlways(schedule.value.definition)
      ? held(deps, schedule)
      : (onLostNode(deps, schedule, runs) ?? (runs[0] && hung(deps, schedule, runs[0])))) ??
    lastTick(deps, schedule) ??
    late
  );
}

/** The first tick that was neither run nor recorded. It may be in the future, or Infinity. */
export function unhandledTick(
  { ports, delivery }: TroubleDeps,
  { name, value }: NamedSchedule,
): number {
  const { paused, definition, cursor, outbox } = value;
  if (paused || !hasTicks(definition)) return Infinity;
  // These ticks are decided, but their runs do not exist yet.
  if (outbox && !delivery.hasArrived(outbox)) return outbox.createdAt;
  const timetable = ports.calendar.timetable(timingOf(name, value));
  return ticksOf(value, timetable)(timetable.instant(cursor)) ?? Infinity;
}

export function votersOfSchedule({ replica }: TroubleDeps, id: TaskId): readonly NodeId[] {
  const record = replica.live(id)?.published;
  return record === undefined ? [] : votersOf(record);
}

/** Looks only at the outcome, and by this node's own clock, so it also finds unforeseen causes. */
function overdue(deps: TroubleDeps, schedule: NamedSchedule): Trouble | undefined {
  const { ports, options, members, scheduleClock } = deps;
  const now = ports.clock.now();
  const tick = unhandledTick(deps, schedule);
  const voters = votersOfSchedule(deps, schedule.id);
  if (now < tick + overdueAfterMs || !hasSettled(deps, voters)) return undefined;
  const dueUntil = scheduleClock.dueUntil(schedule.name);
  return overdueTrouble(tick, {
    node: options.name,
    now,
    dueUntil,
    voters: voters.map(members.nameOf),
  });
}

/** Whether the voters have had the time to handle a late tick, and this node to hear of that. */
function hasSettled(deps: TroubleDeps, voters: readonly NodeId[]): boolean {
  const { ports, options, session, members, scheduleClock } = deps;
  // Without a store it hears of nothing, but it knows what it has not done itself.
  if (session.phase === "storeless") return voters.every((voter) => voter === options.nodeId);
  const since = ports.clock.monotonic() - settleMs;
  const steady = voters.filter(
    (voter) => members.isAlive(voter) && (members.find(voter)?.statusSince ?? since) <= since,
  );
  return (
    isCaughtUp(session) &&
    scheduleClock.runningSince() <= since &&
    steady.length >= quorum(voters.length)
  );
}

function undecidable(deps: TroubleDeps, { id, name, value }: NamedSchedule): Trouble | undefined {
  const { ports, options, replica, members, scheduleClock } = deps;
  const timetable = ports.calendar.timetable(timingOf(name, value));
  const cursor = timetable.instant(value.cursor);
  const record = replica.live(id)?.published;
  const why = record && members.whyUndecided(votersOf(record));
  const isAhead =
    !isAlways(value.definition) && cursor - scheduleClock.dueUntil(name) > cursorAheadMsMax;
  if (why === undefined && !isAhead) return undefined;
  const tick = ticksOf(value, timetable)(cursor) ?? value.queue[0] ?? Infinity;
  if (why !== undefined) {
    const voters = votersOfSchedule(deps, id).map((voter) => members.find(voter));
    const areKnown = voters.every((seen) => seen !== undefined);
    const advice = areKnown && { advice: quorumAdvice(voters, members.sleeps(options.nodeId)) };
    const reason = `this node cannot start its runs, because ${why}`;
    return { cause: "quorum", tick, reason, ...advice };
  }
  const reason = `it has already run up to ${rfc3339(cursor)}, so a clock is or was wrong; correct it, or pause and resume the schedule to continue from now`;
  return { cause: "clock", tick: cursor, reason };
}

/** A run that has not started, or a group that waits between its steps and so holds up a tick. */
function waiting(
  deps: TroubleDeps,
  { name, value: schedule }: NamedSchedule,
  run: TaskRecord,
): Trouble | undefined {
  const { presenter, replica, scheduleClock } = deps;
  const now = scheduleClock.now(name);
  const hasLostTick = schedule.skipped.some(
    ({ kind, cause, to }) => kind === "missed" && cause === "overlap" && to > run.createdAt,
  );
  const graceMs = hasLostTick ? 0 : startGraceMs;
  const isLate = ({ createdAt, decided: { spec, value } }: TaskRecord): boolean =>
    value.phase === "OPEN" &&
    Math.max(createdAt, spec.notBefore ?? 0) + graceMs + wakeGraceMs(deps, spec) <= now;
  if (!isLate(run) || claimedMembers(replica.rows, run).length > 0) return undefined;
  const view = presenter.show(run);
  const tick = run.decided.spec.schedule?.at ?? run.createdAt;
  const isGroup = run.decided.spec.progress !== undefined;
  const hasStarted = isGroup
    ? view.group?.succeeded !== 0 || view.group.failed !== 0
    : run.decided.value.n > 0;
  if (hasStarted && blockedTick(schedule, run) === undefined) return undefined;
  const late = [run, ...unendedMembers(replica.rows, run)].find(
    (task) => !task.decided.spec.progress && isLate(task) && presenter.stateOf(task) === "WAITING",
  );
  if (late === undefined) return undefined;
  const why = (isGroup ? undefined : whyUnrunnable(deps, needsOf(run.decided.spec))) ?? view.reason;
  return { cause: "waiting", tick, reason: `its runs cannot start: ${why ?? "no slot is free"}` };
}

/** The first tick that was skipped or queued since the run was created. */
function blockedTick({ skipped, queue }: Schedule, { createdAt }: TaskRecord): number | undefined {
  const skip = skipped.find(
    ({ to, reason, cause = olderCause({ state: "tick", reason }) }) =>
      to > createdAt && cause === "overlap",
  );
  return skip?.from ?? queue.find((tick) => tick > createdAt);
}

/** A run that holds up a tick, although nobody can tell whether it is still going. */
function onLostNode(
  { runHistory }: TroubleDeps,
  { name, value }: NamedSchedule,
  runs: readonly TaskRecord[],
): Trouble | undefined {
  const lost = runHistory.lost(name).find(({ awayMs }) => awayMs >= ownerAwayMs);
  const run = runs.find(({ id }) => id === lost?.id);
  const tick = run && blockedTick(value, run);
  if (lost === undefined || tick === undefined) return undefined;
  return { cause: "overlap", tick, reason: whyHeldUp(lost), advice: lostRunAdvice(lost) };
}

function hung(
  deps: TroubleDeps,
  { name, value }: NamedSchedule,
  run: TaskRecord,
): Trouble | undefined {
  const tick = blockedTick(value, run);
  if (tick === undefined || value.definition.overlap === "allow") return undefined;
  const successes = deps.runHistory.runs(name).filter(({ bucket }) => bucket === "SUCCESS");
  const durations = successes
    .slice(0, limits.recentRunsShown)
    .map((row) => row.finishedAt - row.createdAt);
  const limitMs = hungAfterMs(durations);
  const graceMs = run.decided.value.phase === "OPEN" ? wakeGraceMs(deps, run.decided.spec) : 0;
  if (deps.scheduleClock.now(name) - run.createdAt < limitMs + graceMs) return undefined;
  const limit = formatDuration(Math.round(limitMs / 1_000) * 1_000);
  const id = run.id.slice(0, shortIdDigits);
  const reason = `its run ${id} has run for more than ${limit}, and keeps later ticks from starting`;
  return { cause: "overlap", tick, reason, advice: hungRunAdvice(id) };
}

/** A single `@always` run on a lost node. It may still be going, so no other one starts. */
function held(deps: TroubleDeps, { name, value }: NamedSchedule): Trouble | undefined {
  if (value.definition.nodes !== undefined) return undefined;
  const run = deps.runHistory.unended(name).find((each) => deps.presenter.stateOf(each) === "HELD");
  if (run === undefined) return undefined;
  const id = run.id.slice(0, shortIdDigits);
  const advice = `if it is not, run \`blanket cancel --force ${id}\``;
  const reason = `its run ${id} is HELD, and may still be going; ${advice}`;
  return { cause: "waiting", tick: run.createdAt, reason };
}

/** What became of the last tick. It says nothing once a later run has started. */
function lastTick(
  { runHistory, scheduleClock }: TroubleDeps,
  { name, value }: NamedSchedule,
): Trouble | undefined {
  const { fault, firedAt = 0 } = value;
  const now = scheduleClock.now(name);
  const last = runHistory
    .runs(name)
    .find((run) => run.bucket !== "open" && !isInherited(run, value, now));
  const tick = last?.details?.schedule?.at ?? firedAt;
  const isRepaired =
    fault?.cause === "refused" && last?.bucket === "SUCCESS" && last.createdAt > firedAt;
  if (fault && !isRepaired)
    return {
      cause: fault.cause,
      tick,
      reason: `its last ${isAlways(value.definition) ? "run" : "tick"} ${fault.reason}`,
    };
  if (last?.bucket !== "EXPIRED") return undefined;
  const reason = `its last tick could not start in time, and is not caught up (catch-up: ${value.definition.catchUp})`;
  return { cause: "missed", tick, reason };
}
