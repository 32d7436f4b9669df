import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { keyVoters } from "../consensus/key-space.ts";
import { errorMessage, type EngineContext } from "../context.ts";
import { settlePending } from "./submit-keyed.ts";

/**
 * Decides about the submissions that wait for their keys. One that waits on holds up no other: only
 * its own task may be what nobody can read, and its files may take long.
 */
export interface PendingQueue {
  /** Gives another try to each that has none under way. */
  tryAll(): void;
}

const settledAtOnce = 8;

export function createPendingQueue(context: EngineContext): PendingQueue {
  const { members, pendingSubmissions, ports, session } = context;
  const due = new Map<TaskId, TaskRecord>();
  const underWay = new Set<TaskId>();

  function canDecide(): boolean {
    const voters = keyVoters(context)?.voters;
    if (session.phase !== "ready" || voters === undefined) return false;
    return members.whyUndecided(voters) === undefined;
  }

  function goOn(): void {
    if (!canDecide()) due.clear();
    for (const draft of due.values()) {
      if (underWay.size >= settledAtOnce) return;
      void settle(draft);
    }
  }

  async function settle(draft: TaskRecord): Promise<void> {
    due.delete(draft.id);
    underWay.add(draft.id);
    await settlePending(context, draft).catch((error: unknown) =>
      ports.log.warn("a key could not be decided about", { reason: errorMessage(error) }),
    );
    underWay.delete(draft.id);
    goOn();
  }

  return {
    tryAll() {
      for (const draft of pendingSubmissions.all())
        if (!underWay.has(draft.id)) due.set(draft.id, draft);
      if (due.size > 0) goOn();
    },
  };
}
