import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { cleanupTypes } from "../types.ts";
import type { TaskBook } from "./task-facts.ts";
import type { Votes } from "./votes.ts";

/** Checks I30: a failed attempt has one cleanup, which ends before the next attempt starts. */
export interface CleanupJudge {
  /** Returns what is wrong with a record that has reached a disk. */
  stored(record: TaskRecord): string | undefined;
  /** Returns why a command of this task must not start now. */
  started(id: TaskId): string | undefined;
  isCleanup(id: TaskId): boolean;
}

export function createCleanupJudge(tasks: TaskBook, votes: Votes): CleanupJudge {
  /** The cleanup of each attempt, by `task/attempt`. */
  const byAttempt = new Map<string, TaskId>();
  const cleanups = new Set<TaskId>();
  const withRule = new Set<TaskId>();

  function mayBeOver(id: TaskId): boolean {
    const { isForceAsked, isRemovalAsked } = tasks.of(id);
    return votes.isClosed(id) || votes.isForgotten(id) || isForceAsked || isRemovalAsked;
  }

  return {
    isCleanup: (id) => cleanups.has(id),
    stored({ id, retryOf, decided: { spec } }) {
      if (spec.cleanup !== undefined) withRule.add(id);
      if (spec.cleanupOf === undefined) return undefined;
      cleanups.add(id);
      if (retryOf !== undefined || votes.isForgotten(spec.cleanupOf.id)) return undefined;
      const key = `${spec.cleanupOf.id}/${spec.cleanupOf.attempt}`;
      const first = byAttempt.get(key) ?? id;
      byAttempt.set(key, first);
      return first === id ? undefined : `${key} has the cleanups ${first} and ${id} (I30)`;
    },
    started(id) {
      const last = tasks.of(id).runs.at(-1);
      if (last === undefined) return undefined;
      if (cleanups.has(id)) return "a cleanup starts for the second time (I30)";
      if (!withRule.has(id)) return undefined;
      const cleanup = byAttempt.get(`${id}/${last.attempt}`);
      if (cleanup === undefined) return `attempt ${last.attempt} has no cleanup (I30)`;
      return mayBeOver(cleanup) ? undefined : `the cleanup ${cleanup} has not ended (I30)`;
    },
  };
}

/** Whether a task has failed for good, and its last attempt was not cleaned up. */
export function lacksCleanup(task: TaskView): boolean {
  const { type, state, attempt, exitCode, cleanups, cleanupOf } = task;
  if (cleanupOf !== null || !cleanupTypes.some((name) => name === type)) return false;
  return state === "ERROR" && exitCode !== null && cleanups.at(-1)?.attempt !== attempt;
}
