import { sameData } from "../../core/compare.ts";
import type { TaskId } from "../../core/ids.ts";
import {
  endedAttemptsOf,
  holderOf,
  holdingsOf,
  withDeletion,
  withHolding,
  type Deletion,
  type Holding,
} from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { isInherited } from "../files/result-files.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Collector } from "../retention/collect.ts";

export interface HoldingsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly collector: Collector;
}

/** The stored record of a task that is neither removed nor deleted. */
export async function listedRecord(
  { replica }: Pick<HoldingsDeps, "replica">,
  id: TaskId,
): Promise<TaskRecord | undefined> {
  const record = replica.rows.get(id) === undefined ? undefined : await replica.fetch(id);
  return record?.removed === false ? record : undefined;
}

/**
 * Makes the record say which of the task's files are on this node's disk, and returns it. Undefined
 * if the task is gone.
 * @throws STORE_UNAVAILABLE
 */
export async function refreshHolding(
  deps: HoldingsDeps,
  id: TaskId,
): Promise<TaskRecord | undefined> {
  const record = await listedRecord(deps, id);
  // Avoid the lock if possible, because it delays updates of a keyed task.
  if (record === undefined || (await changedHolding(deps, record, undefined, [])) === undefined)
    return record;
  return deps.collector.withDeletionLock(id, () => recordHolding(deps, id));
}

/**
 * As `refreshHolding`, for a caller that has the deletion lock. Without the lock, the write could
 * bring back a deleted record. `arrived` is an attempt whose directory was just copied here,
 * and `deletions` are what this node has just deleted.
 */
export async function recordHolding(
  deps: HoldingsDeps,
  id: TaskId,
  arrived?: number,
  deletions: readonly Deletion[] = [],
): Promise<TaskRecord | undefined> {
  const { replica, options } = deps;
  const record = await listedRecord(deps, id);
  if (record === undefined) return undefined;
  const holding = await changedHolding(deps, record, arrived, deletions);
  if (holding === undefined) return record;
  return replica.hold(id, async () => {
    const task = await replica.load(id);
    if (task === undefined || task.working.removed) return undefined;
    const stated = withHolding(task.working, options.nodeId, holding);
    await replica.commit(task, stated);
    return stated;
  });
}

/** Undefined if the record already agrees with the disk. */
async function changedHolding(
  deps: HoldingsDeps,
  record: TaskRecord,
  arrived: number | undefined,
  deletions: readonly Deletion[],
): Promise<Holding | undefined> {
  const { ports, options } = deps;
  const { files } = ports;
  const before = holdingsOf(record).get(options.nodeId) ?? { change: 0, has: [], lost: [] };
  const has: number[] = [];
  const lost: number[] = [];
  for (const attempt of endedAttemptsOf(record)) {
    const isOwn = holderOf(record, attempt) === options.nodeId;
    const isCopy = attempt === arrived || before.has.includes(attempt);
    if (!(await files.hasAttempt(record.id, attempt))) {
      if (isOwn || isCopy || before.lost.includes(attempt)) lost.push(attempt);
    } else if (!isOwn && (isCopy || (await isInherited(deps, record, attempt)))) has.push(attempt);
  }
  const tail = (await files.readTail(record.id))?.attempt;
  const found = {
    change: before.change,
    has,
    lost,
    ...(tail === undefined ? {} : { tail }),
    ...deletedField(before, deletions, lost),
  };
  return sameData(found, before) ? undefined : { ...found, change: before.change + 1 };
}

/** A node that had only the tail of a log has lost no results. */
function deletedField(before: Holding, added: readonly Deletion[], lost: readonly number[]) {
  const deleted = added
    .reduce(withDeletion, before.deleted ?? [])
    .filter(({ what }) => what !== "files" || lost.length > 0);
  return deleted.length === 0 ? {} : { deleted };
}
