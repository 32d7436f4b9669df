import { periodOf, toHoursView } from "../../core/hours/view.ts";
import type { StatsControl } from "../../ports/control/stats.ts";
import type { EnginePorts } from "../base/ports.ts";
import { gatherHours } from "../hours/gather.ts";
import type { HoursDeps } from "../hours/sync.ts";
import type { CurrentStats } from "../stats/current.ts";
import { type FailuresDeps, recentFailures } from "../stats/failures.ts";
import { gatherGpus, type GpusDeps } from "../stats/gpus.ts";
import type { StatsHistory } from "../stats/history.ts";
import { sumOwners } from "../stats/owners.ts";
import { gatherUsage, type UsageDeps } from "../stats/usage.ts";

interface StatsApiDeps extends FailuresDeps, GpusDeps, UsageDeps, HoursDeps {
  readonly ports: EnginePorts;
  readonly statsHistory: StatsHistory;
  readonly currentStats: CurrentStats;
}

export function createStatsApi(deps: StatsApiDeps): StatsControl {
  const { statsHistory, currentStats } = deps;
  return {
    stats: statsHistory.read,
    currentStats,
    recentFailures: () => recentFailures(deps),
    gpus: () => gatherGpus(deps),
    owners: () => sumOwners(deps.replica.rows, deps.ports.clock.now()),
    async hours(query) {
      const period = periodOf(query);
      return toHoursView(await gatherHours(deps), period);
    },
    usage: (ids) => gatherUsage(deps, ids),
  };
}
