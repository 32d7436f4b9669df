import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { type TaskRecord, startingFiles } from "../../core/record/record.ts";
import type { Request } from "../../core/register/messages.ts";
import type { ProposalResult } from "../../core/register/proposal.ts";
import { sleep } from "../../core/sleep.ts";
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

export type KeyClaim =
  /** The key's task, new or existing, is stored here and on a quorum of its voters. */
  | { readonly kind: "settled"; readonly record: TaskRecord }
  /** The key cannot be decided now. */
  | {
      readonly kind: "held";
      readonly reason: string;
      /** Its voters are reachable, but did not vote. */
      readonly mayBeMoving?: true;
      /** A quorum has accepted the task's draft, and would create the task from that. */
      readonly isAccepted?: true;
    };

/** Ballots to try before reporting `held`. Other nodes may be competing for the same key. */
const triesMax = 6;
const backoffMs = 40;

/**
 * Asks the key-space voters to decide which submission creates the key's task. `draft` is the task
 * that this node would create. Its spec contains a nonce, so the decided hash identifies the
 * winner.
 */
export type ClaimKey = (voters: KeyVoters, draft: TaskRecord) => Promise<KeyClaim>;

/** Returns a round above `seen` and above every round that this node has used since it started. */
type NextRound = (seen: number) => number;

export function createClaimKey(deps: ClaimKeyDeps): ClaimKey {
  let round = 0;
  const nextRound: NextRound = (seen) => (round = Math.max(round, seen) + 1);
  return (voters, draft) => claimKey(deps, nextRound, voters, draft);
}

async function claimKey(
  deps: ClaimKeyDeps,
  nextRound: NextRound,
  { voters, takeover }: KeyVoters,
  draft: TaskRecord,
): Promise<KeyClaim> {
  const { members, ports } = deps;
  const held = members.whyUndecided(voters);
  if (held !== undefined) return { kind: "held", reason: held };
  if (!(await replicateBlobs(deps, voters, startingFiles(draft)))) {
    return { kind: "held", reason: "its files could not be copied to a quorum of voters" };
  }
  let roundSeen = 0;
  for (let tries = 1; tries <= triesMax; tries += 1) {
    const known = await deps.replica.fetch(draft.id);
    if (known !== undefined && !deps.pendingSubmissions.has(draft.id))
      return settleKnown(deps, known, draft, voters);
    const found: TaskRecord[] = [];
    const result = await ballot(deps, voters, draft, nextRound(roundSeen), found);
    const [existing] = found;
    if (existing !== undefined) return settleKnown(deps, existing, draft, voters);
    if (result.kind === "decided") {
      const winner =
        result.value.specHash === draft.decided.value.specHash
          ? draft
          : await fetchDraft(deps, voters, draft, result.value.specHash);
      if (winner !== undefined) {
        const record = takeover === 0 ? winner : { ...winner, takeover };
        const claim = await settleNew(deps, record, voters);
        return claim.kind === "held" ? { ...claim, isAccepted: true } : claim;
      }
    }
    ({ roundSeen } = result);
    const waitMs = backoffMs * tries * (0.5 + ports.random.float());
    await sleep(ports.clock, waitMs);
  }
  return { kind: "held", reason: "the key's voters did not agree in time", mayBeMoving: true };
}

/**
 * Runs one ballot on the key's empty register. A voter that already has the key's task returns it
 * instead of voting, and the task is added to `found`.
 */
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
  const isPaused = decided.value.phase === "OPEN" && decided.value.paused;

  let winner: Promise<TaskRecord | undefined> | undefined;
  /**
   * The draft to send with a request. A voter that accepts another submission's value needs that
   * submission's draft, so it must first be fetched from a voter that has it.
   */
  const draftWith = (request: Request): Promise<TaskRecord | undefined> => {
    if (request.kind !== "accept" || request.value.specHash === specHash) {
      return Promise.resolve(draft);
    }
    winner ??= fetchDraft(deps, voters, draft, request.value.specHash);
    return winner;
  };
  return runBallot(
    {
      clock: ports.clock,
      roundTripMs: members.rpc.roundTripMs,
      async askVoter(voter, request) {
        const attached = await draftWith(request);
        if (attached === undefined) return undefined;
        if (voter === options.nodeId) {
          return decisions.askVoter(voter, request, attached, limits.answerMsMax);
        }
        const message = { kind: "register", request, draft: attached } as const;
        const response = await members.rpc.call(voter, message, limits.answerMsMax);
        if (response?.kind === "records") found.push(...response.records);
        return response?.kind === "register" ? response.reply : undefined;
      },
    },
    {
      id,
      epoch: 0,
      voters,
      self: options.nodeId,
      boot: session.boot,
      command: { kind: "create", specHash, isPaused },
      roundSeen: round - 1,
      fastAllowed: false,
      contents: [{ hash: specHash, spec: decided.spec }],
    },
  );
}

/**
 * Fetches another submission's winning draft from the voters that accepted it. The draft names the
 * voters at the time it was made, and some of those may have been removed since, so they are
 * replaced with the current voters.
 */
async function fetchDraft(
  { members, votes, options }: ClaimKeyDeps,
  voters: readonly NodeId[],
  { id }: TaskRecord,
  specHash: string,
): Promise<TaskRecord | undefined> {
  const own = votes.drafts.get(id);
  const { others } = otherVoters(options.nodeId, voters);
  const responses = await Promise.all(
    others.map((voter) => members.rpc.call(voter, { kind: "draft", id }, limits.answerMsMax)),
  );
  const drafts = responses.flatMap((response) =>
    response?.kind === "records" ? response.records : [],
  );
  const won = [own, ...drafts].find((draft) => draft?.decided.value.specHash === specHash);
  return won && { ...won, chain: [{ voters, init: won.decided.value }] };
}

/**
 * Stores a task that the key has already created. If that is `draft`, a move of the key space may
 * have just adopted it on a single node, so it still needs a quorum.
 */
async function settleKnown(
  deps: ClaimKeyDeps,
  record: TaskRecord,
  draft: TaskRecord,
  voters: readonly NodeId[],
): Promise<KeyClaim> {
  if (record.decided.spec.nonce === draft.decided.spec.nonce)
    return settleNew(deps, record, voters);
  await deps.merger.merge([record]);
  return settled(deps, record);
}

async function settled({ replica }: ClaimKeyDeps, record: TaskRecord): Promise<KeyClaim> {
  return { kind: "settled", record: (await replica.fetch(record.id)) ?? record };
}

/** Stores a newly decided task. It is settled once this node and a quorum of voters have it. */
async function settleNew(
  deps: ClaimKeyDeps,
  record: TaskRecord,
  voters: readonly NodeId[],
): Promise<KeyClaim> {
  const { members, options } = deps;
  await deps.merger.merge([record], "quorum-read");
  const { others, needed } = otherVoters(options.nodeId, voters);
  const confirmed = await awaitQuorum(others, needed, async (voter) => {
    const request = { kind: "store", records: [record] } as const;
    const response = await members.rpc.call(voter, request, limits.answerMsMax);
    return response?.kind === "stored" && response.ids.length + response.gone.length > 0;
  });
  if (confirmed.length < needed)
    return { kind: "held", reason: "a quorum of voters has not confirmed it yet" };
  // Keep a second copy in case the only voter loses its disk.
  if (others.length === 0) await members.copy(record);
  return settled(deps, record);
}
