import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { finishedAt, leavesAt, mayHaveFreedKey } from "../../core/task/leaves-at.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { SubmittedFileDeps } from "../files/submitted-files.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import type { Members } from "../membership/members.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";
import { isArchivedHere } from "./archive-task.ts";
import type { Collector, IsStillSelected } from "./collect.ts";

interface ExpiredKeysDeps extends SubmittedFileDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly expiryTime: ExpiryTime;
  readonly presenter: TaskPresenter;
  readonly collector: Collector;
}

/** A key whose task is past its retention creates a new task with the same id. */
export interface ExpiredKeys {
  /**
   * Deletes the key's expired task, if this node still has it. Call this before voting on or
   * merging `next`, the key's new task.
   */
  dropPredecessor(next: TaskRecord): Promise<void>;
  /**
   * Like `dropPredecessor`, for a task that its key's voters have decided. That proves that an
   * earlier task was deleted, even one that would stay, while this node was away.
   */
  dropReplaced(next: TaskRecord): Promise<void>;
  /** Deletes an expired task. If archiving fails, the task is kept unless `isBlocking`. */
  dropIfExpired(id: TaskId, isBlocking: (stored: TaskRecord) => boolean): Promise<void>;
  /**
   * Whether the record can be merged without waiting. Its key's previous task may have to be
   * archived first, which can take hours. Anti-entropy then delivers the record later.
   */
  canMergeNow(received: TaskRecord): Promise<boolean>;
  /** Whether a peer sent an expired task whose key has already created another task here. */
  isSuperseded(received: TaskRecord): Promise<boolean>;
}

export function createExpiredKeys(deps: ExpiredKeysDeps): ExpiredKeys {
  return {
    dropPredecessor: (next) => dropPredecessor(deps, next),
    dropReplaced: (next) => dropReplaced(deps, next),
    dropIfExpired: (id, isBlocking) => dropIfExpired(deps, id, isBlocking),
    canMergeNow: (received) => canMergeNow(deps, received),
    isSuperseded: (received) => isSuperseded(deps, received),
  };
}

function dropPredecessor(deps: ExpiredKeysDeps, next: TaskRecord): Promise<void> {
  const isReplaced = (stored: TaskRecord): boolean => numberOf(stored) !== numberOf(next);
  return dropIfExpired(deps, next.id, isReplaced, isReplaced);
}

async function dropReplaced(deps: ExpiredKeysDeps, next: TaskRecord): Promise<void> {
  await dropPredecessor(deps, next);
  const endedAt = deps.replica.rows.get(next.id)?.finishedAt ?? 0;
  if (!mayHaveFreedKey(endedAt, next.createdAt)) return;
  const isReplaced: IsStillSelected = (_, stored) => stored !== undefined && replaces(next, stored);
  await deps.collector.collect([next.id], isReplaced, () => true);
}

/** An imported task got its key in another cluster, so it proves nothing. */
function replaces(next: TaskRecord, earlier: TaskRecord): boolean {
  if ((next.imported ?? earlier.imported) !== undefined) return false;
  return (
    numberOf(next) !== numberOf(earlier) && mayHaveFreedKey(finishedAt(earlier), next.createdAt)
  );
}

async function dropIfExpired(
  deps: ExpiredKeysDeps,
  id: TaskId,
  isBlocking: (stored: TaskRecord) => boolean,
  isReplaced?: (stored: TaskRecord) => boolean,
): Promise<void> {
  const { replica, members, collector } = deps;
  const now = members.time();
  // A task that another node has replaced has expired by that node's clock too.
  const isExpired: IsStillSelected = (_, stored) =>
    stored && isReplaced?.(stored)
      ? replica.isOver(id, now, true)
      : replica.isOver(id, deps.expiryTime());
  // Wait for a deletion in progress, or it would also delete a vote on the key's next task.
  if (!replica.isOver(id, now, isReplaced !== undefined) && !collector.isDeleting(id)) return;
  await collector.collect([id], isExpired, isBlocking);
}

async function canMergeNow(deps: ExpiredKeysDeps, received: TaskRecord): Promise<boolean> {
  const { replica, members, collector, ports } = deps;
  const { id, decided } = received;
  if (decided.spec.key === undefined) return true;
  if (collector.isDeleting(id)) return false;
  if (!replica.isOver(id, members.time())) return true;
  const stored = await replica.fetch(id);
  if (stored === undefined || !isArchivedHere(deps, stored)) return true;
  if (numberOf(stored) !== numberOf(received)) {
    dropPredecessor(deps, received).catch((error: unknown) =>
      ports.log.warn("failed to delete an expired task", {
        task: id,
        reason: errorMessage(error),
      }),
    );
  }
  return false;
}

async function isSuperseded(
  { replica, members }: ExpiredKeysDeps,
  received: TaskRecord,
): Promise<boolean> {
  const { value, spec } = received.decided;
  const row = replica.rows.get(received.id);
  if (spec.key === undefined || value.phase !== "CLOSED" || row === undefined) return false;
  const hasExpired = leavesAt(received) < members.time();
  if (!hasExpired && !mayHaveFreedKey(finishedAt(received), row.createdAt)) return false;
  const known = await replica.fetch(received.id);
  if (known === undefined) return false;
  return hasExpired ? numberOf(known) !== numberOf(received) : replaces(known, received);
}

/** Distinguishes successive tasks of one key, which all have the same id. */
export function numberOf({ origin, boot, seq }: TaskRecord): string {
  return `${origin}/${boot}/${seq}`;
}
