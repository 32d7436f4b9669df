import type { CurrentStatsView, StatsQuery, StatsView } from "../core/stats/view.ts";
import type { Http } from "./http.ts";

export interface StatsRequests {
  /** Counts and durations of the cluster's tasks over the last hour, day or week. */
  stats(query?: StatsQuery): Promise<StatsView>;
  /** Counts the running, HELD and waiting tasks, and those that no live node can run. */
  currentStats(): Promise<CurrentStatsView>;
}

export function statsRequests(http: Http): StatsRequests {
  return {
    stats({ range = "hour", type } = {}) {
      const query = new URLSearchParams({ range, ...(type !== undefined && { type }) });
      return http.json({ method: "GET", path: `/stats?${query.toString()}` });
    },
    currentStats: () => http.json({ method: "GET", path: "/stats/current" }),
  };
}
