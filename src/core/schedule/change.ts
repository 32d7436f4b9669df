// The changes that users make to a schedule.

import { withChanger } from "../access/caller.ts";
import type { Rights, Person } from "../access/owner.ts";
import { personOf } from "../access/person.ts";
import type { Scope } from "../access/scope.ts";
import { canonicalBytes } from "../canonical.ts";
import { sameData } from "../compare.ts";
import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
import { scheduleOwner } from "../older-data/schedule-creator.ts";
import { acceptsRevision, type Revisions } from "../register/revision.ts";
import { rfc3339 } from "../rfc3339.ts";
import { notTheirs } from "../rights/privacy.ts";
import { narrowed } from "../rights/rights.ts";
import { hasTicks, isAlways, type ScheduleDefinition } from "../spec/schedule-definition.ts";
import type { Submission } from "../spec/submission.ts";
import { withoutDelays } from "./always.ts";
import type { Schedule, TimeRange } from "./schedule.ts";
import { cursorAheadMsMax, skipRange, skipTicks } from "./step.ts";
import { firstTicks, ticksOf, timingOf } from "./ticks.ts";
import type { Timetable, Timing } from "./timetable.ts";

export interface ChangeFacts {
  readonly name: string;
  readonly now: number;
  readonly by: string;
  timetable(timing: Timing): Timetable;
}

/**
 * A definition, and whether the schedule is paused. If `paused` is absent, that does not change.
 */
export interface ScheduleSettings {
  /** The plain variables are in the task, so that the checks of rights see it as changed. */
  readonly definition: ScheduleDefinition & {
    readonly task: Pick<Submission, "sealedEnvironment" | "secrets">;
  };
  readonly paused?: boolean;
  /** Used only for a new schedule. */
  readonly owner?: string | undefined;
  /** The caller's, which narrow those of the schedule. */
  readonly rights?: Rights | undefined;
  /** The caller's. Absent if they need no token, and may do everything. */
  readonly scope?: Scope | undefined;
  /** Whom the task was checked for. Absent on a node without `accounts`. */
  readonly person?: Person;
  /** Skips the queued ticks even if the schedule was already paused, which ends a backfill. */
  readonly dropsQueue?: true;
}

const pausedReason = "the schedule was paused";
const changedReason = "the schedule was changed before it could start";

/**
 * Creates or changes a schedule. Returns `before` if nothing changes. A new timing, or a resume,
 * applies from now on: it makes no past tick due, and skips those that were due.
 * @throws FIELD_INVALID, SPEC_TOO_LARGE
 */
export function withSettings(
  before: Schedule | undefined,
  settings: ScheduleSettings,
  facts: ChangeFacts,
): Schedule {
  // The caller was checked against a replica, which may not have had the schedule yet.
  if (before && settings.person && settings.person.account !== before.account)
    throw notTheirs(`the schedule ${facts.name}`, scheduleOwner(before), before.account);
  const after = changedSchedule(before, settings, facts);
  if (after === before || !isAlways(after.definition)) return after;
  const { isReplacing: _dropped, queue, instances = [], ...rest } = after;
  const recorded = skipTicks({ ...rest, queue: [] }, queue, changedReason);
  return { ...recorded, instances: withoutDelays(instances, facts.now) };
}

function changedSchedule(
  before: Schedule | undefined,
  settings: ScheduleSettings,
  facts: ChangeFacts,
): Schedule {
  const { definition, paused = before?.paused ?? false } = settings;
  // An explicit pause replaces an automatic one, so that only a user ends it.
  const marks = settings.paused === undefined ? pauseMarksOf(before) : {};
  const isSame = before?.paused === paused && sameData(pauseMarksOf(before), marks);
  const dropsQueue = before !== undefined && isQueueDropped(before, settings);
  if (isSame && !dropsQueue && sameData(before.definition, definition)) return before;
  assertSize(definition);
  const { now, by } = facts;
  const changed = {
    definition,
    paused,
    updatedAt: changeTimeAfter(before, now),
    updatedBy: by,
    ...rightsAfter(before, settings),
  };
  if (before === undefined) return { ...newSchedule(settings, facts), ...changed };
  const {
    isRestored: _restored,
    goneFrom: _gone,
    asTaskUser: _checked,
    ...kept
  } = dropsQueue ? withoutQueue(before) : before;
  const after = {
    ...kept,
    ...changed,
    owner: scheduleOwner(before),
    ...marks,
  };
  return withMovedCursor(before, withChanger(after, before.updatedBy), facts);
}

/** A clock that is further behind the last change shows that the time of that change was wrong. */
const sameMomentMs = 1_000;

/** Two changes in one millisecond get different times, because the time is also the revision. */
function changeTimeAfter(before: Schedule | undefined, now: number): number {
  if (before === undefined || before.updatedAt - now > sameMomentMs) return now;
  return Math.max(now, before.updatedAt + 1);
}

/**
 * Identifies the last edit, pause or resume. The revision of the record would not do, because each
 * tick raises it. Unlike a count, a time also tells a schedule from a deleted one of the same name.
 */
export function scheduleRevision({ updatedAt }: Schedule): number {
  return updatedAt;
}

/** @throws TASK_CHANGED */
export function assertScheduleRevision(
  name: string,
  schedule: Schedule,
  revisions: Revisions,
): void {
  const revision = scheduleRevision(schedule);
  if (acceptsRevision(revisions, revision)) return;
  throw new BlanketError(
    "TASK_CHANGED",
    `the schedule ${name} was changed in the meantime, so this request was not applied; review that change and send it again.`,
    { name, revision },
  );
}

/** What has paused the schedule, if no user has. */
function pauseMarksOf(schedule: Schedule | undefined): Pick<Schedule, "isRestored" | "goneFrom"> {
  const { isRestored, goneFrom } = schedule ?? {};
  return { ...(isRestored && { isRestored }), ...(goneFrom !== undefined && { goneFrom }) };
}

function rightsAfter(
  before: Schedule | undefined,
  settings: ScheduleSettings,
): Pick<Schedule, "rights" | keyof Person> {
  const rights = narrowed(before?.rights, settings.rights);
  return { ...(rights && { rights }), ...personOf(settings.person ?? before ?? {}) };
}

function newSchedule({ definition, owner }: ScheduleSettings, facts: ChangeFacts) {
  const empty = { queue: [], lastRuns: [], skipped: [], createdAt: facts.now };
  return { ...empty, owner: owner ?? facts.by, ...newTiming(definition, facts.now, facts) };
}

function isQueueDropped({ paused, queue }: Schedule, settings: ScheduleSettings): boolean {
  return (
    (settings.paused === true && !paused) || (settings.dropsQueue === true && queue.length > 0)
  );
}

function withMovedCursor(before: Schedule, after: Schedule, facts: ChangeFacts): Schedule {
  const { now } = facts;
  const { definition, paused } = after;
  const timetable = facts.timetable(timingOf(facts.name, before));
  const cursor = timetable.instant(before.cursor);
  // The cursor never goes back by a little, or a node with a slow clock could repeat a tick.
  const from = cursor - now > cursorAheadMsMax ? now : Math.max(cursor, now);
  const isRetimed = !hasSameTiming(before.definition, definition);
  const { endAt = Infinity } = before.definition;
  const isReopened = endAt < now && endAt !== definition.endAt;
  if (!isRetimed && !isReopened && before.paused === paused) return after;
  const due = { next: ticksOf(before, timetable), after: cursor, until: from };
  const reason = paused ? pausedReason : changedReason;
  const recorded = before.paused ? after : skipRange(after, due, { kind: "skipped", reason });
  if (isRetimed) return { ...recorded, ...newTiming(definition, from, facts) };
  return { ...recorded, cursor: timetable.nominal(from) };
}

type TimingFields = Pick<ScheduleDefinition, "when" | "timezone" | "startAt">;

/** The time from which `@every` counts, for a timing that is set at `now`. */
export function anchorOf({ startAt }: TimingFields, now: number): number {
  return startAt ?? now - (now % 1_000);
}

export function hasSameTiming(a: TimingFields, b: TimingFields): boolean {
  return a.when === b.when && a.timezone === b.timezone && a.startAt === b.startAt;
}

function newTiming(
  definition: ScheduleDefinition,
  from: number,
  facts: ChangeFacts,
): Pick<Schedule, "anchor" | "cursor" | "backfilled"> {
  const anchor = anchorOf(definition, from);
  const timetable = facts.timetable(timingOf(facts.name, { definition, anchor }));
  if (hasTicks(definition) && ticksOf({ definition }, timetable)(from) === undefined) {
    throw neverDue(definition, timetable.next(from) === undefined);
  }
  return { anchor, cursor: timetable.nominal(from), backfilled: [] };
}

function neverDue({ when, endAt }: ScheduleDefinition, isOver: boolean): BlanketError {
  const shown = JSON.stringify(when);
  if (isOver || endAt === undefined) {
    const message = `${shown} has no time in the future; give a later time.`;
    return new BlanketError("FIELD_INVALID", message, { field: "when" });
  }
  const message = `${shown} is not due before its end time, ${rfc3339(endAt)}; give a later end time.`;
  return new BlanketError("FIELD_INVALID", message, { field: "endAt" });
}

function withoutQueue(schedule: Schedule): Schedule {
  const { isReplacing: _dropped, ...rest } = schedule;
  // The dropped ticks have not run, so a later backfill must not leave them out.
  const backfilled = rest.backfilled.flatMap((range) => {
    const dropped = rest.queue.filter((tick) => range.from <= tick && tick <= range.to);
    const to = Math.min(range.to + 1, ...dropped) - 1;
    return to < range.from ? [] : [{ ...range, to }];
  });
  return { ...skipTicks(rest, rest.queue, pausedReason), queue: [], backfilled };
}

function assertSize({ task }: ScheduleDefinition): void {
  const bytes = canonicalBytes(task).length;
  const bytesMax = limits.scheduleTaskBytesMax;
  if (bytes <= bytesMax) return;
  throw new BlanketError(
    "SPEC_TOO_LARGE",
    `the schedule's task is ${Math.ceil(bytes / 1_024)} KiB, but the limit is ${bytesMax / 1_024} KiB; upload large content as a file, or put it in a task type.`,
    { bytes, bytesMax },
  );
}

export interface BackfillRequest extends TimeRange {
  /** Also run the ticks that have run before. */
  readonly again: boolean;
}

export interface Backfill {
  readonly schedule: Schedule;
  readonly queued: readonly number[];
  /** How many ticks of the range were left out, because they have run or are about to. */
  readonly alreadyRun: number;
}

/**
 * Queues the past ticks of an inclusive range. `ran` has the ticks of the runs that still exist.
 * @throws FIELD_INVALID, QUEUE_FULL
 */
export function withBackfill(
  before: Schedule,
  { from, to, again }: BackfillRequest,
  { now, timetable, ran }: { now: number; timetable: Timetable; ran: ReadonlySet<number> },
): Backfill {
  if (isAlways(before.definition)) {
    const message = "an @always schedule has no ticks, so there is nothing to backfill.";
    throw new BlanketError("FIELD_INVALID", message, { field: "when" });
  }
  const until = Math.min(to, now);
  const ticks = firstTicks(
    (after) => timetable.next(after),
    from - 1,
    until,
    limits.queuedTicksMax + 1,
  );
  assertBackfillable(ticks, { from, to: until });
  const handled = timetable.instant(before.cursor);
  const due = before.paused ? undefined : ticksOf(before, timetable)(handled);
  const passed = Math.min(until, (due ?? Infinity) - 1);
  const pending = new Set([
    ...before.queue,
    ...(before.outbox?.runs ?? []).map((run) => run.scheduledAt),
  ]);
  const hasRun = (tick: number): boolean =>
    pending.has(tick) ||
    ran.has(tick) ||
    before.backfilled.some((range) => range.from <= tick && tick <= range.to);
  const isNew = (tick: number): boolean => (again ? !before.queue.includes(tick) : !hasRun(tick));
  // A tick that is due is about to be handled as usual.
  const queued = ticks.filter((tick) => tick <= passed && isNew(tick));
  const alreadyRun = ticks.length - queued.length;
  if (queued.length === 0) return { schedule: before, queued, alreadyRun };
  const { isReplacing: _ended, queue, ...rest } = before;
  if (queue.length + queued.length > limits.queuedTicksMax) {
    const message = `${queue.length} ticks are already queued, and the limit is ${limits.queuedTicksMax}; wait until they have run.`;
    throw new BlanketError("QUEUE_FULL", message, { queuedTicksMax: limits.queuedTicksMax });
  }
  const range = { from, to: passed };
  const backfilled = [...before.backfilled, range].slice(-limits.backfilledRangesMax);
  // Otherwise a resume on a node with a slower clock could make a backfilled tick due again.
  const cursor = timetable.nominal(Math.max(handled, ...queued));
  const schedule = { ...rest, cursor, queue: [...queue, ...queued], backfilled };
  return { schedule, queued, alreadyRun };
}

function assertBackfillable(ticks: readonly number[], { from, to }: TimeRange): void {
  const { queuedTicksMax } = limits;
  const last = ticks[queuedTicksMax - 1];
  if (ticks.length > queuedTicksMax && last !== undefined) {
    const message = `the range has more than ${queuedTicksMax} ticks; backfill up to ${rfc3339(last)} first.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "to", queuedTicksMax });
  }
  if (ticks.length > 0) return;
  const problem =
    from > to
      ? "the range must start in the past, and before it ends"
      : `the schedule has no tick from ${rfc3339(from)} to ${rfc3339(to)}`;
  throw new BlanketError("FIELD_INVALID", `${problem}; check from and to.`, { field: "from" });
}
