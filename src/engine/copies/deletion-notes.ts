import type { TaskId } from "../../core/ids.ts";
import { type Deletion, withDeletion } from "../../core/record/holder.ts";
import type { Loop } from "../base/lifecycle.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { createWorkQueue } from "../base/work-queue.ts";
import type { NoteDeletion } from "../retention/local-results.ts";
import { type HoldingsDeps, recordHolding } from "./holdings.ts";

interface DeletionNotesDeps extends HoldingsDeps {
  readonly session: Session;
}

/** Adds what this node has deleted to the tasks' records, as soon as the store takes writes. */
export interface DeletionNotes extends Loop {
  readonly add: NoteDeletion;
}

interface Unrecorded {
  /** A key can create another task with the same id. */
  readonly createdAt: number;
  readonly deletions: readonly Deletion[];
}

const retryMs = 1_000;
/** Concurrent notes share a write. */
const notesAtOnce = 32;

export function createDeletionNotes(deps: DeletionNotesDeps): DeletionNotes {
  const { ports, session, replica, collector } = deps;
  const unrecorded = new Map<TaskId, Unrecorded>();
  const queue = createWorkQueue<TaskId>(deps, {
    name: "deletions",
    concurrency: notesAtOnce,
    async work(id) {
      if (session.phase !== "ready" || !session.isRecovered) return retryMs;
      await collector.withDeletionLock(id, () => record(id));
      return undefined;
    },
    onError(error, id, retries) {
      const fields = { task: id, reason: errorMessage(error) };
      if (retries === 0) ports.log.warn("failed to record the deletion of a task's files", fields);
      return retryMs;
    },
  });

  async function record(id: TaskId): Promise<void> {
    const note = unrecorded.get(id);
    if (note !== undefined && replica.rows.get(id)?.createdAt === note.createdAt)
      await recordHolding(deps, id, undefined, note.deletions);
    if (unrecorded.get(id) === note) unrecorded.delete(id);
  }

  return {
    start: queue.start,
    stop: queue.stop,
    add({ id, createdAt }, deletion) {
      const earlier = unrecorded.get(id);
      const kept = earlier?.createdAt === createdAt ? earlier.deletions : [];
      const deletions = withDeletion(kept, { ...deletion, at: ports.clock.now() });
      unrecorded.set(id, { createdAt, deletions });
      queue.add(id);
    },
  };
}
