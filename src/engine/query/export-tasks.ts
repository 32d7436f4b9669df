import { limits } from "../../core/limits.ts";
import { withoutSummary } from "../../core/record/chain.ts";
import { withoutHoldings } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { unfinishedFormat, type ExportedTask } from "../../core/task/exported-task.ts";
import type { ExportFilter } from "../../core/task/filter.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { withCurrentCheckpoint } from "../execution/current-checkpoint.ts";
import { readWholeBlob } from "../files/blob-text.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import { readFilesToShow, type SubmittedFileDeps } from "../files/submitted-files.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import { outermostGroup } from "../replica/root-task.ts";
import type { Row } from "../replica/rows/row.ts";
import type { TaskPresenter } from "./task-view.ts";

export interface ExportTasksDeps extends SubmittedFileDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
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
  // A group is selected as a whole, so that its counts match its members after an import.
  const isSelected = (row: Row) => matchesFilter(outermostGroup(replica, row), filter);
  const rows = taskStates
    .filter(isFinal)
    .flatMap((state) => replica.rows.bucket(state).filter(isSelected))
    .toSorted((a, b) => a.createdAt - b.createdAt);
  const unfinished = (filter.isAll === true ? (["open", "claimed"] as const) : [])
    .flatMap((bucket) => replica.rows.bucket(bucket).filter(isSelected))
    .toSorted((a, b) => a.createdAt - b.createdAt);
  for (let next = 0; next < rows.length; next += chunkTasks) {
    const ids = rows.slice(next, next + chunkTasks).map(({ id }) => id);
    for (const record of await ports.store.getMany("task", ids)) {
      if (record !== undefined && !record.removed) yield await exportedTask(deps, record);
    }
  }
  for (const { id } of unfinished) {
    const record = replica.live(id)?.published ?? (await replica.fetch(id));
    if (record === undefined || record.removed) continue;
    const task = await exportedUnfinished(deps, record);
    // The line of the group stands for its unfinished members.
    if (task.format === undefined || task.parent === null) yield task;
  }
}

async function exportedUnfinished(
  deps: ExportTasksDeps,
  record: TaskRecord,
): Promise<ExportedTask> {
  const { decided } = record;
  if (decided.value.phase === "CLOSED") return exportedTask(deps, record);
  if (!record.forced) {
    const current = decided.spec.member ? record : await withCurrentCheckpoint(deps, record);
    return { format: unfinishedFormat, ...(await exportedTask(deps, current)) };
  }
  // An operator gave the task up, so it must come back as LOST and not as a task to resume.
  const { seq, n, rev, specHash, ops } = decided.value;
  const value = { phase: "CLOSED", why: "lost", seq: seq + 1, n, rev, specHash, ops } as const;
  return exportedTask(deps, { ...record, decided: { ...decided, value } });
}

/** A task with everything that another cluster needs to import it, except its files. */
export async function exportedTask(
  deps: ExportTasksDeps,
  record: TaskRecord,
): Promise<ExportedTask> {
  const plan = await planOf(deps, record);
  await readFilesToShow(deps, [record.decided.spec], "local");
  return {
    ...deps.presenter.show(record),
    record: withoutSummary(withoutHoldings(record)),
    nodes: ownerNames(deps, record),
    ...(plan === undefined ? {} : { plan }),
  };
}

/** Undefined also if no reachable node has the plan, or if it does not fit in a line. */
async function planOf(deps: ExportTasksDeps, record: TaskRecord): Promise<string | undefined> {
  const { workflow, files } = record.decided.spec;
  const file = files.find(({ sha256 }) => sha256 === workflow?.plan);
  if (file === undefined) return undefined;
  await fetchBlobs(deps, [file], [record.origin]);
  if (!(await deps.ports.files.hasBlob(file.sha256))) return undefined;
  const plan = new TextDecoder().decode(await readWholeBlob(deps.ports, file.sha256));
  const { length } = new TextEncoder().encode(JSON.stringify(plan));
  return length <= limits.exportedPlanBytesMax ? plan : undefined;
}

function matchesFilter(
  { type, finishedAt }: Row,
  { finishedAfter = 0, types, isAll = false }: ExportFilter,
): boolean {
  if (types?.includes(type) === false) return false;
  return finishedAt === 0 ? isAll : finishedAt >= finishedAfter;
}

/** The names of the nodes that a task ran on, by id. */
export function ownerNames({ members }: Pick<ExportTasksDeps, "members">, record: TaskRecord) {
  const {
    started,
    imported,
    decided: { value },
  } = record;
  const last = "owner" in value && value.owner !== undefined ? [value.owner] : [];
  const ids = [...Object.values(started).map(({ node }) => node), ...last];
  return Object.fromEntries(ids.map((id) => [id, imported?.names[id] ?? members.nameOf(id)]));
}
