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

/** What became of a Create at its other voters. */
export type CreateResult =
  /** A majority holds the task, this node's own vote included: it counts once that is on disk. */
  | { readonly kind: "counts" }
  /** Too few hold it, and nobody was told that it counts: it never will. */
  | { readonly kind: "abandoned"; readonly silent: readonly NodeId[] }
  /** Some were told that it counts, and too few have said that they know: it may be lost. */
  | { readonly kind: "unsure" };

interface ReplicateCreateDeps {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly members: Pick<Members, "quickestFirst">;
  readonly decisions: Pick<Decisions, "askVoter">;
  readonly commit: Commit;
}

/** How often voters are told that a task counts before its submitter hears that it is unsure. */
const commitTries = 5;

/**
 * Has other voters of a new task create its register, as many as make a majority, then tells them
 * that it counts. Where a claim rides along, the majority's votes for it are decision and commit at
 * once (PROTOCOL 5). `own` is this node's own batch, before which nothing is told.
 */
export async function replicateCreate(
  deps: ReplicateCreateDeps,
  { record, request }: NewRecord,
  own: Promise<void>,
): Promise<CreateResult> {
  const { others, needed } = otherVoters(deps.self, request.voters);
  const isVote = request.accept !== undefined;
  const asked = new Map<NodeId, Promise<boolean>>();
  const create = async (voter: NodeId): Promise<boolean> => {
    const reply = await deps.decisions.askVoter(voter, request, record, limits.createMsMax);
    return reply?.kind === (isVote ? "accepted" : "ack");
  };
  const hold = (voter: NodeId): Promise<boolean> => {
    const held = asked.get(voter) ?? create(voter);
    asked.set(voter, held);
    return held;
  };
  const ranked = inOrder(deps, record, others);
  const holders = await awaitQuorum(ranked, needed, hold, patient(deps, record));
  if (holders.length < needed) {
    await own;
    return { kind: "abandoned", silent: others.filter((voter) => !holders.includes(voter)) };
  }
  await own;
  if (isVote || others.length === 0) return { kind: "counts" };
  const holdersFirst = [...holders, ...others.filter((voter) => !holders.includes(voter))];
  const commit = async (voter: NodeId): Promise<boolean> => {
    await hold(voter);
    return deps.commit(voter, record.id);
  };
  for (let tries = 0; tries < commitTries; tries += 1) {
    const told = await awaitQuorum(holdersFirst, needed, commit, deps.clock);
    if (told.length >= needed) return { kind: "counts" };
  }
  return { kind: "unsure" };
}

/** The node that may run it is asked first: it hears of the task that way. */
function inOrder(
  { members }: ReplicateCreateDeps,
  { fast }: TaskRecord,
  voters: readonly NodeId[],
): readonly NodeId[] {
  const ranked = members.quickestFirst(voters);
  const runner = ranked.filter((voter) => voter === fast);
  return [...runner, ...ranked.filter((voter) => voter !== fast)];
}

/** Leases are granted by those who know of the claim: then all voters are asked at once. */
function patient({ clock }: ReplicateCreateDeps, { decided }: TaskRecord): Clock | undefined {
  return decided.spec.onLost === "rerun" ? undefined : clock;
}
