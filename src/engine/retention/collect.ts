import type { NodeId, TaskId } from "../../core/ids.ts";
import { addGone } from "../../core/register/gone.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { StoreOperation } from "../../ports/store.ts";
import { errorMessage, type EngineContext } from "../context.ts";
import { removeFiles } from "../files/remove-files.ts";
import { isArchivedHere, archiveTask } from "./archive-task.ts";

/** Until a task that could not be kept is tried again. */
const keepAgainMs = 10 * 60_000;

/**
 * Whether a task is still the one to be collected, seconds or minutes after it was chosen: its key
 * may have made another one under the same id. `record` is on disk; undefined: it can't be read.
 */
export type IsMeant = (id: TaskId, record: TaskRecord | undefined) => boolean;

/** One that can't be kept stays for now, unless its key has another one that needs its place. */
export async function collectTasks(
  context: EngineContext,
  ids: readonly TaskId[],
  isMeant: IsMeant,
  isInTheWay: (record: TaskRecord) => boolean = () => false,
): Promise<void> {
  const { deletionLocks, ports } = context;
  const kept = new Set<TaskId>();
  for (const record of await ports.store.getMany("task", ids)) {
    if (record === undefined || !isArchivedHere(context, record)) continue;
    const { id } = record;
    kept.add(id);
    // At one go: whoever waits for its place finds it gone, and does not keep it once more.
    await deletionLocks.run(id, async () => {
      const isKept = await keep(context, id, isMeant);
      if (isKept || isInTheWay(record)) await removeAll(context, [id], isMeant);
    });
  }
  const others = ids.filter((id) => !kept.has(id));
  if (others.length > 0)
    await deletionLocks.runAll(others, () => removeAll(context, others, isMeant));
}

/** False where that failed. */
async function keep(context: EngineContext, id: TaskId, isMeant: IsMeant): Promise<boolean> {
  const { archiveRetryAt, ports } = context;
  const [record] = await ports.store.getMany("task", [id]);
  try {
    if (record !== undefined && isMeant(id, record)) await archiveTask(context, record);
    return true;
  } catch (error) {
    if (!archiveRetryAt.has(id)) {
      ports.log.warn("an ended task could not be kept", { task: id, reason: errorMessage(error) });
    }
    archiveRetryAt.set(id, ports.clock.monotonic() + keepAgainMs);
    return false;
  }
}

/** Whether it could not be kept a short while ago: to pack its files in vain takes long. */
export function isArchiveRetryPending(
  { archiveRetryAt, ports }: EngineContext,
  id: TaskId,
): boolean {
  return (archiveRetryAt.get(id) ?? 0) > ports.clock.monotonic();
}

/**
 * The numbers of what goes are kept for ever, in the same batch: none of it can come back. Results
 * go first: once the record is gone its key is free, and a new task may use their place.
 */
async function removeAll(
  context: EngineContext,
  chosen: readonly TaskId[],
  isMeant: IsMeant,
): Promise<void> {
  const { ports, replica, trie, votes, archiveRetryAt } = context;
  const found = await ports.store.getMany("task", chosen);
  const going = chosen
    .map((id, index) => ({ id, record: found[index] }))
    .filter(({ id, record }) => isMeant(id, record));
  if (going.length === 0) return;
  const records = going.flatMap(({ record }) => record ?? []);
  for (const { id } of records) await removeFiles(context, id);
  const numbers = new Map(
    records.map((record) => [record.origin, numberGone(context, record.origin, record)]),
  );
  await ports.store.write([...records.flatMap(deletions), ...numbers.values()]);
  for (const { id } of going) {
    replica.forget(id);
    replica.drop(id);
    trie.remove(id);
    votes.forget(id);
    archiveRetryAt.delete(id);
  }
}

function deletions({ id, chain }: TaskRecord): readonly StoreOperation[] {
  const registers = [...chain.keys()].map((epoch): StoreOperation => {
    return { kind: "delete", table: "register", key: `${id}/${epoch}` };
  });
  return [{ kind: "delete", table: "task", key: id }, ...registers];
}

/** Notes that a number of this origin is gone; the write that makes it so on disk. */
export function numberGone(
  { gone }: Pick<EngineContext, "gone">,
  origin: NodeId,
  { boot, seq }: Pick<TaskRecord, "boot" | "seq">,
): StoreOperation {
  const value = addGone(gone.get(origin) ?? {}, boot, seq);
  gone.set(origin, value);
  return { kind: "put", table: "gone", key: origin, value };
}
