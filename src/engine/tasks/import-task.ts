import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { hasGone } from "../../core/register/gone.ts";
import type { ImportedTaskBody } from "../../core/task/exported-task.ts";
import { holderOf } from "../../core/task/holder.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { PackedAttempt } from "../../ports/control.ts";
import type { EngineContext } from "../context.ts";
import { findRecord } from "../replication/lookup.ts";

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
  context: EngineContext,
  { record, nodes }: ImportedTaskBody,
  archives: AsyncIterable<PackedAttempt>,
): Promise<TakenTask> {
  const { ports, replica, options, keyLocks } = context;
  const { id } = record;
  return keyLocks.run(id, async () => {
    const known =
      (await knownRecord(context, record)) ?? (await unpackResults(context, record, archives));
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
  context: EngineContext,
  { id, origin, boot, seq }: TaskRecord,
): Promise<TaskRecord | undefined> {
  const isGone = hasGone(context.gone.get(origin) ?? {}, boot, seq);
  if (isGone || context.replica.removed.has(id)) {
    throw new BlanketError(
      "TASK_GONE",
      `${id} was removed from this cluster, and what was removed does not come back; import it into another one.`,
      { id },
    );
  }
  try {
    return await findRecord(context, id);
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
  context: EngineContext,
  record: TaskRecord,
  archives: AsyncIterable<PackedAttempt>,
): Promise<TaskRecord | undefined> {
  const { files } = context.ports;
  const { id } = record;
  // An import that was not stored has left some.
  await files.remove(id);
  try {
    for await (const { attempt, bytes } of archives) {
      await files.prepare({ id, attempt, files: [], include: [], includeFrom: "/" });
      await files.unpack(id, bytes);
    }
    const made = await knownRecord(context, record);
    if (made !== undefined) await clearPlace(context, id);
    return made;
  } catch (error) {
    await clearPlace(context, id);
    throw error;
  }
}

/** What the key has made meanwhile may have its files there. */
async function clearPlace({ ports, replica, options }: EngineContext, id: TaskId): Promise<void> {
  const made = replica.live(id)?.working ?? (await replica.fetch(id));
  if (made === undefined || holderOf(made) !== options.nodeId) await ports.files.remove(id);
}
