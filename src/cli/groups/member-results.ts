// The parameters and results in `ps --group`, and its order with `--sort`.

import { hasCode } from "../../client/failures.ts";
import type { ItemSource } from "../../client/files/items-table.ts";
import { isAboutMember } from "../../client/follow/members.ts";
import { cellsIn, withColumns } from "../../core/group/csv.ts";
import { resultNames, sortedByCell } from "../../core/group/results.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { displayWidth, fit } from "../present/width.ts";
import type { ResultOrder } from "../ps/ps.ts";

/** The variables of each step's matrix or table. The step of an array is null. */
export type ParameterNames = ReadonlyMap<string | null, readonly string[]>;

export interface ValueColumn {
  readonly kind: "parameter" | "result";
  readonly name: string;
  /** The heading, and then a cell for each member. */
  readonly cells: readonly string[];
}

const fixedHeadings = ["ID", "STEP", "INDEX", "ITEM", "STATE", "NODE", "RAN"];
/** Any double fits, so that no number loses its exponent. */
const valueColumnsMax = 24;

/** The first `count` of all members, and the names of all results. @throws COMMAND_INVALID */
export async function bestMembers(
  members: AsyncIterable<TaskView>,
  { name, isDescending }: ResultOrder,
  count: number,
): Promise<{ readonly members: readonly TaskView[]; readonly names: readonly string[] }> {
  const cellOf = ({ result }: TaskView) => cellsIn(result ?? {}, [name])[0];
  const best = (all: TaskView[]) => sortedByCell(all, cellOf, isDescending).slice(0, count);
  const names = new Set<string>();
  let kept: TaskView[] = [];
  for await (const member of members) {
    if (member.private) throw invalidFlag("--sort", name, "the results of this group are private");
    if (member.pack) {
      const why = `the node cannot list the items of the pack ${shortId(member.id)}; try another node`;
      throw invalidFlag("--sort", name, why);
    }
    for (const one in member.result) names.add(one);
    kept.push(member);
    if (kept.length >= 2 * count) kept = best(kept);
  }
  return { members: best(kept), names: [...names].toSorted() };
}

/** Otherwise the first member would pass for the best. @throws COMMAND_INVALID */
export function assertSorted({ name }: ResultOrder, names: readonly string[]): void {
  if (names.includes(name)) return;
  const advice =
    names.length === 0
      ? `a member must write ${name}=VALUE to $BLANKET_OUTPUT, and end`
      : `use one of ${names.join(", ")}`;
  throw invalidFlag("--sort", name, harmless(`no selected member has this result; ${advice}`));
}

/** Covers the arrays that have results. If the node cannot tell, the table shows their items. */
export async function readParameterNames(
  source: ItemSource,
  id: string,
  members: readonly TaskView[],
): Promise<ParameterNames> {
  const names = new Map<string | null, readonly string[]>();
  for (const { step, index, result } of members) {
    if (index === null || !result || names.has(step)) continue;
    const query = { ...(step !== null && { step }), limit: 1, items: true };
    const view = await source.members?.(id, query).catch((error: unknown) => {
      if (!hasCode(error, "NODE_SYNCING") && !isAboutMember(error)) throw error;
    });
    names.set(step, Object.keys(view?.members[0]?.variables ?? {}));
  }
  return names;
}

export function valueColumns(
  members: readonly TaskView[],
  byStep: ParameterNames,
): readonly ValueColumn[] {
  const parameters = [...new Set([...byStep.values()].flat())];
  const results = resultNames(members);
  const headings = withColumns(withColumns(fixedHeadings, parameters, "row_"), results, "result_");
  const rows = [
    headings.slice(fixedHeadings.length),
    ...members.map(({ defaultEnv, result }) =>
      cellsIn(defaultEnv, parameters).concat(cellsIn(result ?? {}, results)),
    ),
  ];
  return [...parameters, ...results].map((name, place) => ({
    kind: place < parameters.length ? "parameter" : "result",
    name,
    cells: rows.map((row) => harmless(row[place] ?? "") || "-"),
  }));
}

/** The width of a column, with the gap after it. */
export function columnWidth(cells: readonly string[]): number {
  return cells.reduce((most, cell) => Math.max(most, displayWidth(cell)), 0) + 2;
}

/** The columns that fit into `room`. One result always stays: `sortedBy`, or else the first. */
export function fitColumns(
  all: readonly ValueColumn[],
  room: number,
  sortedBy: string | undefined,
): readonly ValueColumn[] {
  const columns = all.map(({ kind, name, cells }) => ({
    kind,
    name,
    cells: cells.map((cell) => fit(cell, valueColumnsMax)),
  }));
  const results = columns.filter(({ kind }) => kind === "result");
  const main = results.find(({ name }) => name === sortedBy) ?? results[0];
  let left = room - columnWidth(main?.cells ?? []);
  return columns.filter((column) => {
    if (column === main) return true;
    const width = columnWidth(column.cells);
    if (width > left) return false;
    left -= width;
    return true;
  });
}
