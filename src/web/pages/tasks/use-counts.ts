import type { EventView } from "../../../core/events/event.ts";
import { api } from "../../api/request.ts";
import { onTasks, useLoader } from "../../api/use-query.ts";
import { changed, fieldsOf, type Filter, presetOf, presets, queryOf, valueOf } from "./filter.ts";

export interface Counts {
  readonly matching: number;
  /** The matching tasks that a held list does not show yet. */
  readonly newer: number;
}

const live = {
  on: (event: EventView) => onTasks(event) && event.event !== "task:progress",
  keepsPrevious: true,
};

export function countTasks(filter: Filter, signal: AbortSignal): Promise<number> {
  return api("GET /task/?count=true", fieldsOf(filter), undefined, { signal });
}

/** Loads apart from the rows, because counting the matches of a search reads every task. */
export function useCounts(filter: Filter, before: string | undefined): Counts | undefined {
  const query = queryOf(filter);
  async function load(signal: AbortSignal) {
    const [matching, newer] = await Promise.all([
      countTasks(filter, signal),
      before === undefined ? 0 : countTasks(changed(filter, { createdAfter: before }), signal),
    ]);
    return { query, before, matching, newer };
  }
  const { data } = useLoader(`${query} ${before}`, load, live);
  if (data?.query !== query) return undefined;
  return data.before === before ? data : { ...data, newer: 0 };
}

/** By the label of the preset. During a search, only the chosen preset has one: `matching`. */
export function usePresetCounts(
  filter: Filter,
  matching: number | undefined,
): Readonly<Record<string, number>> {
  const isSearch = valueOf(filter, "search") !== "";
  async function load(signal: AbortSignal) {
    const counts: Record<string, number> = {};
    // One at a time, because a browser has only six connections to the node.
    for (const { label, states } of presets)
      counts[label] = await countTasks(changed(filter, { states }), signal);
    return counts;
  }
  const { data } = useLoader(
    isSearch ? undefined : queryOf(changed(filter, { states: "" })),
    load,
    live,
  );
  const chosen = presetOf(filter);
  return {
    ...(!isSearch && data),
    ...(chosen && matching !== undefined && { [chosen.label]: matching }),
  };
}
