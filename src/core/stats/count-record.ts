import { isUnfinished } from "../group/advance.ts";
import { isGroup } from "../group/plan.ts";
import { limits } from "../limits.ts";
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
  const { value, spec } = record.decided;
  const due = dueAt(record);
  const first = record.started[1];
  const starts = first === undefined ? Object.values(record.started) : [first];
  const startedAt = starts[0]?.at;
  const endedAt = value.phase === "CLOSED" ? finishedAt(record) : undefined;
  countEvent(entry, "submitted", record.createdAt);

  // The time of a removal is not recorded.
  const leftAt = startedAt ?? endedAt ?? (record.removed || record.forced ? due : Infinity);
  if (leftAt > due) countQueued(entry, 1, due);
  if (leftAt > due && leftAt < Infinity) countQueued(entry, -1, leftAt);

  // With dependencies, the wait would measure how long other tasks ran.
  const isFirstKept = starts.length < limits.attemptsKeptMax;
  if (startedAt !== undefined && spec.after === undefined && isFirstKept) {
    countDuration(entry, "waited", startedAt, startedAt - due);
  }

  if (value.phase !== "CLOSED" || endedAt === undefined) return;
  const state = ownState(record);
  const outcome = record.late[value.n] ?? value.outcome;
  const at = outcome?.at ?? endedAt;
  countEvent(entry, endKindOf(state), at);
  const last = record.started[value.n];
  // A task that ended between two attempts has no owner, and a lost one has no known end.
  const hasRun = value.owner !== undefined && state !== "LOST" && state !== "SKIPPED";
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
