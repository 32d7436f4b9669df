import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { traitsOf } from "../../core/record/kind.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { countChange, countTimes, type TaskTimes } from "../../core/stats/count-record.ts";
import { createTimeline, readTimelines, tidy, type Timeline } from "../../core/stats/timeline.ts";
import type { StatsQuery, StatsView } from "../../core/stats/view.ts";
import type { Clock } from "../../ports/clock.ts";

/**
 * Counts and durations of the cluster's tasks over the last week. It is built from the records as
 * they are loaded or published, so nothing else needs to be stored.
 */
export interface StatsHistory {
  /** `before` is the version of the record that was last passed here, if any. */
  put(record: TaskRecord, before?: TaskRecord): void;
  /** Counts an ended task whose record has not been read. */
  putEnded(type: string, times: TaskTimes, now: number): void;
  /** @throws QUERY_INVALID if the type is not counted on its own */
  read(query: StatsQuery): StatsView;
  reset(): void;
}

/** Submitted files share one timeline, so that they cannot use up those of stored types. */
const allFiles = "./";

export function createStatsHistory(clock: Pick<Clock, "now">): StatsHistory {
  const byType = new Map<string, Timeline>();
  /** Shared by the types beyond the limit. */
  let others: Timeline | undefined;

  function timelineOf(name: string): Timeline {
    const type = isSubmittedType(name) ? allFiles : name;
    const known = byType.get(type);
    if (known !== undefined) return known;
    if (byType.size >= limits.statsTypesMax) return (others ??= createTimeline());
    const timeline = createTimeline();
    byType.set(type, timeline);
    return timeline;
  }

  function select(type: string | undefined): readonly Timeline[] {
    if (type === undefined) return [...byType.values(), ...(others ? [others] : [])];
    if (isSubmittedType(type)) {
      const message = `submitted files are counted together; use the type ${allFiles} instead.`;
      throw new BlanketError("QUERY_INVALID", message, { field: "type" });
    }
    const timeline = byType.get(type);
    if (timeline !== undefined) return [timeline];
    if (others === undefined) return [];
    throw new BlanketError(
      "QUERY_INVALID",
      `this node keeps separate statistics for only ${limits.statsTypesMax} task types, and ${JSON.stringify(type)} is not one of them; omit type to get the totals.`,
      { field: "type" },
    );
  }

  return {
    put(record, before) {
      if (!traitsOf(record).isListed) return;
      const now = clock.now();
      tidy(timelineOf(record.decided.spec.type), now);
      countChange(timelineOf, record, before, now);
    },
    putEnded: (type, times, now) => countTimes({ timeline: timelineOf(type), now, by: 1 }, times),
    read: ({ range = "hour", type }) => ({
      range,
      type: type ?? null,
      ...readTimelines(select(type), range, clock.now()),
    }),
    reset() {
      byType.clear();
      others = undefined;
    },
  };
}
