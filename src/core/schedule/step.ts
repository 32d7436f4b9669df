import { limits } from "../limits.ts";
import type { Schedule, SkippedTicks } from "./schedule.ts";
import { firstTicks, lastTicks, type NextTick, ticksOf } from "./ticks.ts";
import type { Timetable } from "./timetable.ts";

export interface StepFacts {
  readonly now: number;
  /** Since when this node has been running and has had a quorum for the schedule. */
  readonly ableSince: number;
  /** Whether an earlier run has not ended. */
  readonly isBusy: boolean;
  /** Why that run cannot even start, if no live node could run it. */
  readonly stuck?: string | undefined;
  readonly timetable: Timetable;
}

/** The schedule's next state, and the ticks whose runs must go into its outbox. */
export interface Step {
  readonly schedule: Schedule;
  readonly fired: readonly number[];
}

/** A tick is missed if it is older than this. Cron also starts a job anywhere in its minute. */
const latenessMsMax = 60_000;
/** A cursor this far ahead came from a wrong clock. Debian's cron draws the same line. */
export const cursorAheadMsMax = 3 * 3_600_000;
/** An interruption up to this long, such as a failover, makes a tick late but not missed. */
const interruptionMsMax = 2_000;

/** Handles the ticks that are due. Returns the same `schedule` if there is nothing to do. */
export function stepSchedule(before: Schedule, facts: StepFacts): Step {
  const schedule = before.paused ? before : withDueTicks(before, facts);
  const { overlap, nodes } = schedule.definition;
  if (schedule.queue.length === 0 || (facts.isBusy && overlap !== "allow")) {
    return { schedule, fired: [] };
  }
  const count = overlap === "allow" && nodes === undefined ? limits.outboxTicksMax : 1;
  const { isReplacing: _done, queue, ...rest } = schedule;
  return { schedule: { ...rest, queue: queue.slice(count) }, fired: queue.slice(0, count) };
}

/** Moves the cursor past every due tick, and queues or skips each. */
function withDueTicks(before: Schedule, facts: StepFacts): Schedule {
  const { now, timetable } = facts;
  const next = ticksOf(before, timetable);
  const cursor = timetable.instant(before.cursor);
  const first = next(cursor);
  if (first === undefined || first > now) return before;
  const interruptedUntil = Math.min(now, facts.ableSince - interruptionMsMax);
  const missedUntil = Math.max(cursor, interruptedUntil, now - latenessMsMax);
  const onTime = firstTicks(next, missedUntil, now, Infinity);
  const missed = { next, after: cursor, until: missedUntil };
  const caughtUp = first > missedUntil ? [] : ticksToCatchUp(before, missed, now, onTime);
  const recorded = withMissed(before, { ...missed, until: (caughtUp[0] ?? missedUntil + 1) - 1 });
  const isAll = before.definition.catchUp === "all";
  const queued = isAll ? { ...recorded, queue: [...recorded.queue, ...caughtUp] } : recorded;
  // A queue that advances at every tick is draining, so even `skip` can join it. After one skip,
  // runs are known to outlast the interval, and joining would keep the queue from ever emptying.
  const hasSkipped = before.skipped.some(({ kind, to }) => kind === "skipped" && to >= cursor);
  const isDraining = queued.queue.length > 0 && (before.firedAt ?? 0) > cursor && !hasSkipped;
  const due = isAll ? onTime : [...caughtUp, ...onTime];
  const after = due.reduce((each, tick) => withTick(each, tick, facts, isDraining), queued);
  const [last = first] = onTime.length > 0 ? onTime.slice(-1) : lastTicks(next, cursor, now, 1);
  const gap = now - first > cursorAheadMsMax && { gap: { from: cursor, to: now } };
  return { ...after, ...gap, cursor: timetable.nominal(last) };
}

/**
 * Undoes what a clock that was far ahead has left behind. No tick of the gap has run, so going back
 * into it repeats none. A clock that shows an earlier time is taken to be wrong itself.
 */
export function withClockCorrected(before: Schedule, now: number, timetable: Timetable): Schedule {
  if (!isClockCorrected(before, now)) return before;
  const { gap: _gap, firedAt: _firedAt, lastSuccessAt = Infinity, ...rest } = before;
  return {
    ...rest,
    ...(lastSuccessAt <= now && { lastSuccessAt }),
    cursor: timetable.nominal(now),
    queue: rest.queue.filter((tick) => tick <= now),
    skipped: rest.skipped.filter(({ to }) => to <= now),
  };
}

export function isClockCorrected({ gap }: Schedule, now: number): boolean {
  return gap !== undefined && gap.from <= now && now < gap.to - cursorAheadMsMax;
}

/**
 * The time after which the catch-up policy no longer lets the run of a tick start. Undefined if it
 * may start at any time.
 */
export function startByOf(
  schedule: Schedule,
  tick: number,
  { now, timetable }: Pick<StepFacts, "now" | "timetable">,
): number | undefined {
  const { catchUp, catchUpWindowMs, overlap, jitterMs } = schedule.definition;
  const windowEnd = tick + (catchUp === "none" ? 0 : catchUpWindowMs || Infinity);
  // Under the other policies, the run stands for the ticks that are skipped behind it.
  const isSuperseded = catchUp === "latest" && overlap === "allow";
  const next = (isSuperseded ? ticksOf(schedule, timetable)(tick) : undefined) ?? Infinity;
  const end = Math.max(Math.min(windowEnd, next), now + latenessMsMax) + jitterMs;
  return Number.isFinite(end) ? end : undefined;
}

/** Records that some of the nodes that should run these ticks got no run. */
export function withAbsence(
  schedule: Schedule,
  ticks: readonly number[],
  reason: string,
): Schedule {
  const [from, to] = [Math.min(...ticks), Math.max(...ticks)];
  const added = { kind: "missed", from, to, count: ticks.length, reason } as const;
  // Each of these ticks starts runs, which would otherwise end the entry.
  const firedAt = schedule.fault?.reason === reason ? 0 : Infinity;
  return { ...schedule, skipped: withSkipped({ ...schedule, firedAt }, added, true).skipped };
}

/** The ticks in (after, until]. */
interface TickRange {
  readonly next: NextTick;
  readonly after: number;
  readonly until: number;
}

function ticksToCatchUp(
  { definition: { catchUp, catchUpWindowMs }, queue }: Schedule,
  { next, after, until }: TickRange,
  now: number,
  onTime: readonly number[],
): readonly number[] {
  const from = catchUpWindowMs === 0 ? after : Math.max(after, now - catchUpWindowMs - 1);
  switch (catchUp) {
    case "none":
      return [];
    case "latest":
      return onTime.length > 0 ? [] : lastTicks(next, from, until, 1);
    case "all": {
      const room = limits.queuedTicksMax - queue.length - onTime.length;
      return room > 0 ? lastTicks(next, from, until, room) : [];
    }
  }
}

function withMissed(schedule: Schedule, range: TickRange): Schedule {
  const reason = `no node could start it on time, and it is not caught up (catch-up: ${schedule.definition.catchUp})`;
  return skipRange(schedule, range, { kind: "missed", reason });
}

/** Records that the ticks of a range will not run. */
export function skipRange(
  schedule: Schedule,
  { next, after, until }: TickRange,
  why: Pick<SkippedTicks, "kind" | "reason">,
): Schedule {
  const ticks = firstTicks(next, after, until, limits.queuedTicksMax + 1);
  const [from] = ticks;
  if (from === undefined) return schedule;
  const [to = from] = lastTicks(next, after, until, 1);
  const isEstimate = ticks.length > limits.queuedTicksMax;
  const count = ticks.length;
  return withSkipped(schedule, { ...why, from, to, count, ...(isEstimate && { isEstimate }) });
}

/** Applies the overlap policy to one tick. */
function withTick(
  schedule: Schedule,
  tick: number,
  { isBusy, stuck }: StepFacts,
  isDraining: boolean,
): Schedule {
  const { definition, queue } = schedule;
  if (definition.overlap === "skip" && isBusy && !isDraining) {
    const cause = "overlap";
    if (stuck === undefined)
      return skipTicks(schedule, [tick], "the previous run had not ended", cause);
    // The policy did not intend this, so it must be reported like an outage.
    const reason = `the previous run cannot start: ${stuck}`;
    const missed = { kind: "missed", from: tick, to: tick, count: 1, reason, cause } as const;
    return withSkipped(schedule, missed, true);
  }
  // A queue without the flag is a backfill or a catch-up, which a new tick must not discard.
  if (definition.overlap === "replace" && (queue.length === 0 || schedule.isReplacing)) {
    const replaced = skipTicks(schedule, queue, "a later tick replaced it");
    return { ...replaced, queue: [tick], isReplacing: true };
  }
  if (queue.length < limits.queuedTicksMax) return { ...schedule, queue: [...queue, tick] };
  return skipTicks(schedule, [tick], `${limits.queuedTicksMax} ticks were already queued`);
}

/** Records that these ticks will not run. */
export function skipTicks(
  schedule: Schedule,
  ticks: readonly number[],
  reason: string,
  cause?: "overlap",
): Schedule {
  if (ticks.length === 0) return schedule;
  const [from, to] = [Math.min(...ticks), Math.max(...ticks)];
  const why = { reason, ...(cause && { cause }) };
  return withSkipped(schedule, { kind: "skipped", from, to, count: ticks.length, ...why });
}

/**
 * For an ongoing cause, extends the newest entry if it has the same reason and no run was started
 * since. Each outage has its own entry.
 */
function withSkipped(
  schedule: Schedule,
  added: SkippedTicks,
  isOngoing = added.kind === "skipped",
): Schedule {
  const { skipped, firedAt = 0 } = schedule;
  const last = skipped.at(-1);
  if (isOngoing && last?.reason === added.reason && firedAt < last.to) {
    const [from, to] = [Math.min(last.from, added.from), Math.max(last.to, added.to)];
    const merged = { ...last, ...added, from, to, count: last.count + added.count };
    return { ...schedule, skipped: [...skipped.slice(0, -1), merged] };
  }
  return { ...schedule, skipped: [...skipped, added].slice(-limits.skippedEntriesMax) };
}
