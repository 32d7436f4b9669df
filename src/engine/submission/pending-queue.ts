import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { KeyedSubmitter } from "./submit-keyed.ts";

interface PendingQueueDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly keySpace: KeySpace;
  readonly keyedSubmitter: KeyedSubmitter;
}

/**
 * Decides about the submissions that wait for their keys. One that waits on holds up no other: only
 * its own task may be what nobody can read, and its files may take long.
 */
export interface PendingQueue {
  /** Gives another try to each that has none under way. */
  tryAll(): void;
}

const settledAtOnce = 8;

export function createPendingQueue(deps: PendingQueueDeps): PendingQueue {
  const { members, pendingSubmissions, ports, session } = deps;
  const due = new Map<TaskId, TaskRecord>();
  const underWay = new Set<TaskId>();

  function canDecide(): boolean {
    const voters = deps.keySpace.voters()?.voters;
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
    await deps.keyedSubmitter
      .settlePending(draft)
      .catch((error: unknown) =>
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
