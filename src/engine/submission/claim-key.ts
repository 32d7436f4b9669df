import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Request } from "../../core/register/messages.ts";
import type { ProposalResult } from "../../core/register/proposal.ts";
import { sleep } from "../../core/sleep.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { runBallot } from "../consensus/ballot.ts";
import type { KeyVoters } from "../consensus/key-space.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { EngineContext } from "../context.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { mergeRecords } from "../replication/merge-records.ts";

/** What became of a submission under a key. */
export type KeyClaim =
  /**
   * The key's task is on disk here and with a majority of its voters: this one, or an older one.
   */
  | { readonly kind: "settled"; readonly record: TaskRecord }
  /** Nothing can be decided about keys now. */
  | { readonly kind: "held"; readonly reason: string };

/** Ballots before a claim is given up for now: others may try at the same moment. */
const triesMax = 6;
const pauseMs = 40;

/**
 * Has the voters of the key space decide which submission makes the task of its key. `draft` is the
 * task as this node would make it; its content names the submission, so that what is decided tells
 * whose it is.
 */
export async function claimKey(
  context: EngineContext,
  { voters }: KeyVoters,
  draft: TaskRecord,
): Promise<KeyClaim> {
  const { members, ports } = context;
  const held = members.whyUndecided(voters);
  if (held !== undefined) return { kind: "held", reason: held };
  if (!(await replicateBlobs(context, voters, draft.decided.spec.files))) {
    return { kind: "held", reason: "too few voters of its key could take its files" };
  }
  let roundSeen = 0;
  for (let tries = 1; tries <= triesMax; tries += 1) {
    const known = await context.replica.fetch(draft.id);
    if (known !== undefined && !context.pendingSubmissions.has(draft.id))
      return settleKnown(context, known);
    const found: TaskRecord[] = [];
    const result = await ballot(context, voters, draft, roundSeen, found);
    const [told] = found;
    if (told !== undefined) return settleKnown(context, told);
    if (result.kind === "decided") {
      const winner =
        result.value.specHash === draft.decided.value.specHash
          ? draft
          : await draftOf(context, voters, draft, result.value.specHash);
      if (winner !== undefined) return settleNew(context, winner, voters);
    }
    ({ roundSeen } = result);
    const waitMs = pauseMs * tries * (0.5 + ports.random.float());
    await sleep(ports.clock, waitMs);
  }
  return { kind: "held", reason: "the voters of its key did not agree in time" };
}

/** One ballot over an empty register. Voters that know the key's task say so instead. */
function ballot(
  context: EngineContext,
  voters: readonly NodeId[],
  draft: TaskRecord,
  roundSeen: number,
  found: TaskRecord[],
): Promise<ProposalResult> {
  const { members, ports, options, session, decisions } = context;
  const { id, decided } = draft;
  const { specHash } = decided.value;
  session.keyRound = Math.max(session.keyRound, roundSeen) + 1;
  let winner: Promise<TaskRecord | undefined> | undefined;
  /**
   * Whoever accepts another submission's value is given that one's draft: one of them must tell.
   */
  const draftWith = (request: Request): Promise<TaskRecord | undefined> => {
    if (request.kind !== "accept" || request.value.specHash === specHash) {
      return Promise.resolve(draft);
    }
    winner ??= draftOf(context, voters, draft, request.value.specHash);
    return winner;
  };
  return runBallot(
    {
      clock: ports.clock,
      async askVoter(voter, request) {
        const carried = await draftWith(request);
        if (carried === undefined) return undefined;
        if (voter === options.nodeId) {
          return decisions.askVoter(voter, request, carried, limits.answerMsMax);
        }
        const question = { kind: "register", request, draft: carried } as const;
        const answer = await members.rpc.call(voter, question, limits.answerMsMax);
        if (answer?.kind === "records") found.push(...answer.records);
        return answer?.kind === "register" ? answer.reply : undefined;
      },
    },
    {
      id,
      epoch: 0,
      voters,
      self: options.nodeId,
      boot: session.boot,
      command: { kind: "create", specHash },
      roundSeen: session.keyRound - 1,
      fastAllowed: false,
      contents: [{ hash: specHash, spec: decided.spec }],
    },
  );
}

/**
 * The draft of another submission that won, from the voters that accepted it. It was made for those
 * of its time, some of which may be gone for good: it is for the voters of now to decide about.
 */
async function draftOf(
  { members, votes, options }: EngineContext,
  voters: readonly NodeId[],
  { id }: TaskRecord,
  specHash: string,
): Promise<TaskRecord | undefined> {
  const own = votes.drafts.get(id);
  const { others } = otherVoters(options.nodeId, voters);
  const answers = await Promise.all(
    others.map((voter) => members.rpc.call(voter, { kind: "draft", id }, limits.answerMsMax)),
  );
  const drafts = answers.flatMap((answer) => (answer?.kind === "records" ? answer.records : []));
  const won = [own, ...drafts].find((draft) => draft?.decided.value.specHash === specHash);
  return won && { ...won, chain: [{ voters, init: won.decided.value }] };
}

/** The key had made its task before: others have it. */
async function settleKnown(context: EngineContext, record: TaskRecord): Promise<KeyClaim> {
  await mergeRecords(context, [record]);
  return settled(context, record);
}

async function settled({ replica }: EngineContext, record: TaskRecord): Promise<KeyClaim> {
  return { kind: "settled", record: (await replica.fetch(record.id)) ?? record };
}

/** Decided just now: it counts once it is on disk here and with a majority of its voters. */
async function settleNew(
  context: EngineContext,
  record: TaskRecord,
  voters: readonly NodeId[],
): Promise<KeyClaim> {
  const { members, options } = context;
  await mergeRecords(context, [record], "quorum-read");
  const { others, needed } = otherVoters(options.nodeId, voters);
  const told = await awaitQuorum(others, needed, async (voter) => {
    const question = { kind: "store", records: [record] } as const;
    const answer = await members.rpc.call(voter, question, limits.answerMsMax);
    return answer?.kind === "stored" && answer.ids.length + answer.gone.length > 0;
  });
  if (told.length < needed) return { kind: "held", reason: "its voters do not confirm it yet" };
  // The only voter may be lost with its disk.
  if (others.length === 0) await members.copy(record);
  return settled(context, record);
}
