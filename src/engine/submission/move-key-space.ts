import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { AcceptedDraft, RpcResponse, TaskRequest } from "../../core/peer/rpc.ts";
import { compareBallots, quorum } from "../../core/register/value.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { firstThatFit } from "../base/frame-size.ts";
import type { KeyVoters } from "../consensus/key-space.ts";
import type { EngineContext } from "../context.ts";
import type { LiveTask } from "../replica/replica.ts";
import { mergeRecords } from "../replication/merge-records.ts";

/**
 * Brings another node and this one to the same knowledge; false where that did not come to its end.
 */
export type Compare = (peer: NodeId) => Promise<boolean>;

/**
 * Moves the key space as a whole (PROTOCOL section 8). Its voters are sealed: from then on they
 * make no task for a key that has none. What a majority of them knows is brought to a majority of
 * the new voters, who therefore know each key that was ever used, and only then are these decided
 * upon. False where it has to be tried again: a sealed key space makes no new tasks until it has
 * moved.
 */
export async function moveKeySpace(
  context: EngineContext,
  syncWith: Compare,
  task: LiveTask,
  { epoch, voters }: KeyVoters,
  to: readonly NodeId[],
): Promise<boolean> {
  const { options, decisions } = context;
  const self = options.nodeId;
  const sealed = await Promise.all(voters.map((voter) => seal(context, voter, epoch)));
  const answers = sealed.filter((drafts) => drafts !== undefined);
  if (answers.length < quorum(voters.length)) return false;
  const agreed = await gather(voters, sealed, async (voter) => voter === self || syncWith(voter));
  if (agreed < quorum(voters.length)) return false;
  await mergeRecords(context, await unsettled(context, newest(answers.flat())));
  const taught = await gather(to, to, async (voter) => voter === self || syncWith(voter));
  if (taught < quorum(to.length)) return false;
  const result = await decisions.decide(task, { command: { kind: "move", to } });
  return result.kind === "decided";
}

async function seal(
  context: EngineContext,
  voter: NodeId,
  epoch: number,
): Promise<readonly AcceptedDraft[] | undefined> {
  if (voter === context.options.nodeId) return sealKeys(context, epoch);
  const drafts: AcceptedDraft[] = [];
  for (;;) {
    const after = drafts.at(-1)?.record.id ?? "";
    const question = { kind: "seal", epoch, after } as const;
    const answer = await context.members.rpc.call(voter, question, limits.answerMsMax);
    if (answer?.kind !== "sealed") return undefined;
    drafts.push(...answer.drafts);
    if (answer.isCut !== true) return drafts;
  }
}

/** The drafts behind `after`, as many as one frame holds; without it all, as older nodes ask. */
export async function answerSeal(
  context: EngineContext,
  { epoch, after }: Extract<TaskRequest, { kind: "seal" }>,
): Promise<RpcResponse> {
  const accepted = await sealKeys(context, epoch);
  if (after === undefined) return { kind: "sealed", drafts: accepted };
  const left = accepted
    .filter(({ record }) => record.id > after)
    .toSorted((a, b) => (a.record.id < b.record.id ? -1 : 1));
  const drafts = firstThatFit(left);
  return { kind: "sealed", drafts, ...(drafts === left ? {} : { isCut: true }) };
}

/** As a voter: makes no task for a new key at this epoch any more, and tells what it accepted. */
async function sealKeys(
  { session, ports, votes }: EngineContext,
  epoch: number,
): Promise<readonly AcceptedDraft[]> {
  session.keysSealed = Math.max(session.keysSealed, epoch);
  const value = session.keysSealed;
  await ports.store.write([{ kind: "put", table: "meta", key: "keysSealed", value }]);
  const accepted: AcceptedDraft[] = [];
  for (const [id, record] of votes.drafts) {
    const vote = votes.get(id, 0);
    if (record.decided.spec.key === undefined || vote?.accepted === undefined) continue;
    accepted.push({ record, ballot: vote.acceptedBallot });
  }
  return accepted;
}

/** Of each key the draft of the greatest ballot: if any was decided, it is that one. */
function newest(drafts: readonly AcceptedDraft[]): readonly TaskRecord[] {
  const byId = new Map<string, AcceptedDraft>();
  for (const draft of drafts) {
    const before = byId.get(draft.record.id);
    if (before === undefined || compareBallots(draft.ballot, before.ballot) > 0) {
      byId.set(draft.record.id, draft);
    }
  }
  return [...byId.values()].map(({ record }) => record);
}

/** Those whose key has no task yet, as far as a majority of its voters knows. */
async function unsettled(
  { replica, pendingSubmissions }: EngineContext,
  drafts: readonly TaskRecord[],
): Promise<readonly TaskRecord[]> {
  const isKnown = await Promise.all(
    drafts.map(
      async ({ id }) => !pendingSubmissions.has(id) && (await replica.fetch(id)) !== undefined,
    ),
  );
  return drafts.filter((_, index) => isKnown[index] === false);
}

/** How many of those whose answer there is pass the test. */
async function gather(
  nodes: readonly NodeId[],
  answers: readonly unknown[],
  test: (node: NodeId) => Promise<boolean>,
): Promise<number> {
  const there = nodes.filter((_, index) => answers[index] !== undefined);
  return (await Promise.all(there.map(test))).filter(Boolean).length;
}
