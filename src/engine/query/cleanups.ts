import { reservedForMs } from "../../core/cleanup/cleanup-record.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { comparePositions } from "../../core/task/filter.ts";
import type { StartBlocker } from "../../core/task/start-blocker.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { CleanupView } from "../../core/task/task-view.ts";
import type { EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { Replica } from "../replica/replica.ts";

export interface CleanupsDeps {
  readonly options: EngineOptions;
  readonly members: Members;
  readonly replica: Pick<Replica, "rows" | "damaged">;
  readonly cleanupIndex: CleanupIndex;
}

/** Why a task waits for its cleanup, or why this node leaves a cleanup to another node. */
export function cleanupBlocker(deps: CleanupsDeps, record: TaskRecord): StartBlocker | undefined {
  const { spec } = record.decided;
  const id = spec.cleanup && deps.cleanupIndex.unended(record);
  if (id !== undefined) return { kind: "cleanup", id };
  const node = spec.cleanupOf?.node;
  if (node === undefined || node === deps.options.nodeId) return undefined;
  const isReserved =
    reservedForMs(record, deps.members.time()) > 0 &&
    deps.members.eligible(needsOf(spec)).includes(node);
  return isReserved ? { kind: "cleanup-elsewhere", node } : undefined;
}

/** The reason of a task that a cleanup blocker holds back. `reasonOf` explains another task. */
export function whyCleanupBlocks(
  deps: CleanupsDeps,
  record: TaskRecord,
  reasonOf: (cleanup: TaskRecord) => string | null,
): string | undefined {
  const { value } = record.decided;
  const blocker = value.phase === "OPEN" ? cleanupBlocker(deps, record) : undefined;
  if (blocker?.kind === "cleanup-elsewhere") {
    return `waiting for ${deps.members.nameOf(blocker.node)}, which ran the failed attempt`;
  }
  if (blocker?.kind !== "cleanup") return undefined;
  const cleanup = deps.replica.rows.get(blocker.id)?.record;
  const isDamaged = deps.replica.damaged.has(blocker.id);
  const why = isDamaged ? "its record is damaged on this node" : cleanup && reasonOf(cleanup);
  const waiting = `waiting for the cleanup of attempt ${value.n} (${blocker.id.slice(0, shortIdDigits)})`;
  return why ? `${waiting}: ${why}` : waiting;
}

/** The newest cleanups of a task's attempts, oldest first. */
export function showCleanups(
  { replica }: CleanupsDeps,
  { id, createdAt, decided }: TaskRecord,
  stateOf: (cleanup: TaskRecord) => TaskState,
): readonly CleanupView[] {
  if (decided.spec.cleanup === undefined) return [];
  return replica.rows
    .cleanupsOf(id)
    .toSorted(comparePositions)
    .flatMap(({ id: own, details, bucket, record }) => {
      if (details?.cleanupOf?.createdAt !== createdAt) return [];
      const isLive = bucket === "open" || bucket === "claimed";
      const state = isLive ? record && stateOf(record) : bucket;
      return state ? [{ attempt: details.cleanupOf.attempt, id: own, state }] : [];
    })
    .toSorted((a, b) => a.attempt - b.attempt)
    .slice(-limits.attemptsKeptMax);
}
