import type { TaskRecord } from "../../../src/core/record/record.ts";
import { type SimStep, stepsOf } from "../workflows.ts";
import { orderOf, placeOf, roundOf, specOf, type Stored } from "./group-book.ts";

/** An answer that a user has sent, whether or not it was accepted. */
export interface SentAnswer {
  /** The submission of the run. */
  readonly order: string;
  readonly step: string;
  readonly isApproved: boolean;
}

/** Follows answers to the disks. Each has a unique mark as its `by`. */
export interface ApprovalBook {
  sent(mark: string, answer: SentAnswer): void;
  /** Returns what is wrong with the answers in a record that has reached a disk. */
  stored(record: TaskRecord): string | undefined;
  /** Why the member must not exist: its step has no approval from the member's own round. */
  unapprovedFault(member: Stored): string | undefined;
  /** The part of that rule that also holds for a run without a quorum. */
  neverApprovedFault(member: Stored): string | undefined;
}

export function createApprovalBook(): ApprovalBook {
  const sent = new Map<string, SentAnswer>();
  /** By run, round and step. */
  const marks = new Map<string, string>();
  /** A later round keeps the answers of the steps that it does not repeat. */
  const firstRounds = new Map<string, number>();

  return {
    sent: (mark, answer) => void sent.set(mark, answer),
    stored(record) {
      const { progress, type } = record.decided.spec;
      for (const [number, { answer }] of Object.entries(progress?.approvals ?? {})) {
        if (answer === undefined) continue;
        const { name } = stepsOf(type)[Number(number)];
        const round = roundOf(progress);
        const key = `${record.id} ${round} ${name}`;
        const first = marks.get(key) ?? answer.by;
        marks.set(key, first);
        firstRounds.set(answer.by, Math.min(round, firstRounds.get(answer.by) ?? round));
        if (first !== answer.by) return `${name} has the answers ${first} and ${answer.by} (I42)`;
        const { step, isApproved } = sent.get(answer.by) ?? {};
        if (step !== name || isApproved !== answer.isApproved)
          return `${name} has an answer that nobody gave (I42)`;
      }
      return undefined;
    },
    unapprovedFault(member) {
      if (!stepOf(member)?.needsApproval) return undefined;
      const { step, round } = placeOf(member);
      const mark = marks.get(`${member.group.record.id} ${round} ${step}`);
      const isApproved = sent.get(mark)?.isApproved && firstRounds.get(mark) === round;
      return isApproved ? undefined : `${step} has no approval in round ${round} (I42)`;
    },
    neverApprovedFault(member) {
      // Without a quorum, the group's key may first have created a single task with the same id.
      if (member.group && specOf(member.group).workflow === undefined) return undefined;
      if (!stepOf(member)?.needsApproval) return undefined;
      const { step } = placeOf(member);
      const isApproved = [...sent.values()].some(
        (answer) => answer.isApproved && answer.step === step && answer.order === orderOf(member),
      );
      return isApproved ? undefined : `nobody has approved ${step} (I42)`;
    },
  };
}

/** Undefined unless the task is a member of a workflow run. */
function stepOf(member: Stored): SimStep | undefined {
  if (member.group === undefined || specOf(member.group).array !== undefined) return undefined;
  return stepsOf(specOf(member.group).type).find(({ name }) => name === placeOf(member).step);
}
