import type { TaskId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { TaskState } from "../../../src/core/task/state.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Machine } from "../host/machine.ts";
import { createApprovalBook, type SentAnswer } from "./approval-rules.ts";
import { gangStartFault } from "./gang-rules.ts";
import {
  createGroupBook,
  lineOf,
  orderOf,
  specOf,
  type Stored,
  wasReopened,
} from "./group-book.ts";
import {
  countsFault,
  earlyStartFault,
  haltFault,
  isExplained,
  mayBeCutShort,
  newMemberFault,
  outdatedFault,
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
  /** A user sends an answer with this mark as its `by`. */
  answerSent(mark: string, answer: SentAnswer): void;
  /** A user asks a retry of this submission to repeat a step, or `everyStep`. */
  rerunAsked(order: string, step: string): void;
  /** Whether some disk has had the group with this mark of an answer or a change. */
  hasMark(id: string, mark: string): boolean;
}

export function createGroupJudge(tasks: TaskBook, votes: Votes): GroupJudge {
  const book = createGroupBook();
  const approvals = createApprovalBook();
  const reruns = new Map<string, ReadonlySet<string>>();
  const rerunsOf = (order: string): ReadonlySet<string> => reruns.get(order) ?? new Set();
  const isForgotten = ({ record }: Stored): boolean => votes.isForgotten(record.id);
  /** Nothing is guaranteed once a group or one of its members has lost a quorum of its disks. */
  const isVoid = (task: Stored): boolean =>
    lineOf(task).some((each) => isForgotten(each) || each.members.some(isForgotten));
  const wasPaused = ({ record }: Stored): boolean =>
    votes.believable(record.id).some((value) => value.phase === "OPEN" && value.paused);
  const isRemovalAsked = (id: TaskId): boolean => tasks.of(id).isRemovalAsked;
  const launchFault = (group: Stored, member: Stored): string | undefined =>
    newMemberFault(group, member, rerunsOf(orderOf(group))) ?? approvals.unapprovedFault(member);

  function changeFault(task: Stored, isNew: boolean): string | undefined {
    const isAsked = lineOf(task).some((each) => tasks.of(each.record.id).isStopAsked);
    return (
      (isNew && task.group ? launchFault(task.group, task) : undefined) ??
      (isAsked || mayBeCutShort(task) ? undefined : haltFault(task)) ??
      (specOf(task).workflow?.maxRuns === undefined ? undefined : runsFault(book, task)) ??
      countsFault(task) ??
      outdatedFault(task) ??
      itemsFault(tasks, task)
    );
  }

  return {
    answerSent: approvals.sent,
    rerunAsked: (order, step) => void reruns.set(order, new Set([...rerunsOf(order), step])),
    hasMark: (id, mark) => book.get(id)?.marks.has(mark) === true,
    stored(record) {
      const { task, isNew, isNewer } = book.store(record);
      const { earlier = [] } = specOf(task).progress ?? {};
      task.isForcedCopy = earlier.some((id) => tasks.of(id).isForceAsked);
      const answerFault = approvals.stored(record);
      const fault =
        (isForgotten(task) ? undefined : answerFault) ??
        ((isNew || isNewer) && !isVoid(task) ? changeFault(task, isNew) : undefined);
      return fault && `${record.id}: ${fault}`;
    },
    started(machine, request) {
      const task = book.get(request.id);
      if (task === undefined) return undefined;
      if (isVoid(task)) return approvals.neverApprovedFault(task);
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
