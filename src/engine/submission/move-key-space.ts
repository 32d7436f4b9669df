import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { AcceptedDraft } from "../../core/peer/rpc.ts";
import { compareBallots, quorum } from "../../core/register/value.ts";
import type { TaskRecord } from "../../core/task/record.ts";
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
 * Moves the key space as a whole (PROTOCOL section 8). Its voters are sealed: from then on they
 * make no task for a key that has none. What a majority of them knows is brought to a majority of
 * the new voters, who therefore know each key that was ever used, and only then are these decided
 * upon. False where it has to be tried again: a sealed key space makes no new tasks until it has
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
  const answers = sealed.filter((drafts) => drafts !== undefined);
  if (answers.length < quorum(voters.length)) return false;
  const agreed = await gather(voters, sealed, async (voter) => voter === self || syncWith(voter));
  if (agreed < quorum(voters.length)) return false;
  await deps.merger.merge(await unsettled(deps, newest(answers.flat())));
  const taught = await gather(to, to, async (voter) => voter === self || syncWith(voter));
  if (taught < quorum(to.length)) return false;
  const result = await decisions.decide(task, { command: { kind: "move", to } });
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
    const question = { kind: "seal", epoch, after } as const;
    const answer = await deps.members.rpc.call(voter, question, limits.answerMsMax);
    if (answer?.kind !== "sealed") return undefined;
    drafts.push(...answer.drafts);
    if (answer.isCut !== true) return drafts;
  }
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

/** How many of those whose answer there is pass the test. */
async function gather(
  nodes: readonly NodeId[],
  answers: readonly unknown[],
  test: (node: NodeId) => Promise<boolean>,
): Promise<number> {
  const there = nodes.filter((_, index) => answers[index] !== undefined);
  return (await Promise.all(there.map(test))).filter(Boolean).length;
}
