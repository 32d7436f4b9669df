// Sorts the members of a group on the node, so that a client gets only the rows that it shows.

import { type Ranking, type RankingView, rankedBy } from "../../core/group/results.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { itemView, mixedStates } from "../../core/pack/item-view.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { TaskFilter, TaskPage } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { lagging } from "../groups/availability.ts";
import { showRenumbered } from "../groups/retry/renumbering.ts";
import type { Listing } from "../query/listing.ts";
import { listItems } from "./list-items.ts";
import type { ItemsDeps } from "./read-pack.ts";

interface RankingDeps extends ItemsDeps {
  readonly listing: Listing;
}

/**
 * `filter` selects the current members of `group`. It sorts views and not records, because the
 * order must not reveal a masked value. @throws NODE_SYNCING, NODE_AWAY, FILES_GONE
 */
export async function rankMembers(
  deps: RankingDeps,
  group: TaskRecord,
  filter: TaskFilter,
  ranking: Ranking,
): Promise<RankingView> {
  if (!isGroup(group.decided.spec)) return { total: 0, resultNames: [], members: [] };
  const steps = (await deps.plans.of(group.decided.spec)).map(({ name }) => name);
  const names = new Set<string>();
  let total = 0;
  let kept: readonly TaskView[] = [];
  for await (const rows of selectedRows({ ...deps, sources: new Map() }, group.id, filter)) {
    total += rows.length;
    for (const { result } of rows) for (const name in result) names.add(name);
    kept = kept.concat(rows);
    if (kept.length >= 2 * ranking.limit) kept = rankedBy(kept, ranking, steps);
  }
  return { total, resultNames: [...names].toSorted(), members: rankedBy(kept, ranking, steps) };
}

/** The selected members, with the items of each pack in its place, a page or a pack at a time. */
async function* selectedRows(
  deps: RankingDeps,
  group: TaskId,
  filter: TaskFilter,
): AsyncGenerator<readonly TaskView[]> {
  const { states } = filter;
  const wider = { ...filter, ...(states && { states: [...new Set([...states, ...mixedStates])] }) };
  const isSelected = ({ state }: TaskView) => states?.includes(state) ?? true;
  let page: TaskPage = { limit: limits.listPage, offset: 0, newestFirst: false };
  for (;;) {
    const records = await deps.listing.page(wider, page);
    const last = records.at(-1);
    if (last === undefined) return;
    const packs = records.filter(({ decided }) => decided.spec.member?.pack !== undefined);
    const plain = records.filter(({ decided }) => decided.spec.member?.pack === undefined);
    yield (await showRenumbered(deps, plain, group)).filter(isSelected);
    for (const pack of packs) yield (await itemRows(deps, pack, filter)).filter(isSelected);
    page = { ...page, after: { createdAt: last.createdAt, id: last.id } };
  }
}

/** Each item has the id of the pack that ran it, which is an earlier one if a retry has kept it. */
async function itemRows(
  deps: RankingDeps,
  pack: TaskRecord,
  { types }: TaskFilter,
): Promise<readonly TaskView[]> {
  // Without packs, an array launches no member for an item that it skips.
  const items = (await listItems(deps, pack, { types })).filter(({ state }) => state !== "SKIPPED");
  const rows: TaskView[] = [];
  for (const [id, own] of Map.groupBy(items, ({ task }) => task)) {
    const record = await deps.replica.fetch(id as TaskId);
    if (record === undefined) throw lagging(`the pack ${id}`);
    const view = deps.presenter.show(record);
    for (const item of own) rows.push(itemView(view, item));
  }
  return rows;
}
