import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { AcceptedDraft } from "../../core/peer/rpc.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { compareBallots, quorum } from "../../core/register/value.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { KeyVoters, KeySpace } from "../consensus/key-space.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { Merger } from "../replication/merge-records.ts";
import { sealKeys } from "./seal-keys.ts";

interface MoveKeySpaceDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly keySpace: KeySpace;
  readonly merger: Merger;
  readonly antiEntropy: AntiEntropy;
}

/**
 * Moves the key space to new voters (see "Moving the key space" in docs/protocol.md):
 * 1. Seal the old voters, so that they create no tasks for new keys.
 * 2. Sync with a quorum of them, then with a quorum of the new voters, which now know every key.
 * 3. Decide the move.
 * Returns false if the move must be retried. A sealed key space creates no tasks until it has
 * moved.
 */
export async function moveKeySpace(
  deps: MoveKeySpaceDeps,
  task: LiveTask,
  { epoch, voters }: KeyVoters,
  to: readonly NodeId[],
): Promise<boolean> {
  const { options, decisions } = deps;
  const { syncWith } = deps.antiEntropy;
  const self = options.nodeId;
  const sealed = await Promise.all(voters.map((voter) => seal(deps, voter, epoch)));
  const responses = sealed.filter((drafts) => drafts !== undefined);
  if (responses.length < quorum(voters.length)) return false;
  const oldSynced = await countPassing(
    voters,
    sealed,
    async (voter) => voter === self || syncWith(voter),
  );
  if (oldSynced < quorum(voters.length)) return false;
  await deps.merger.merge(await unsettled(deps, highestBallotDrafts(responses.flat())));
  const newSynced = await countPassing(to, to, async (voter) => voter === self || syncWith(voter));
  if (newSynced < quorum(to.length)) return false;
  const result = await decisions.decide(task, { command: { kind: "move", to }, epoch });
  return result.kind === "decided";
}

async function seal(
  deps: MoveKeySpaceDeps,
  voter: NodeId,
  epoch: number,
): Promise<readonly AcceptedDraft[] | undefined> {
  if (voter === deps.options.nodeId) return sealKeys(deps, epoch);
  const drafts: AcceptedDraft[] = [];
  for (;;) {
    const after = drafts.at(-1)?.record.id ?? "";
    const request = { kind: "seal", epoch, after } as const;
    const response = await deps.members.rpc.call(voter, request, limits.answerMsMax);
    if (response?.kind !== "sealed") return undefined;
    drafts.push(...response.drafts);
    if (response.isCut !== true) return drafts;
  }
}

/** For each key, the draft with the highest ballot. No other draft can have been decided. */
function highestBallotDrafts(drafts: readonly AcceptedDraft[]): readonly TaskRecord[] {
  const byId = new Map<string, AcceptedDraft>();
  for (const draft of drafts) {
    const before = byId.get(draft.record.id);
    if (before === undefined || compareBallots(draft.ballot, before.ballot) > 0) {
      byId.set(draft.record.id, draft);
    }
  }
  return [...byId.values()].map(({ record }) => record);
}

/** The drafts whose key has no task yet. Call after syncing with a quorum of the old voters. */
async function unsettled(
  { replica, pendingSubmissions }: MoveKeySpaceDeps,
  drafts: readonly TaskRecord[],
): Promise<readonly TaskRecord[]> {
  const isKnown = await Promise.all(
    drafts.map(
      async ({ id }) => !pendingSubmissions.has(id) && (await replica.fetch(id)) !== undefined,
    ),
  );
  return drafts.filter((_, index) => isKnown[index] === false);
}

/** Counts the nodes that pass `test`, skipping those whose entry in `responses` is undefined. */
async function countPassing(
  nodes: readonly NodeId[],
  responses: readonly unknown[],
  test: (node: NodeId) => Promise<boolean>,
): Promise<number> {
  const responsive = nodes.filter((_, index) => responses[index] !== undefined);
  return (await Promise.all(responsive.map(test))).filter(Boolean).length;
}
