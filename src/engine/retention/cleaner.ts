import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Tokens } from "../access/tokens.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import { keptWith } from "../replica/continued-by.ts";
import { keptRunTest } from "../replica/kept-runs.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { NoticeIndex } from "../replica/notice-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Collector } from "./collect.ts";
import { createHistoryLimit } from "./history-limit.ts";
import { enforceResultsQuotas, type ResultsQuotaDeps } from "./results-quota.ts";
import type { UploadPruner } from "./unused-uploads.ts";

interface CleanerDeps extends ResultsQuotaDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly cleanupIndex: CleanupIndex;
  readonly noticeIndex: NoticeIndex;
  readonly named: NamedIndex;
  readonly expiryTime: ExpiryTime;
  readonly tokens: Tokens;
  readonly runs: Runs;
  readonly collector: Collector;
  readonly uploadPruner: UploadPruner;
}

/** Periodically deletes expired tasks, tokens and unused uploads, and enforces disk quotas. */
export interface Cleaner extends Loop {
  /** Disk space taken by archived tasks, as of the last round. */
  archiveBytes(): number;
  /** See `HistoryLimit.exceeded`. */
  longHistory(): number | undefined;
}

/** Short, so that all nodes delete a task at about the same time and do not sync it back. */
const roundIntervalMs = 60_000;
/** Tasks deleted per batch, so that a large backlog is cleared in many short steps. */
const batchTasks = 200;

export function createCleaner(deps: CleanerDeps): Cleaner {
  const { clock, log, files } = deps.ports;
  let archiveBytes = 0;
  const history = createHistoryLimit(deps);
  /** Each step runs even if an earlier one fails. */
  const steps: readonly (readonly [failure: string, step: () => Promise<void>])[] = [
    ["failed to delete expired tasks", () => deleteExpired(deps)],
    ["failed to shorten the history", history.enforce],
    ["failed to delete the files of expired tasks", () => deleteExpiredFiles(deps)],
    ["failed to delete unused uploads", deps.uploadPruner.prune],
    ["failed to enforce the results quota", () => enforceResultsQuotas(deps)],
    ["failed to enforce the archive quota", enforceArchiveQuota],
  ];

  async function enforceArchiveQuota(): Promise<void> {
    archiveBytes = await files.boundKept(deps.options.retention.archiveBytesMax ?? Infinity);
  }

  async function round(): Promise<void> {
    for (const [failure, step] of steps) {
      await step().catch((error: unknown) => log.warn(failure, { error }));
    }
  }

  return {
    ...createPeriodic(clock, roundIntervalMs, round),
    longHistory: history.exceeded,
    archiveBytes: () => archiveBytes,
  };
}

async function deleteExpired(deps: CleanerDeps): Promise<void> {
  const { replica, session } = deps;
  const now = deps.expiryTime();
  if (session.phase === "ready") await deps.tokens.forget(now);
  while (session.phase === "ready" && session.isRecovered) {
    const isKept = keptRunTest(replica.rows, deps.named, now);
    const isExpired = (id: TaskId): boolean =>
      replica.isOver(id, now) &&
      !deps.noticeIndex.isNeeded(id) &&
      !deps.cleanupIndex.owed.has(id) &&
      !isKept(id) &&
      !mayLackParent(deps, id);
    // An attempt that was given up may still be running here, and needs its files.
    const running = new Set(deps.runs.all().map(({ id }) => id));
    const canDelete = (id: TaskId): boolean => !running.has(id) && !deps.collector.isPostponed(id);
    const ids = pastRetention(replica, now, (id) => isExpired(id) && canDelete(id));
    if (ids.length === 0) break;
    await deps.collector.collect(ids, isExpired);
  }
}

/** A task's own period may be over while that of its group, which has yet to arrive, is not. */
function mayLackParent({ replica: { rows }, session }: CleanerDeps, id: TaskId): boolean {
  const row = session.isSyncing ? rows.get(id) : undefined;
  const parent = row && keptWith(rows, row);
  return parent !== undefined && rows.get(parent) === undefined;
}

/**
 * Without a store, records cannot be deleted, but deleting their files may free the space that the
 * store needs. Tasks whose type may ask for archiving are left for the next normal round.
 */
async function deleteExpiredFiles(deps: CleanerDeps): Promise<void> {
  const { ports, session, replica, expiryTime, runs, collector } = deps;
  if (session.phase !== "storeless") return;
  const deletable = new Set<string>();
  for (const { name, type } of ports.types.all()) {
    if (type !== undefined && type.retention.keep !== "archive") deletable.add(name);
  }
  const isKept = keptRunTest(replica.rows, deps.named, expiryTime());
  for (const id of await ports.files.ids()) {
    await collector.withDeletionLock(id, async () => {
      const type = replica.rows.get(id)?.type;
      const isExpired =
        type !== undefined &&
        deletable.has(type) &&
        replica.isOver(id, expiryTime()) &&
        !isKept(id);
      if ((isExpired || replica.removed.has(id)) && runs.ofTask(id).length === 0)
        await removeFiles(deps, id);
    });
  }
}

/** One batch of tasks that are due for deletion. */
function pastRetention(
  { rows, removed }: Replica,
  now: number,
  isDue: (id: TaskId) => boolean,
): readonly TaskId[] {
  const found = [...removed.keys()].filter(isDue).slice(0, batchTasks);
  for (const id of rows.leaving(now)) {
    if (found.length >= batchTasks) break;
    // No task is deleted below the minimum retention.
    if ((rows.get(id)?.createdAt ?? now) < now - limits.retentionMsMin && isDue(id)) found.push(id);
  }
  return found;
}
