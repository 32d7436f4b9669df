import type { TaskId } from "../../core/ids.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { StoreOperation } from "../../ports/store.ts";
import { type KeyedQueue, createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Votes } from "../consensus/votes.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { Members } from "../membership/members.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import { isArchivedHere, archiveTask } from "./archive-task.ts";

interface CollectorDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly trie: DigestTrie;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly votes: Votes;
  readonly presenter: TaskPresenter;
}

/** Until a task that could not be kept is tried again. */
const keepAgainMs = 10 * 60_000;

/**
 * Whether a task is still the one to be collected, seconds or minutes after it was chosen: its key
 * may have made another one under the same id. `record` is on disk; undefined: it can't be read.
 */
export type IsMeant = (id: TaskId, record: TaskRecord | undefined) => boolean;

/** Deletes ended tasks from this node, after archiving those whose type asks for that. */
export interface Collector {
  /** A task that cannot be archived stays for now, unless `isInTheWay` of its key's next task. */
  collect(
    ids: readonly TaskId[],
    isMeant: IsMeant,
    isInTheWay?: (record: TaskRecord) => boolean,
  ): Promise<void>;
  /** Whether archiving failed recently. Packing the files again at once would be slow and futile. */
  isArchiveRetryPending(id: TaskId): boolean;
  /** Per-task lock held during deletion, because the same idempotency key can recreate this id. */
  withDeletionLock<T>(id: TaskId, work: () => Promise<T>): Promise<T>;
  isDeleting(id: TaskId): boolean;
}

interface State {
  readonly deps: CollectorDeps;
  readonly deletionLocks: KeyedQueue<TaskId>;
  /** When to retry tasks that could not be archived, in monotonic milliseconds. */
  readonly archiveRetryAt: Map<TaskId, number>;
}

export function createCollector(deps: CollectorDeps): Collector {
  const state: State = { deps, deletionLocks: createKeyedQueue(), archiveRetryAt: new Map() };
  return {
    collect: (ids, isMeant, isInTheWay) => collect(state, ids, isMeant, isInTheWay),
    isArchiveRetryPending: (id) =>
      (state.archiveRetryAt.get(id) ?? 0) > deps.ports.clock.monotonic(),
    withDeletionLock: state.deletionLocks.run,
    isDeleting: state.deletionLocks.isBusy,
  };
}

async function collect(
  state: State,
  ids: readonly TaskId[],
  isMeant: IsMeant,
  isInTheWay: (record: TaskRecord) => boolean = () => false,
): Promise<void> {
  const { deps, deletionLocks } = state;
  const { ports } = deps;
  const kept = new Set<TaskId>();
  for (const record of await ports.store.getMany("task", ids)) {
    if (record === undefined || !isArchivedHere(deps, record)) continue;
    const { id } = record;
    kept.add(id);
    // At one go: whoever waits for its place finds it gone, and does not keep it once more.
    await deletionLocks.run(id, async () => {
      const isKept = await keep(state, id, isMeant);
      if (isKept || isInTheWay(record)) await removeAll(state, [id], isMeant);
    });
  }
  const others = ids.filter((id) => !kept.has(id));
  if (others.length > 0)
    await deletionLocks.runAll(others, () => removeAll(state, others, isMeant));
}

/** False where that failed. */
async function keep(
  { deps, archiveRetryAt }: State,
  id: TaskId,
  isMeant: IsMeant,
): Promise<boolean> {
  const { ports } = deps;
  const [record] = await ports.store.getMany("task", [id]);
  try {
    if (record !== undefined && isMeant(id, record)) await archiveTask(deps, record);
    return true;
  } catch (error) {
    if (!archiveRetryAt.has(id)) {
      ports.log.warn("an ended task could not be kept", { task: id, reason: errorMessage(error) });
    }
    archiveRetryAt.set(id, ports.clock.monotonic() + keepAgainMs);
    return false;
  }
}

/**
 * The numbers of what goes are kept for ever, in the same batch: none of it can come back. Results
 * go first: once the record is gone its key is free, and a new task may use their place.
 */
async function removeAll(
  { deps, archiveRetryAt }: State,
  chosen: readonly TaskId[],
  isMeant: IsMeant,
): Promise<void> {
  const { ports, replica, trie, votes } = deps;
  const found = await ports.store.getMany("task", chosen);
  const going = chosen
    .map((id, index) => ({ id, record: found[index] }))
    .filter(({ id, record }) => isMeant(id, record));
  if (going.length === 0) return;
  const records = going.flatMap(({ record }) => record ?? []);
  for (const { id } of records) await removeFiles(deps, id);
  const numbers = new Map(records.map((record) => [record.origin, deps.gone.add(record)]));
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
