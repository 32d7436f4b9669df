// Which tasks could have read a copy of a data set while it was damaged.

import type { NodeId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";
import { finishedAt } from "../task/leaves-at.ts";
import type { DataDamage } from "./data-set.ts";

/** A command's time on a node, in Unix milliseconds. `to` is infinite while it runs. */
export interface Stay {
  readonly node: NodeId;
  readonly from: number;
  readonly to: number;
}

export function overlaps(stay: Stay, damage: DataDamage): boolean {
  return stay.node === damage.node && stay.from <= damage.to && damage.from <= stay.to;
}

/** The attempts that the task's results come from: the last one, or with a checkpoint all. */
export function staysOf(record: TaskRecord): readonly Stay[] {
  const starts = Object.entries(record.started);
  const stays = starts.map(([attempt, { node, at }], index) => {
    // An attempt that was lost has no end of its own.
    const end = record.ended[Number(attempt)]?.at ?? starts[index + 1]?.[1].at;
    return { node, from: at, to: end ?? (finishedAt(record) || Infinity) };
  });
  return record.checkpoint === undefined ? stays.slice(-1) : stays;
}
