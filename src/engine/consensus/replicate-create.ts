import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Clock } from "../../ports/clock.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { Members } from "../membership/members.ts";
import type { Commit } from "./commits.ts";
import type { Decisions } from "./decisions.ts";
import type { NewRecord } from "./new-record.ts";
import { otherVoters } from "./other-voters.ts";

export type CreateResult =
  /** The task is committed: a quorum, including this node, has it on disk. */
  | { readonly kind: "counts" }
  /** No quorum has the draft. No commit was sent, and none ever will be. */
  | { readonly kind: "abandoned"; readonly silent: readonly NodeId[] }
  /** A commit was sent but too few voters confirmed it. The task may or may not survive. */
  | { readonly kind: "unsure" };

interface ReplicateCreateDeps {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly members: Pick<Members, "quickestFirst" | "rpc">;
  readonly decisions: Pick<Decisions, "askVoter">;
  readonly commit: Commit;
}

/** How many times the commit is sent before the result is reported as `unsure`. */
const commitTries = 5;

/**
 * Creates a new task's register on a quorum of its voters, then commits it. If the Create carries a
 * claim, a quorum's votes decide the claim and commit the task in one step. `localWrite` is this
 * node's own write, which must be on disk before a commit is sent or a result is returned.
 * @see docs/protocol.md#creating-a-task
 */
export async function replicateCreate(
  deps: ReplicateCreateDeps,
  { record, request }: NewRecord,
  localWrite: Promise<void>,
): Promise<CreateResult> {
  const { others, needed } = otherVoters(deps.self, request.voters);
  const isVote = request.accept !== undefined;
  const requests = new Map<NodeId, Promise<boolean>>();
  const create = async (voter: NodeId): Promise<boolean> => {
    const reply = await deps.decisions.askVoter(voter, request, record, limits.createMsMax);
    return reply?.kind === (isVote ? "accepted" : "ack");
  };
  const createOnce = (voter: NodeId): Promise<boolean> => {
    const created = requests.get(voter) ?? create(voter);
    requests.set(voter, created);
    return created;
  };
  const ranked = contactOrder(deps, record, others);
  const hedging = { clock: deps.clock, roundTripMs: deps.members.rpc.roundTripMs };
  // Contact all voters of a `rerun` task: only a voter that knows the claim can grant a lease.
  const isHedged = record.decided.spec.onLost !== "rerun";
  const holders = await awaitQuorum(ranked, needed, createOnce, isHedged ? hedging : undefined);
  if (holders.length < needed) {
    await localWrite;
    return { kind: "abandoned", silent: others.filter((voter) => !holders.includes(voter)) };
  }
  await localWrite;
  if (isVote || others.length === 0) return { kind: "counts" };
  const holdersFirst = [...holders, ...others.filter((voter) => !holders.includes(voter))];
  const commit = async (voter: NodeId): Promise<boolean> => {
    await createOnce(voter);
    return deps.commit(voter, record.id);
  };
  for (let tries = 0; tries < commitTries; tries += 1) {
    const confirmed = await awaitQuorum(holdersFirst, needed, commit, hedging);
    if (confirmed.length >= needed) return { kind: "counts" };
  }
  return { kind: "unsure" };
}

/** Puts the node that is expected to run the task first, so that the Create notifies it. */
function contactOrder(
  { members }: ReplicateCreateDeps,
  { fast }: TaskRecord,
  voters: readonly NodeId[],
): readonly NodeId[] {
  const ranked = members.quickestFirst(voters);
  const runner = ranked.filter((voter) => voter === fast);
  return [...runner, ...ranked.filter((voter) => voter !== fast)];
}
