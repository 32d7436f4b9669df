import type { StatsControl } from "../../ports/control/stats.ts";
import type { CurrentStats } from "../stats/current.ts";
import type { StatsHistory } from "../stats/history.ts";

interface StatsApiDeps {
  readonly statsHistory: StatsHistory;
  readonly currentStats: CurrentStats;
}

export function createStatsApi({ statsHistory, currentStats }: StatsApiDeps): StatsControl {
  return { stats: statsHistory.read, currentStats };
}
