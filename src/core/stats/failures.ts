import { withoutCounts } from "../group/counts.ts";
import { statedReason, type TaskState } from "../task/state.ts";
import type { TaskView } from "../task/task-view.ts";

/** Tasks of one type that failed in the same way. */
export interface FailureGroup {
  readonly type: string;
  readonly state: TaskState;
  readonly reason: string;
  readonly lastFailedAt: string;
  readonly ids: readonly string[];
}

type Failed = Pick<TaskView, "id" | "type" | "state" | "lastUpdatedAt"> & {
  readonly reason: string;
};

/** Why a task failed, in words that are the same for tasks that failed alike. */
export function failureReason(
  task: Pick<TaskView, "state" | "reason" | "exitCode" | "signal" | "group" | "private">,
): string {
  const { state, exitCode, signal, group } = task;
  const reason = statedReason(task);
  // A group's reason ends with its counts, which differ from run to run.
  if (group) return withoutCounts(reason, group) || "members failed";
  if (reason !== null) return reason;
  if (state === "TIMEDOUT") return "timed out";
  if (task.private) return "the reason is private";
  if (signal !== null) return `killed by ${signal}`;
  return exitCode === null ? "outcome unknown" : `exit code ${exitCode}`;
}

/** Returns the largest group first. Each group keeps the order of `tasks`. */
export function groupFailures(tasks: readonly Failed[]): readonly FailureGroup[] {
  const groups = new Map<string, FailureGroup & { lastFailedAt: string; ids: string[] }>();
  for (const { id, type, state, reason, lastUpdatedAt } of tasks) {
    const key = JSON.stringify([type, state, reason]);
    const group = groups.get(key) ?? { type, state, reason, lastFailedAt: lastUpdatedAt, ids: [] };
    groups.set(key, group);
    group.ids.push(id);
    if (lastUpdatedAt > group.lastFailedAt) group.lastFailedAt = lastUpdatedAt;
  }
  return [...groups.values()].toSorted((a, b) => b.ids.length - a.ids.length);
}
