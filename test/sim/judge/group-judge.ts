import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/task/record.ts";
import type { TaskState } from "../../../src/core/task/state.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Machine } from "../host/machine.ts";
import { gangStartFault } from "./gang-rules.ts";
import { createGroupBook, lineOf, specOf, type Stored, wasReopened } from "./group-book.ts";
import {
  countsFault,
  earlyStartFault,
  haltFault,
  isExplained,
  mayBeCutShort,
  newMemberFault,
  parallelFault,
  runsFault,
} from "./group-rules.ts";
import { itemsFault } from "./pack-rules.ts";
import { runsNow } from "./start-rules.ts";
import type { TaskBook, TaskFacts } from "./task-facts.ts";
import type { Votes } from "./votes.ts";

/** Applies the rules for groups and dependencies, and adapts the other rules to them. */
export interface GroupJudge {
  /** Returns what is wrong with a record that has reached a disk. */
  stored(record: TaskRecord): string | undefined;
  /** Returns why a command of this task must not start now. */
  started(machine: Machine, request: RunRequest): string | undefined;
  /** Passes on to a member what was asked of its groups. */
  inherit(facts: TaskFacts): void;
  /** Whether the task's members, groups or dependencies justify a state that no run does. */
  explains(id: TaskId, state: TaskState): boolean;
  wasReopened(id: TaskId): boolean;
  isMember(id: TaskId): boolean;
}

export function createGroupJudge(tasks: TaskBook, votes: Votes): GroupJudge {
  const book = createGroupBook();
  const isForgotten = ({ record }: Stored): boolean => votes.isForgotten(record.id);
  /** Nothing is guaranteed once a group or one of its members has lost a quorum of its disks. */
  const isVoid = (task: Stored): boolean =>
    lineOf(task).some((each) => isForgotten(each) || each.members.some(isForgotten));
  const wasPaused = ({ record }: Stored): boolean =>
    votes.believable(record.id).some((value) => value.phase === "OPEN" && value.paused);
  const isRemovalAsked = (id: TaskId): boolean => tasks.of(id).isRemovalAsked;

  return {
    stored(record) {
      const { task, isNew, isNewer } = book.store(record);
      if (!(isNew || isNewer) || isVoid(task)) return undefined;
      const isAsked = lineOf(task).some((each) => tasks.of(each.record.id).isStopAsked);
      const fault =
        (isNew && task.group ? newMemberFault(task.group, task) : undefined) ??
        (isAsked || mayBeCutShort(task) ? undefined : haltFault(task)) ??
        (specOf(task).workflow?.maxRuns === undefined ? undefined : runsFault(book, task)) ??
        countsFault(task) ??
        itemsFault(tasks, task);
      return fault && `${record.id}: ${fault}`;
    },
    started(machine, request) {
      const task = book.get(request.id);
      if (task === undefined || isVoid(task)) return undefined;
      const running = descendantsOf(lineOf(task).at(-1) ?? task).filter(
        ({ record }) => runsNow(tasks.of(record.id)).length > 0,
      );
      return (
        earlyStartFault(book, task) ??
        parallelFault(task, running) ??
        gangStartFault(task, machine, request)
      );
    },
    inherit(facts) {
      const task = book.get(facts.id);
      if (task?.group === undefined) return;
      facts.isStopAsked ||= mayBeCutShort(task) || isVoid(task);
      for (const { record } of lineOf(task.group)) {
        const asked = tasks.of(record.id);
        facts.isStopAsked ||= asked.isStopAsked;
        facts.isForceAsked ||= asked.isForceAsked;
        facts.isRemovalAsked ||= asked.isRemovalAsked;
      }
    },
    explains(id, state) {
      const task = book.get(id);
      if (task === undefined) return false;
      if (state === "PAUSED") return lineOf(task.group).some(wasPaused);
      // A dependency that was deleted has no outcome any longer.
      const { after = [] } = specOf(task);
      if (state === "SKIPPED" && after.some((each) => isRemovalAsked(each.id))) return true;
      return isExplained(book, task, state);
    },
    wasReopened: (id) => wasReopened(book.get(id)),
    isMember: (id) => book.get(id)?.group !== undefined,
  };
}

function descendantsOf({ members }: Stored): readonly Stored[] {
  return members.flatMap((member) => [member, ...descendantsOf(member)]);
}
