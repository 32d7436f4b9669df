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
 * Retries pending keyed submissions. They run concurrently so that one stuck submission does not
 * block the rest: its task may be unreadable, or its files may be slow to copy.
 */
export interface PendingQueue {
  /** Retries every pending submission that is not already in flight. */
  tryAll(): void;
}

const concurrencyMax = 8;

export function createPendingQueue(deps: PendingQueueDeps): PendingQueue {
  const { members, pendingSubmissions, ports, session } = deps;
  const due = new Map<TaskId, TaskRecord>();
  const inFlight = new Set<TaskId>();

  function canDecide(): boolean {
    const voters = deps.keySpace.voters()?.voters;
    if (session.phase !== "ready" || voters === undefined) return false;
    return members.whyUndecided(voters) === undefined;
  }

  function startNext(): void {
    if (!canDecide()) due.clear();
    for (const draft of due.values()) {
      if (inFlight.size >= concurrencyMax) return;
      void settle(draft);
    }
  }

  async function settle(draft: TaskRecord): Promise<void> {
    due.delete(draft.id);
    inFlight.add(draft.id);
    await deps.keyedSubmitter
      .settlePending(draft)
      .catch((error: unknown) =>
        ports.log.warn("could not decide a pending submission", { reason: errorMessage(error) }),
      );
    inFlight.delete(draft.id);
    startNext();
  }

  return {
    tryAll() {
      for (const draft of pendingSubmissions.all())
        if (!inFlight.has(draft.id)) due.set(draft.id, draft);
      if (due.size > 0) startNext();
    },
  };
}
