import type { TaskRecord } from "../../core/task/record.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";
import type { Votes } from "./votes.ts";

interface TakeOverDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly votes: Votes;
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
  const record = { ...before, chain, decided: { epoch: chain.length - 1, value, spec } };
  const task = replica.live(record.id) ?? replica.begin(record);
  await votes.withMissingVote(record, (more) => replica.commit(task, record, { more }));
}
