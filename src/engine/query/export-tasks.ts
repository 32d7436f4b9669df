import { unfinishedFormat, type ExportedTask } from "../../core/task/exported-task.ts";
import type { ExportFilter } from "../../core/task/filter.ts";
import { withoutHoldings } from "../../core/task/holder.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/task-index.ts";
import type { TaskPresenter } from "./task-view.ts";

interface ExportTasksDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly members: Members;
  readonly presenter: TaskPresenter;
}

/** Records per store read. */
const chunkTasks = 100;

/**
 * Yields finished tasks, oldest first, and then unfinished ones if asked. An older importer
 * therefore takes all that it can before it refuses a line. Records are read later than the list of
 * tasks is made, so this is not a snapshot.
 */
export async function* exportTasks(
  deps: ExportTasksDeps,
  filter: ExportFilter,
): AsyncGenerator<ExportedTask> {
  const { replica, ports } = deps;
  const rows = taskStates
    .filter(isFinal)
    .flatMap((state) => replica.rows.bucket(state).filter((row) => matchesFilter(row, filter)))
    .toSorted((a, b) => a.createdAt - b.createdAt);
  const unfinished = (filter.isAll === true ? (["open", "claimed"] as const) : [])
    .flatMap((bucket) => replica.rows.bucket(bucket))
    .filter(({ type }) => filter.types?.includes(type) ?? true)
    .toSorted((a, b) => a.createdAt - b.createdAt);
  for (let next = 0; next < rows.length; next += chunkTasks) {
    const ids = rows.slice(next, next + chunkTasks).map(({ id }) => id);
    for (const record of await ports.store.getMany("task", ids)) {
      if (record !== undefined && !record.removed) yield exportedTask(deps, record);
    }
  }
  for (const { id } of unfinished) {
    const record = replica.live(id)?.published ?? (await replica.fetch(id));
    if (record !== undefined && !record.removed) yield exportedUnfinished(deps, record);
  }
}

function exportedUnfinished(deps: ExportTasksDeps, record: TaskRecord): ExportedTask {
  const { decided } = record;
  if (decided.value.phase === "CLOSED") return exportedTask(deps, record);
  if (!record.forced) return { format: unfinishedFormat, ...exportedTask(deps, record) };
  // An operator gave the task up, so it must come back as LOST and not as a task to resume.
  const { seq, n, rev, specHash, ops } = decided.value;
  const value = { phase: "CLOSED", why: "lost", seq: seq + 1, n, rev, specHash, ops } as const;
  return exportedTask(deps, { ...record, decided: { ...decided, value } });
}

/** A task with everything that another cluster needs to import it, except its files. */
export function exportedTask(
  { members, presenter }: ExportTasksDeps,
  record: TaskRecord,
): ExportedTask {
  const names = ownersOf(record).map((id) => {
    return [id, record.imported?.names[id] ?? members.nameOf(id)] as const;
  });
  return {
    ...presenter.show(record),
    record: withoutHoldings(record),
    nodes: Object.fromEntries(names),
  };
}

function matchesFilter(
  { type, finishedAt }: Row,
  { finishedAfter = 0, types }: ExportFilter,
): boolean {
  return finishedAt >= finishedAfter && (types === undefined || types.includes(type));
}

function ownersOf({ started, decided: { value } }: TaskRecord) {
  const last = value.phase === "CLOSED" && value.owner !== undefined ? [value.owner] : [];
  return [...new Set([...Object.values(started).map(({ node }) => node), ...last])];
}
