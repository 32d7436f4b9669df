import type { ExportedTask } from "../../core/task/exported-task.ts";
import type { ExportFilter } from "../../core/task/filter.ts";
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

/** Records that are read from disk at once. */
const chunkTasks = 100;

/** Tasks that have ended, oldest first, as they are when their turn comes. */
export async function* exportTasks(
  deps: ExportTasksDeps,

  filter: ExportFilter,
): AsyncGenerator<ExportedTask> {
  const { replica, ports } = deps;
  const rows = taskStates
    .filter(isFinal)
    .flatMap((state) => replica.rows.bucket(state).filter((row) => isAsked(row, filter)))
    .toSorted((a, b) => a.createdAt - b.createdAt);
  for (let next = 0; next < rows.length; next += chunkTasks) {
    const ids = rows.slice(next, next + chunkTasks).map(({ id }) => id);
    for (const record of await ports.store.getMany("task", ids)) {
      if (record !== undefined && !record.removed) yield exportedTask(deps, record);
    }
  }
}

/** An ended task with all that another cluster needs of it, but its files. */
export function exportedTask(
  { members, presenter }: ExportTasksDeps,

  record: TaskRecord,
): ExportedTask {
  const names = ownersOf(record).map((id) => {
    return [id, record.imported?.names[id] ?? members.nameOf(id)] as const;
  });
  return { ...presenter.show(record), record, nodes: Object.fromEntries(names) };
}

function isAsked({ type, finishedAt }: Row, { finishedAfter = 0, types }: ExportFilter): boolean {
  return finishedAt >= finishedAfter && (types === undefined || types.includes(type));
}

function ownersOf({ started, decided: { value } }: TaskRecord) {
  const last = value.phase === "CLOSED" && value.owner !== undefined ? [value.owner] : [];
  return [...new Set([...Object.values(started).map(({ node }) => node), ...last])];
}
