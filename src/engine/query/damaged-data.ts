import { overlaps, type Stay, staysOf } from "../../core/data/damaged-reads.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { Replica } from "../replica/replica.ts";

interface DamagedDataDeps {
  readonly dataIndex: DataIndex;
  readonly replica: Pick<Replica, "rows">;
}

/** A workflow run is not marked, because its rows do not say which step has which data. */
export function withDamagedData(
  deps: DamagedDataDeps,
  record: TaskRecord,
  view: TaskView,
): TaskView {
  const { spec } = record.decided;
  if (spec.data === undefined || spec.workflow !== undefined) return view;
  const damaged = spec.data.filter((use) => {
    const version = deps.dataIndex.find(use);
    if (version?.damage === undefined || version.tree !== use.tree) return false;
    const { damage } = version;
    const stays = isGroup(spec) ? staysOfMembers(deps, record) : staysOf(record);
    return stays.some((stay) => damage.some((each) => overlaps(stay, each)));
  });
  if (damaged.length === 0) return view;
  return { ...view, damagedData: [...new Set(damaged.map(referenceText))] };
}

function staysOfMembers({ replica }: DamagedDataDeps, group: TaskRecord): readonly Stay[] {
  const { resources } = group.decided.spec;
  const { cpus = 1 } = resources ? toResourcesView(resources) : {};
  return [...replica.rows.membersOf(group.id)].flatMap(({ record, node, finishedAt, cpuMs }) => {
    if (record !== undefined) return staysOf(record);
    // The row of an ended member has only its end, and the run time of its attempts.
    return node === undefined ? [] : { node, from: finishedAt - cpuMs / cpus, to: finishedAt };
  });
}
