import type { Reason } from "../../core/causes.ts";
import type { NodeId } from "../../core/ids.ts";
import { epochOf } from "../../core/record/chain.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import { givenUpReason } from "../../core/task/lost-owner.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { unendedMembers } from "../replica/claimed-members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Votes } from "./votes.ts";

interface TakeOverDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly votes: Votes;
}

interface OrphanDeps {
  readonly members: Members;
  readonly replica: Pick<Replica, "rows">;
}

/**
 * Starts a new epoch with this node as the only voter, without a decided move. That is safe only if
 * the current voters can never decide anything again.
 */
export async function takeOver(
  { options, replica, votes }: TakeOverDeps,
  before: TaskRecord,
): Promise<void> {
  const { value, spec } = before.decided;
  const chain = [...before.chain, { voters: [options.nodeId], init: value }];
  const record = { ...before, chain, decided: { epoch: epochOf(before) + 1, value, spec } };
  const task = replica.live(record.id) ?? replica.begin(record);
  await votes.withMissingVote(record, (more) => replica.commit(task, record, { more }));
}

/** Whether so many of its voters were permanently removed that they can decide nothing again. */
export function isStranded(members: Members, record: TaskRecord): boolean {
  return areTooFewLeft(members, votersOf(record));
}

/** Whether the task, or one of its members, is stranded. */
export function isOrphaned({ members, replica }: OrphanDeps, record: TaskRecord): boolean {
  const tasks = [record, ...unendedMembers(replica.rows, record)];
  return tasks.some((task) => isStranded(members, task));
}

/** A schedule gives up a run by itself if its voters were removed. */
export function whyGivenUp(deps: OrphanDeps, record: TaskRecord): Reason {
  return record.decided.spec.schedule !== undefined && isOrphaned(deps, record)
    ? { cause: "voters-removed", text: "given up, because its voters were removed" }
    : { cause: "given-up", text: givenUpReason };
}

function areTooFewLeft(members: Members, voters: readonly NodeId[]): boolean {
  return voters.filter((id) => !members.isRetired(id)).length < quorum(voters.length);
}

/** Undefined if the voters have a quorum. */
export function whyNoQuorum(members: Members, voters: readonly NodeId[]): Reason | undefined {
  const text = members.whyUndecided(voters);
  if (text === undefined) return undefined;
  return { cause: areTooFewLeft(members, voters) ? "voters-removed" : "no-quorum", text };
}
