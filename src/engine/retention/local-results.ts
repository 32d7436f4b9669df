import type { TaskId } from "../../core/ids.ts";
import type { Deletion } from "../../core/record/holder.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import { removeFiles } from "../files/remove-files.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import type { Collector } from "./collect.ts";

interface LocalResultsDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly collector: Collector;
}

/** Says in a task's record what this node has just deleted. */
export type NoteDeletion = (
  task: Pick<Row, "id" | "createdAt">,
  deletion: Omit<Deletion, "at">,
) => void;

/**
 * The ended tasks that have files on this node. It reads the disk again only after records have
 * changed. It also works while the store is unavailable, because these files may have filled the
 * disk.
 */
export interface LocalResults {
  /** False while it is not certain which tasks have ended. */
  areKnown(): boolean;
  /** Increases whenever the list or a size may have changed. */
  version(): number;
  /** In the order of their ends. */
  list(): Promise<readonly Row[]>;
  /** Tests whether a task is in `list`, without the cost of sorting that. */
  listedTest(): Promise<(id: TaskId) => boolean>;
  bytesOf(id: TaskId): Promise<number>;
  /** Calls `change` under the task's deletion lock, unless it is gone or runs again. */
  alter<T>(row: Row, change: () => Promise<T>): Promise<T | undefined>;
  /** Deletes the task's files, keeps its record, and returns the space that this has freed. */
  remove(row: Row, why: Deletion["why"]): Promise<number>;
  readonly note: NoteDeletion;
}

export function createLocalResults(deps: LocalResultsDeps, note: NoteDeletion): LocalResults {
  const { ports, session, replica, collector } = deps;
  const { files } = ports;
  /** Every task with files here. A size is undefined until it is measured. */
  let sizes = new Map<TaskId, number | undefined>();
  let version = 0;
  let listedVersion = -1;
  /** Files that could not be deleted count as empty, so that no others are deleted for them. */
  const stuck = new Set<TaskId>();

  function changed(id: TaskId): void {
    version += 1;
    if (sizes.has(id)) sizes.set(id, undefined);
  }

  async function refresh(): Promise<void> {
    if (listedVersion === version) return;
    const startedIn = version;
    sizes = new Map((await files.ids()).map((id) => [id, sizes.get(id)]));
    for (const id of stuck) if (!sizes.has(id)) stuck.delete(id);
    listedVersion = startedIn;
  }

  async function bytesOf(id: TaskId): Promise<number> {
    if (stuck.has(id)) return 0;
    const bytes = sizes.get(id) ?? (await files.usedBytes(id, true));
    sizes.set(id, bytes);
    return bytes;
  }

  const alter: LocalResults["alter"] = ({ id, createdAt }, change) =>
    collector.withDeletionLock(id, async () => {
      // Its key may have created a new task meanwhile.
      if (endedRow(deps, id)?.createdAt !== createdAt) return undefined;
      return change().finally(() => changed(id));
    });

  replica.onPublished(({ record }) => {
    if (record.decided.value.phase === "CLOSED" || record.forced) changed(record.id);
  });

  return {
    areKnown: () =>
      session.phase === "storeless" || (session.phase === "ready" && session.isRecovered),
    version: () => version,
    async list() {
      await refresh();
      const rows = [...sizes.keys()].flatMap((id) => endedRow(deps, id) ?? []);
      return rows.toSorted((a, b) => a.finishedAt - b.finishedAt);
    },
    async listedTest() {
      await refresh();
      return (id) => sizes.has(id) && endedRow(deps, id) !== undefined;
    },
    bytesOf,
    alter,
    remove: (row, why) => remove(deps, { bytesOf, alter, note }, stuck, row, why),
    note,
  };
}

async function remove(
  deps: LocalResultsDeps,
  { bytesOf, alter, note }: Pick<LocalResults, "bytesOf" | "alter" | "note">,
  stuck: Set<TaskId>,
  row: Row,
  why: Deletion["why"],
): Promise<number> {
  const { id, type, createdAt } = row;
  if (stuck.has(id)) return 0;
  const bytes = await bytesOf(id);
  const outcome = await alter(row, () => removeFiles(deps, id));
  if (outcome === undefined) return 0;
  // A failed deletion may have taken some of the files.
  note({ id, createdAt }, { what: "files", why });
  if (outcome === "left") {
    stuck.add(id);
    return 0;
  }
  deps.ports.log.info("deleted the files of an ended task to free space", {
    task: id,
    type,
    bytes,
    why,
  });
  return bytes;
}

/** An attempt that was given up counts as ended, but may still be running here. */
function endedRow({ replica, runs }: LocalResultsDeps, id: TaskId): Row | undefined {
  const row = replica.rows.get(id);
  return row?.finishedAt && runs.ofTask(id).length === 0 ? row : undefined;
}
