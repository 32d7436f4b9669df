import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { PreparedBallot } from "../../core/register/proposal.ts";
import { hasPromised } from "../../core/register/proposer.ts";
import type { Clock } from "../../ports/clock.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import { createCommit, type Commit } from "./commits.ts";
import type { Decisions } from "./decisions.ts";
import type { NewRecord } from "./new-record.ts";
import { contactOrder, otherVoters } from "./other-voters.ts";

export type CreateResult =
  /** The task is committed: a quorum, including this node, has it on disk. */
  | { readonly kind: "counts"; readonly prepared?: PreparedBallot }
  /** No quorum has the draft. No commit was sent, and none ever will be. */
  | { readonly kind: "abandoned"; readonly silent: readonly NodeId[] }
  /** A commit was sent but too few voters confirmed it. The task may or may not survive. */
  | { readonly kind: "unsure" };

/**
 * Creates a new task's register on a quorum of its voters, then commits it. If the Create carries a
 * claim, a quorum's votes decide the claim and commit the task in one step. `localWrite` is this
 * node's own write. No commit is sent before it is on disk, and the result holds only if it is.
 * @see docs/protocol.md#creating-a-task
 */
export type ReplicateCreate = (
  created: NewRecord,
  localWrite: Promise<void>,
) => Promise<CreateResult>;

interface ReplicateCreateDeps {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly members: Pick<Members, "quickestFirst" | "rpc">;
  readonly decisions: Pick<Decisions, "askVoter">;
}

interface State extends ReplicateCreateDeps {
  readonly commit: Commit;
}

interface Entry {
  readonly record: TaskRecord;
  readonly localWrite: Promise<void>;
}

/**
 * The tasks that share one Create. A draft only shows that a voter can store a task now, so those
 * that arrive while it is in flight need none of their own. They travel with the commit.
 */
interface Batch {
  readonly entries: Entry[];
  readonly result: Promise<CreateResult>;
}

/** How many times the commit is sent before the result is reported as `unsure`. */
const commitTries = 5;
/** About this many typical records fill a frame. */
const batchTasksMax = 40;

export function createReplicateCreate(deps: ReplicateCreateDeps): ReplicateCreate {
  const state: State = { ...deps, commit: createCommit(deps.members.rpc) };
  const open = new Map<string, Batch>();
  return (created, localWrite) => {
    const { record, request } = created;
    if (request.voters.length === 1) return Promise.resolve({ kind: "counts" });
    const entry = { record, localWrite };
    if (request.accept !== undefined) return replicate(state, created, () => [entry]);
    const key = batchKey(created);
    const batch = open.get(key);
    if (batch !== undefined && batch.entries.length < batchTasksMax) {
      batch.entries.push(entry);
      return batch.result;
    }
    const entries = [entry];
    const result = replicate(state, created, () => {
      if (open.get(key)?.entries === entries) open.delete(key);
      return entries;
    });
    open.set(key, { entries, result });
    return result;
  };
}

/** A voter refuses the draft of a task that requires a feature that it lacks. */
function batchKey({ request: { voters, content } }: NewRecord): string {
  const { onLost, requires = [] } = content.spec;
  return `${voters.toSorted().join()} ${onLost} ${requires.join()}`;
}

/** `closeBatch` returns the tasks that share this Create, starting with its own. */
async function replicate(
  state: State,
  { record, request }: NewRecord,
  closeBatch: () => readonly Entry[],
): Promise<CreateResult> {
  const { others, needed } = otherVoters(state.self, request.voters);
  const { accept, next } = request;
  const isVote = accept !== undefined;
  const requests = new Map<NodeId, Promise<boolean>>();
  const promisers = new Set<NodeId>();
  const create = async (voter: NodeId): Promise<boolean> => {
    const reply = await state.decisions.askVoter(voter, request, record, limits.createMsMax);
    if (next !== undefined && hasPromised(reply, next)) promisers.add(voter);
    return reply?.kind === (isVote ? "accepted" : "ack");
  };
  const createOnce = (voter: NodeId): Promise<boolean> => {
    const created = requests.get(voter) ?? create(voter);
    requests.set(voter, created);
    return created;
  };
  const ranked = contactOrder(state.members, record.fast, others);
  const hedging = { clock: state.clock, roundTripMs: state.members.rpc.roundTripMs };
  // Contact all voters of a `rerun` task: only a voter that knows the claim can grant a lease.
  const firstHedging = record.decided.spec.onLost === "rerun" ? undefined : hedging;
  const holders = await awaitQuorum(ranked, needed, createOnce, firstHedging);
  const records = await writtenAmong(closeBatch());
  if (holders.length < needed) {
    return { kind: "abandoned", silent: others.filter((voter) => !holders.includes(voter)) };
  }
  if (isVote && next !== undefined && promisers.size >= needed) {
    return { kind: "counts", prepared: { ballot: next, value: accept } };
  }
  if (isVote) return { kind: "counts" };
  const holdersFirst = [...holders, ...others.filter((voter) => !holders.includes(voter))];
  const isAlone = records.length === 1 && records[0] === record;
  const commit = async (voter: NodeId): Promise<boolean> => {
    if (!isAlone) return storesAll(state, voter, records);
    await createOnce(voter);
    return state.commit(voter, record.id);
  };
  for (let tries = 0; tries < commitTries; tries += 1) {
    const confirmed = await awaitQuorum(
      holdersFirst,
      needed,
      commit,
      isAlone ? hedging : firstHedging,
    );
    if (confirmed.length >= needed) return { kind: "counts" };
  }
  return { kind: "unsure" };
}

async function writtenAmong(entries: readonly Entry[]): Promise<readonly TaskRecord[]> {
  const writes = await Promise.allSettled(entries.map(({ localWrite }) => localWrite));
  return entries.filter((_, at) => writes[at]?.status === "fulfilled").map(({ record }) => record);
}

/** A voter that stores a record also creates its register. */
async function storesAll(
  { members }: State,
  voter: NodeId,
  records: readonly TaskRecord[],
): Promise<boolean> {
  const { ids } = await storeRecords(members.rpc, voter, records);
  return ids.length === records.length;
}
