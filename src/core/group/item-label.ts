// How people tell the members of an array apart. A table's item is only its first column.

import type { Progress } from "../spec/progress.ts";
import type { TaskView } from "../task/task-view.ts";
import type { Items } from "./items.ts";

/** Reading more rows would delay the first members. */
const rowsComparedMax = 10_000;
/** The names are stored in the group's spec, for each of its arrays. */
const columnsMax = 3;
const nameCharactersMax = 64;

/** Notes in the step's tally which further columns tell apart the rows that have the same item. */
export function withColumns(progress: Progress, step: number, items: Items | undefined): Progress {
  const tally = progress.tallies[step];
  const names = Object.keys(items?.count ? items.at(0).variables : {});
  if (tally === undefined || items === undefined || names.length < 2) return progress;
  const length = Math.min(items.count, rowsComparedMax);
  const rows = Array.from({ length }, (_, position) => items.at(position));
  const columns: string[] = [];
  let labels = rows.map(({ text }) => text);
  let distinct = new Set(labels).size;
  for (const name of names.filter((each) => each.length <= nameCharactersMax)) {
    if (distinct === length || columns.length === columnsMax) break;
    const longer = labels.map((label, at) => `${label}\0${rows[at]?.variables[name]}`);
    const { size } = new Set(longer);
    if (size === distinct) continue;
    columns.push(name);
    labels = longer;
    distinct = size;
  }
  if (columns.length === 0) return progress;
  return { ...progress, tallies: { ...progress.tallies, [step]: { ...tally, columns } } };
}

/** Such as `liver, lane=2`. Null if it would only repeat the index, as in a range. */
export function itemLabel(
  { item, index, defaultEnv, pack }: TaskView,
  columns: readonly string[] = [],
): string | null {
  if (item === null || pack) return item;
  const cells = columns.flatMap((name) =>
    Object.hasOwn(defaultEnv, name) ? `${name}=${defaultEnv[name]}` : [],
  );
  return cells.length === 0 && item === String(index) ? null : [item, ...cells].join(", ");
}
