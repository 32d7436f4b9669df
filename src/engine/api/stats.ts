import type { StatsControl } from "../../ports/control/stats.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { CurrentStats } from "../stats/current.ts";
import type { StatsHistory } from "../stats/history.ts";
import { sumOwners } from "../stats/owners.ts";
import { gatherUsage, type UsageDeps } from "../stats/usage.ts";

interface StatsApiDeps extends UsageDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly statsHistory: StatsHistory;
  readonly currentStats: CurrentStats;
}

export function createStatsApi(deps: StatsApiDeps): StatsControl {
  const { statsHistory, currentStats } = deps;
  return {
    stats: statsHistory.read,
    currentStats,
    owners: () => sumOwners(deps.replica.rows, deps.ports.clock.now()),
    usage: (ids) => gatherUsage(deps, ids),
  };
}
