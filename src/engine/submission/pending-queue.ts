import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import { orphanedDrafts, type OrphanedKeysDeps } from "./orphaned-keys.ts";
import type { KeyedSubmitter } from "./submit-keyed.ts";

interface PendingQueueDeps extends OrphanedKeysDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly pendingSubmissions: PendingSubmissions;
  readonly keyedSubmitter: KeyedSubmitter;
}

/**
 * Retries pending keyed submissions, and those of removed nodes. They run concurrently so that one
 * stuck submission does not block the rest: its task may be unreadable, or its files slow to copy.
 */
export interface PendingQueue {
  /** Retries every pending submission that is not already in flight. */
  tryAll(): void;
}

const concurrencyMax = 8;

export function createPendingQueue(deps: PendingQueueDeps): PendingQueue {
  const { members, pendingSubmissions, ports, session } = deps;
  const due = new Map<TaskId, () => Promise<void>>();
  const inFlight = new Set<TaskId>();

  function canDecide(): boolean {
    const voters = deps.keySpace.voters()?.voters;
    if (session.phase !== "ready" || voters === undefined) return false;
    return members.whyUndecided(voters) === undefined;
  }

  function startNext(): void {
    if (!canDecide()) due.clear();
    for (const [id, work] of due) {
      if (inFlight.size >= concurrencyMax) return;
      void settle(id, work);
    }
  }

  async function settle(id: TaskId, work: () => Promise<void>): Promise<void> {
    due.delete(id);
    inFlight.add(id);
    await work().catch((error: unknown) =>
      ports.log.warn("could not decide a pending submission", { reason: errorMessage(error) }),
    );
    inFlight.delete(id);
    startNext();
  }

  function add(draft: TaskRecord, decide: (draft: TaskRecord) => Promise<void>): void {
    if (!inFlight.has(draft.id)) due.set(draft.id, () => decide(draft));
  }

  return {
    tryAll() {
      for (const draft of pendingSubmissions.all()) add(draft, deps.keyedSubmitter.settlePending);
      for (const draft of orphanedDrafts(deps)) add(draft, deps.keyedSubmitter.settleOrphan);
      if (due.size > 0) startNext();
    },
  };
}
