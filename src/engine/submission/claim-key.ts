import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Request } from "../../core/register/messages.ts";
import type { ProposalResult } from "../../core/register/proposal.ts";
import { sleep } from "../../core/sleep.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { runBallot } from "../consensus/ballot.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { KeyVoters } from "../consensus/key-space.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { Votes } from "../consensus/votes.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";

interface ClaimKeyDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly merger: Merger;
}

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

/** Decides which submission creates the task of a key. */
export type ClaimKey = (voters: KeyVoters, draft: TaskRecord) => Promise<KeyClaim>;

/** Returns a round above `seen` and above every round that this node has used since it started. */
type NextRound = (seen: number) => number;

export function createClaimKey(deps: ClaimKeyDeps): ClaimKey {
  let round = 0;
  const nextRound: NextRound = (seen) => (round = Math.max(round, seen) + 1);
  return (voters, draft) => claimKey(deps, nextRound, voters, draft);
}

/**
 * Has the voters of the key space decide which submission makes the task of its key. `draft` is the
 * task as this node would make it; its content names the submission, so that what is decided tells
 * whose it is.
 */
async function claimKey(
  deps: ClaimKeyDeps,
  nextRound: NextRound,
  { voters }: KeyVoters,
  draft: TaskRecord,
): Promise<KeyClaim> {
  const { members, ports } = deps;
  const held = members.whyUndecided(voters);
  if (held !== undefined) return { kind: "held", reason: held };
  if (!(await replicateBlobs(deps, voters, draft.decided.spec.files))) {
    return { kind: "held", reason: "too few voters of its key could take its files" };
  }
  let roundSeen = 0;
  for (let tries = 1; tries <= triesMax; tries += 1) {
    const known = await deps.replica.fetch(draft.id);
    if (known !== undefined && !deps.pendingSubmissions.has(draft.id))
      return settleKnown(deps, known);
    const found: TaskRecord[] = [];
    const result = await ballot(deps, voters, draft, nextRound(roundSeen), found);
    const [told] = found;
    if (told !== undefined) return settleKnown(deps, told);
    if (result.kind === "decided") {
      const winner =
        result.value.specHash === draft.decided.value.specHash
          ? draft
          : await draftOf(deps, voters, draft, result.value.specHash);
      if (winner !== undefined) return settleNew(deps, winner, voters);
    }
    ({ roundSeen } = result);
    const waitMs = pauseMs * tries * (0.5 + ports.random.float());
    await sleep(ports.clock, waitMs);
  }
  return { kind: "held", reason: "the voters of its key did not agree in time" };
}

/** One ballot over an empty register. Voters that know the key's task say so instead. */
function ballot(
  deps: ClaimKeyDeps,
  voters: readonly NodeId[],
  draft: TaskRecord,
  round: number,
  found: TaskRecord[],
): Promise<ProposalResult> {
  const { members, ports, options, session, decisions } = deps;
  const { id, decided } = draft;
  const { specHash } = decided.value;

  let winner: Promise<TaskRecord | undefined> | undefined;
  /**
   * Whoever accepts another submission's value is given that one's draft: one of them must tell.
   */
  const draftWith = (request: Request): Promise<TaskRecord | undefined> => {
    if (request.kind !== "accept" || request.value.specHash === specHash) {
      return Promise.resolve(draft);
    }
    winner ??= draftOf(deps, voters, draft, request.value.specHash);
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
      roundSeen: round - 1,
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
  { members, votes, options }: ClaimKeyDeps,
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
async function settleKnown(deps: ClaimKeyDeps, record: TaskRecord): Promise<KeyClaim> {
  await deps.merger.merge([record]);
  return settled(deps, record);
}

async function settled({ replica }: ClaimKeyDeps, record: TaskRecord): Promise<KeyClaim> {
  return { kind: "settled", record: (await replica.fetch(record.id)) ?? record };
}

/** Decided just now: it counts once it is on disk here and with a majority of its voters. */
async function settleNew(
  deps: ClaimKeyDeps,
  record: TaskRecord,
  voters: readonly NodeId[],
): Promise<KeyClaim> {
  const { members, options } = deps;
  await deps.merger.merge([record], "quorum-read");
  const { others, needed } = otherVoters(options.nodeId, voters);
  const told = await awaitQuorum(others, needed, async (voter) => {
    const question = { kind: "store", records: [record] } as const;
    const answer = await members.rpc.call(voter, question, limits.answerMsMax);
    return answer?.kind === "stored" && answer.ids.length + answer.gone.length > 0;
  });
  if (told.length < needed) return { kind: "held", reason: "its voters do not confirm it yet" };
  // The only voter may be lost with its disk.
  if (others.length === 0) await members.copy(record);
  return settled(deps, record);
}
