// The parameters and results in `ps --group`, and its order with `--sort`.

import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import type { ItemSource } from "../../client/files/items-table.ts";
import { isAboutMember } from "../../client/follow/members.ts";
import { cellsIn, withColumns } from "../../core/group/csv.ts";
import { type RankingView, resultNames } from "../../core/group/results.ts";
import { limits } from "../../core/limits.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import type { Filter } from "../flags/filter.ts";
import { invalidFlag } from "../flags/read-flag.ts";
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

/** The first `limit` members, and the names of all results. @throws COMMAND_INVALID */
export async function bestMembers(
  source: Pick<Client, "ranking">,
  group: TaskView,
  { name, isDescending: descending }: ResultOrder,
  { limit, ...filter }: Filter & { readonly limit: number },
): Promise<RankingView> {
  if (group.private) throw invalidFlag("--sort", name, "the results of this group are private");
  const order = { sort: `result.${name}`, descending } as const;
  return source.ranking(group.id, {
    ...filter,
    ...order,
    limit: Math.min(limit, limits.arrayItemsMax),
  });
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
