import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { ImportedTaskBody } from "../../core/task/exported-task.ts";
import { holderOf } from "../../core/task/holder.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { PackedAttempt } from "../../ports/control/export-import.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";

interface ImportTaskDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly lookup: Lookup;
  readonly keyedSubmitter: KeyedSubmitter;
}

/** A task that was taken in, or that was there. */
export interface TakenTask {
  readonly record: TaskRecord;
  readonly created: boolean;
}

/**
 * Takes in an ended task with its results, which stay on this node. It is closed, so that nobody
 * has to vote on it, here or where it comes from. The record is stored last: what breaks off can be
 * repeated, and what is known changes nothing.
 * @throws TASK_GONE, UPLOAD_INVALID, NODE_SYNCING, STORE_UNAVAILABLE
 */
export function importTask(
  deps: ImportTaskDeps,
  { record, nodes }: ImportedTaskBody,
  archives: AsyncIterable<PackedAttempt>,
): Promise<TakenTask> {
  const { ports, replica, options, keyedSubmitter } = deps;
  const { id } = record;
  return keyedSubmitter.withKeyLock(id, async () => {
    const known =
      (await knownRecord(deps, record)) ?? (await unpackResults(deps, record, archives));
    if (known !== undefined) return { record: known, created: false };
    const imported = { at: ports.clock.now(), node: options.nodeId, names: nodes };
    const taken = { ...record, imported };
    try {
      await replica.commit(replica.begin(taken), taken);
    } catch (error) {
      // It may have come to disk all the same: then its files must be there.
      replica.forget(id);
      throw error;
    }
    return { record: taken, created: true };
  });
}

async function knownRecord(
  deps: ImportTaskDeps,
  { id, origin, boot, seq }: TaskRecord,
): Promise<TaskRecord | undefined> {
  const isGone = deps.gone.has({ origin, boot, seq });
  if (isGone || deps.replica.removed.has(id)) {
    throw new BlanketError(
      "TASK_GONE",
      `${id} was removed from this cluster, and what was removed does not come back; import it into another one.`,
      { id },
    );
  }
  try {
    return await deps.lookup.record(id);
  } catch (error) {
    if (error instanceof BlanketError && error.code === "TASK_UNKNOWN") return undefined;
    throw error;
  }
}

/**
 * Attempts come in order: each moves the one before aside. That takes a while: what its key has
 * made elsewhere meanwhile is returned, and keeps the place.
 */
async function unpackResults(
  deps: ImportTaskDeps,
  record: TaskRecord,
  archives: AsyncIterable<PackedAttempt>,
): Promise<TaskRecord | undefined> {
  const { files } = deps.ports;
  const { id } = record;
  // An import that was not stored has left some.
  await files.remove(id);
  try {
    for await (const { attempt, bytes } of archives) {
      await files.prepare({ id, attempt, files: [], include: [], includeFrom: "/" });
      await files.unpack(id, bytes);
    }
    const made = await knownRecord(deps, record);
    if (made !== undefined) await clearPlace(deps, id);
    return made;
  } catch (error) {
    await clearPlace(deps, id);
    throw error;
  }
}

/** What the key has made meanwhile may have its files there. */
async function clearPlace({ ports, replica, options }: ImportTaskDeps, id: TaskId): Promise<void> {
  const made = replica.live(id)?.working ?? (await replica.fetch(id));
  if (made === undefined || holderOf(made) !== options.nodeId) await ports.files.remove(id);
}
