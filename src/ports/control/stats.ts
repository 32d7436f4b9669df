import type { OwnerView } from "../../core/access/owner.ts";
import type { GpusView } from "../../core/gpu/view.ts";
import type { HoursQuery, HoursView } from "../../core/hours/view.ts";
import type { TaskId } from "../../core/ids.ts";
import type {
  CurrentStatsView,
  FailuresView,
  StatsQuery,
  StatsView,
} from "../../core/stats/view.ts";
import type { UsageView } from "../../core/task/usage-view.ts";

/** Statistics about the tasks of the whole cluster. */
export interface StatsControl {
  /** @throws QUERY_INVALID */
  stats(query: StatsQuery): StatsView;
  currentStats(): CurrentStatsView;
  recentFailures(): Promise<FailuresView>;
  /** Asks the nodes that have GPUs. */
  gpus(): Promise<GpusView>;
  /** Sorted by name. */
  owners(): readonly OwnerView[];
  /** Asks all live nodes. @throws QUERY_INVALID, STORE_UNAVAILABLE */
  hours(query: HoursQuery): Promise<HoursView>;
  /** Asks the nodes that run these tasks. Other ids are ignored. */
  usage(ids: readonly TaskId[]): Promise<UsageView>;
}
