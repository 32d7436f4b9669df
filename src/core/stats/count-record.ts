import { isUnfinished } from "../group/advance.ts";
import { limits } from "../limits.ts";
import type { TaskRecord } from "../record/record.ts";
import type { ClosedValue } from "../register/value.ts";
import { isGroup } from "../spec/kinds.ts";
import { finishedAt } from "../task/leaves-at.ts";
import { hasFailed, ownState, type TaskState } from "../task/state.ts";
import { countDuration, countEvent, countQueued, type Entry, type Timeline } from "./timeline.ts";
import type { EndKind } from "./view.ts";

/**
 * Takes back what `before` counted, and counts `record`. The result for a task therefore depends
 * only on its latest record, however often and in whichever order its updates arrived.
 */
export function countChange(
  timelineOf: (type: string) => Timeline,
  record: TaskRecord,
  before: TaskRecord | undefined,
  now: number,
): void {
  // A group's record has only the current number of unlaunched members, so a change is dated now.
  const since = before === undefined ? 0 : now;
  if (before !== undefined) {
    count({ timeline: timelineOf(before.decided.spec.type), now, by: -1 }, before, since);
  }
  count({ timeline: timelineOf(record.decided.spec.type), now, by: 1 }, record, since);
}

function count(entry: Entry, record: TaskRecord, since: number): void {
  const { spec } = record.decided;
  if (!isGroup(spec)) return countTimes(entry, timesOf(record));
  const at = Math.max(since, spec.progress?.startedAt ?? dueAt(record));
  countQueued({ ...entry, by: entry.by * unlaunched(record) }, 1, at);
}

/**
 * All that the statistics need to know about a task that is not a group. Times are Unix
 * milliseconds, and -1 stands for none. Summaries store it: see `summaryFormat` to change it.
 */
export interface TaskTimes {
  readonly createdAt: number;
  readonly dueAt: number;
  /** When it left the queue. Infinity if it is still there. */
  readonly leftAt: number;
  /** The start that ends its wait, if that wait is measured. */
  readonly waitedUntil: number;
  /** The start of its last attempt, if that has a known duration. */
  readonly ranFrom: number;
  readonly endedAt: number;
  readonly end: EndKind | undefined;
}

export function timesOf(record: TaskRecord): TaskTimes {
  const { value, spec } = record.decided;
  const first = record.started[1];
  const starts = first === undefined ? Object.values(record.started) : [first];
  const startedAt = starts[0]?.at;
  // With dependencies, the wait would measure how long other tasks ran.
  const isMeasured = starts.length < limits.attemptsKeptMax && spec.after === undefined;
  const isClosed = value.phase === "CLOSED";
  return {
    createdAt: record.createdAt,
    dueAt: dueAt(record),
    leftAt: startedAt ?? abandonedAt(record),
    waitedUntil: isMeasured ? (startedAt ?? -1) : -1,
    ranFrom: isClosed ? ranFrom(record, value) : -1,
    endedAt: isClosed ? (record.late[value.n]?.at ?? finishedAt(record)) : -1,
    end: isClosed ? endKindOf(ownState(record)) : undefined,
  };
}

export function countTimes(entry: Entry, times: TaskTimes): void {
  const { dueAt: due, leftAt, waitedUntil, ranFrom: from, endedAt, end } = times;
  countEvent(entry, "submitted", times.createdAt);
  if (leftAt > due) countQueued(entry, 1, due);
  if (leftAt > due && leftAt < Infinity) countQueued(entry, -1, leftAt);
  if (waitedUntil >= 0) countDuration(entry, "waited", waitedUntil, waitedUntil - due);
  if (end !== undefined) countEvent(entry, end, endedAt);
  if (from >= 0) countDuration(entry, "ran", endedAt, endedAt - from);
}

/** When a task that never started left the queue. A removal has no time, so it counts as 0. */
function abandonedAt(record: TaskRecord): number {
  if (record.decided.value.phase === "CLOSED") return finishedAt(record);
  return record.removed || record.forced ? 0 : Infinity;
}

function ranFrom(record: TaskRecord, { n, owner }: ClosedValue): number {
  const state = ownState(record);
  // A task that ended between two attempts has no owner, and a lost one has no known end.
  const hasRun = owner !== undefined && state !== "LOST" && state !== "SKIPPED";
  return hasRun ? (record.started[n]?.at ?? -1) : -1;
}

function dueAt({ createdAt, decided }: TaskRecord): number {
  return Math.max(createdAt, decided.spec.notBefore ?? 0);
}

function endKindOf(state: TaskState): EndKind {
  if (state === "SUCCESS") return "succeeded";
  if (hasFailed(state)) return "failed";
  return state === "STOPPED" ? "cancelled" : "skipped";
}

/** The items of a group's arrays that have no task yet. */
export function unlaunched({ decided: { value, spec }, removed }: TaskRecord): number {
  const { array, workflow, progress } = spec;
  // The members of an array of workflow runs are groups.
  if (value.phase === "CLOSED" || removed || (array && workflow)) return 0;
  if (progress === undefined) return array?.total ?? 0;
  let sum = 0;
  for (const [key, { total, succeeded, failed, cancelled, next, packs }] of Object.entries(
    progress.tallies,
  )) {
    const step = Number(key);
    if (!isUnfinished(progress.steps[step])) continue;
    const active = progress.active.filter((member) => member[2] === step).length;
    const left = total - succeeded - failed - cancelled;
    const packed = Object.values(packs?.active ?? {}).reduce((all, size) => all + size, 0);
    sum += packs ? Math.min(total - next, left - packed) : left - active;
  }
  return sum;
}
