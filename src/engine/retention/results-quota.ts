import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { hasReports } from "../execution/collect-outputs.ts";
import { isWithKeeper, type Runs } from "../execution/runs.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import type { Collector } from "./collect.ts";
import { diskShare, diskUsed } from "./disk-share.ts";

interface ResultsQuotaDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly collector: Collector;
}

/** Enforces the disk quotas for the files of ended tasks on this node. */
export type ResultsQuota = () => Promise<void>;

/**
 * Deletes the files of ended tasks, oldest first, if they exceed the quota of their type or of the
 * node. The records are kept. Sizes are cached, because an ended task's files do not change.
 * Nothing is measured if no type has a quota and the whole disk holds less than the node's.
 * It also works while the store is unavailable, because these files may have filled the disk.
 */
export function createResultsQuota(
  deps: ResultsQuotaDeps,
  onDeleted: (id: TaskId) => void,
): ResultsQuota {
  const { ports, options, replica, session, runs } = deps;
  const { files, types, host, log } = ports;
  let measured = new Map<TaskId, number>();

  async function measure(
    unrecorded: ReadonlySet<TaskId>,
  ): Promise<readonly (readonly [Row, number])[]> {
    const found: (readonly [Row, number])[] = [];
    // An attempt that was given up counts as ended, but may still be running here.
    const running = new Set(runs.all().map(({ id }) => id));
    for (const id of await files.ids()) {
      const row = replica.rows.get(id);
      if (row === undefined) continue;
      if (!unrecorded.has(id) && (row.finishedAt === 0 || running.has(id))) continue;
      found.push([row, measured.get(id) ?? (await files.usedBytes(id))]);
    }
    // A task whose end is not recorded may be retried, and then its files change.
    const final = found.filter(([{ id }]) => !unrecorded.has(id));
    measured = new Map(final.map(([{ id }, bytes]) => [id, bytes]));
    return found.toSorted(([a], [b]) => endOf(b) - endOf(a));
  }

  return async () => {
    const isStoreless = session.phase === "storeless";
    // During recovery it is not certain which tasks have ended.
    if (!isStoreless && (session.phase !== "ready" || !session.isRecovered)) return;
    const status = host();
    const bytesMax = options.retention.bytesMax ?? diskShare(status, 1 / 2);
    const typeQuotas = new Map(
      types.all().map(({ name, type }) => [name, type?.retention.bytesMax ?? Infinity]),
    );
    const hasTypeQuota = [...typeQuotas.values()].some(Number.isFinite);
    if (!hasTypeQuota && diskUsed(status) <= bytesMax) return;
    const unrecorded = isStoreless ? await unrecordedEnds(deps) : new Set<TaskId>();
    const bytesByType = new Map<string, number>();
    let keptBytes = 0;
    for (const [{ id, type }, bytes] of await measure(unrecorded)) {
      const typeBytes = (bytesByType.get(type) ?? 0) + bytes;
      if (keptBytes + bytes <= bytesMax && typeBytes <= (typeQuotas.get(type) ?? Infinity)) {
        keptBytes += bytes;
        bytesByType.set(type, typeBytes);
        continue;
      }
      if ((await removeEnded(deps, id, unrecorded.has(id))) === "removed") {
        log.info("deleted the files of an ended task to stay within the results quota", {
          task: id,
          type,
          bytes,
        });
        measured.delete(id);
        onDeleted(id);
      } else if (!unrecorded.has(id)) {
        // Count it as empty, so that it is not retried and no other files are deleted for it.
        measured.set(id, 0);
      }
    }
  };
}

/** Checks the task again, because its key may have created a new one during measuring. */
function removeEnded(
  deps: ResultsQuotaDeps,
  id: TaskId,
  isUnrecorded: boolean,
): Promise<"removed" | "left"> {
  const { collector, replica, session } = deps;
  return collector.withDeletionLock(id, async () => {
    const hasEnded =
      (replica.rows.get(id)?.finishedAt ?? 0) > 0 ||
      (isUnrecorded && session.phase === "storeless");
    return hasEnded ? removeFiles(deps, id) : "left";
  });
}

/** A task whose end is not recorded yet counts as the newest. */
function endOf({ finishedAt }: Row): number {
  return finishedAt === 0 ? Number.MAX_SAFE_INTEGER : finishedAt;
}

/**
 * The tasks whose local commands have all exited. While the store is unavailable, their records
 * still show them as running, and only the keeper knows better. A task with a result file is left
 * out, because its outcome would silently lack the result if its files were deleted.
 */
async function unrecordedEnds({ ports, runs }: ResultsQuotaDeps): Promise<ReadonlySet<TaskId>> {
  const all = runs.all();
  const ended = new Set(all.map(({ id }) => id));
  for (const run of all) {
    const facts = isWithKeeper(run) ? await ports.runner.inquire(run.id, run.attempt) : undefined;
    if (facts === undefined || facts.kind === "running") ended.delete(run.id);
    else if (hasReports(ports, run.id)) ended.delete(run.id);
  }
  return ended;
}
