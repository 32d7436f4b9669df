import { isUnfinished } from "../group/advance.ts";
import { isGroup } from "../group/plan.ts";
import { limits } from "../limits.ts";
import type { ClosedValue } from "../register/value.ts";
import { finishedAt } from "../task/leaves-at.ts";
import type { TaskRecord } from "../task/record.ts";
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
  if (!isGroup(spec)) return countTask(entry, record);
  const at = Math.max(since, spec.progress?.startedAt ?? dueAt(record));
  countQueued({ ...entry, by: entry.by * unlaunched(record) }, 1, at);
}

function countTask(entry: Entry, record: TaskRecord): void {
  const { value } = record.decided;
  countEvent(entry, "submitted", record.createdAt);
  countWait(entry, record);
  if (value.phase === "CLOSED") countEnd(entry, record, value);
}

function countWait(entry: Entry, record: TaskRecord): void {
  const due = dueAt(record);
  const first = record.started[1];
  const starts = first === undefined ? Object.values(record.started) : [first];
  const startedAt = starts[0]?.at;
  const leftAt = startedAt ?? abandonedAt(record);
  if (leftAt > due) countQueued(entry, 1, due);
  if (leftAt > due && leftAt < Infinity) countQueued(entry, -1, leftAt);

  const isFirstKept = starts.length < limits.attemptsKeptMax;
  // With dependencies, the wait would measure how long other tasks ran.
  if (startedAt !== undefined && isFirstKept && record.decided.spec.after === undefined) {
    countDuration(entry, "waited", startedAt, startedAt - due);
  }
}

/** When a task that never started left the queue. A removal has no time, so it counts as 0. */
function abandonedAt(record: TaskRecord): number {
  if (record.decided.value.phase === "CLOSED") return finishedAt(record);
  return record.removed || record.forced ? 0 : Infinity;
}

function countEnd(entry: Entry, record: TaskRecord, { n, owner }: ClosedValue): void {
  const state = ownState(record);
  const at = record.late[n]?.at ?? finishedAt(record);
  countEvent(entry, endKindOf(state), at);
  const last = record.started[n];
  // A task that ended between two attempts has no owner, and a lost one has no known end.
  const hasRun = owner !== undefined && state !== "LOST" && state !== "SKIPPED";
  if (last !== undefined && hasRun) countDuration(entry, "ran", at, at - last.at);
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
function unlaunched({ decided: { value, spec }, removed }: TaskRecord): number {
  const { array, workflow, progress } = spec;
  // The members of an array of workflow runs are groups.
  if (value.phase === "CLOSED" || removed || (array && workflow)) return 0;
  if (progress === undefined) return array?.total ?? 0;
  let sum = 0;
  for (const [key, { total, succeeded, failed, cancelled }] of Object.entries(progress.tallies)) {
    const step = Number(key);
    if (!isUnfinished(progress.steps[step])) continue;
    const active = progress.active.filter((member) => member[2] === step).length;
    sum += total - succeeded - failed - cancelled - active;
  }
  return sum;
}
