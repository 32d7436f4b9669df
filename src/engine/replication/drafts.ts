import type { NodeId, TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { ballotZero, compareBallots } from "../../core/register/value.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "./merge-records.ts";

interface DraftResolverDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly merger: Merger;
}

/** A live origin has committed or abandoned a task by this time. See `limits.createMsMax`. */
const draftMsMax = 15_000;

export interface DraftResolver {
  /** Call this periodically. */
  tick(): Promise<void>;
}

/**
 * Resolves drafts for which this voter never received a commit. A claim attached to the Create may
 * have been decided, and the task acknowledged, by an origin that died before it could broadcast.
 * @see docs/protocol.md, "Creating a task"
 */
export function createDraftResolver(deps: DraftResolverDeps): DraftResolver {
  const { votes, ports, members } = deps;
  const seenAt = new Map<TaskId, number>();

  async function resolveDraft(draft: TaskRecord): Promise<void> {
    const { id, origin } = draft;
    if (members.isAlive(origin)) {
      const { records, isWhole } = await fetchRecords(members.rpc, origin, [id]);
      // Without a response, the origin may still have committed the task.
      if (!isWhole) return;
      if (records.length > 0) await deps.merger.merge(records);
    } else if (wasClaimed(deps, id)) {
      await deps.merger.merge([draft]);
      const task = deps.replica.live(id);
      if (task !== undefined) await deps.decisions.decide(task, { command: { kind: "read" } });
      return;
    }
    if (!votes.drafts.delete(id)) return;
    votes.release(id);
    await ports.store.write([{ kind: "delete", table: "draft", key: id }]);
  }

  return {
    async tick() {
      const now = ports.clock.monotonic();
      for (const id of seenAt.keys()) if (!votes.drafts.has(id)) seenAt.delete(id);
      for (const [id, draft] of Array.from(votes.drafts)) {
        // The key space decides keyed drafts.
        if (draft.decided.spec.key !== undefined) continue;
        const since = seenAt.get(id) ?? now;
        seenAt.set(id, since);
        if (now - since >= draftMsMax) await resolveDraft(draft);
      }
    },
  };
}

/** Replaces a draft that its origin abandoned with a tombstone, so that no vote on it counts. */
export async function dropDraft(
  deps: Pick<DraftResolverDeps, "ports" | "replica" | "gone" | "votes">,
  origin: NodeId,
  draft: Pick<TaskRecord, "id" | "boot" | "seq">,
): Promise<void> {
  const { votes, replica, ports } = deps;
  const { id } = draft;
  if (replica.rows.get(id) !== undefined) return;
  votes.forget(id);
  await ports.store.write([
    deps.gone.add({ ...draft, origin }),
    { kind: "delete", table: "draft", key: id },
    { kind: "delete", table: "register", key: `${id}/0` },
  ]);
}

function wasClaimed({ votes }: DraftResolverDeps, id: TaskId): boolean {
  const ballot = votes.get(id, 0)?.acceptedBallot ?? ballotZero;
  return compareBallots(ballot, ballotZero) > 0;
}
