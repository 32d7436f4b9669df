import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/task-index.ts";
import type { Collector } from "./collect.ts";
import { diskShare } from "./disk-share.ts";

interface ResultsQuotaDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly collector: Collector;
}

/** Keeps the files of ended tasks on this node within their bounds. */
export type ResultsQuota = () => Promise<void>;

/**
 * Removes files of ended tasks, the oldest first, where those of their type, or of all types, take
 * more than they may. Their records stay. What an ended task has left does not change any more, so
 * that it is measured once; and not at all while the whole disk holds less than the bound.
 */
export function createResultsQuota(deps: ResultsQuotaDeps): ResultsQuota {
  const { ports, options, replica, session, collector, runs } = deps;
  const { files, types, host, log } = ports;
  let measured = new Map<TaskId, number>();

  async function measure(): Promise<readonly (readonly [Row, number])[]> {
    const found: (readonly [Row, number])[] = [];
    // One that was given up counts as ended, and may still run here.
    const running = new Set(runs.all().map(({ id }) => id));
    for (const id of await files.ids()) {
      const row = replica.rows.get(id);
      if (row === undefined || row.finishedAt === 0 || running.has(id)) continue;
      found.push([row, measured.get(id) ?? (await files.usedBytes(id))]);
    }
    measured = new Map(found.map(([{ id }, bytes]) => [id, bytes]));
    return found.toSorted(([a], [b]) => b.finishedAt - a.finishedAt);
  }

  /** Measuring takes a while: its key may have made another task since. */
  function removeEnded(id: TaskId): Promise<"removed" | "left"> {
    return collector.withDeletionLock(id, async () => {
      const hasEnded = (replica.rows.get(id)?.finishedAt ?? 0) > 0;
      return hasEnded ? removeFiles(deps, id) : "left";
    });
  }

  return async () => {
    // Which tasks have ended is known once all were read, and asked after.
    if (session.phase !== "ready" || !session.isRecovered) return;
    const status = host();
    const { totalBytes, freeBytes } = status.disk;
    const bytesMax = options.retention.bytesMax ?? diskShare(status, 1 / 2);
    const bounds = new Map(
      types.all().map(({ name, type }) => [name, type?.retention.bytesMax ?? Infinity]),
    );
    const isBounded = [...bounds.values()].some(Number.isFinite);
    if (!isBounded && totalBytes - freeBytes <= bytesMax) return;
    const taken = new Map<string, number>();
    let all = 0;
    for (const [{ id, type }, bytes] of await measure()) {
      const ofType = (taken.get(type) ?? 0) + bytes;
      if (all + bytes <= bytesMax && ofType <= (bounds.get(type) ?? Infinity)) {
        all += bytes;
        taken.set(type, ofType);
        continue;
      }
      if ((await removeEnded(id)) === "removed") {
        log.info("files of an ended task made room for newer ones", { task: id, type, bytes });
        measured.delete(id);
      } else {
        // It is not tried each time, and no other task's files have to go for it.
        measured.set(id, 0);
      }
    }
  };
}
