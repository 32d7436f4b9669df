import type { CurrentStatsView, StatsQuery, StatsView } from "../../core/stats/view.ts";

/** Statistics about the tasks of the whole cluster. */
export interface StatsControl {
  /** @throws QUERY_INVALID */
  stats(query: StatsQuery): StatsView;
  currentStats(): CurrentStatsView;
}
