// Which ended runs of a schedule stay. Pruning and retention both follow this rule.

import { BlanketError } from "../errors.ts";
import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import { foreverMs, type Retention } from "../spec/retention.ts";
import { type ScheduleDefinition, scheduleDefaults } from "../spec/schedule-definition.ts";
import { comparePositions, type TaskPosition } from "../task/filter.ts";

export type RunLimit = Pick<ScheduleDefinition, "keepRuns" | "keepRunsChosen">;

export interface EndedRun extends TaskPosition {
  readonly scheduledAt: number;
  readonly isFailed: boolean;
  readonly isSuccess: boolean;
  /** Its type or its node has set the retention period for its outcome. */
  readonly hasRetention: boolean;
  /** That period is `"forever"`, so only a chosen limit deletes it. */
  readonly isForever: boolean;
}

/** A run that is in neither list stays until its retention ends. */
export interface KeptRuns {
  /** These stay however old they are. */
  readonly lasting: ReadonlySet<TaskId>;
  /** These are deleted however young they are. */
  readonly excess: readonly TaskId[];
}

export function isLimitChosen({ keepRuns, keepRunsChosen }: RunLimit): boolean {
  return keepRunsChosen === true || keepRuns !== scheduleDefaults.keepRuns;
}

/** Clients send the default back unchanged, so only a mark makes that number a choice. */
export function choiceMark(keepRuns: unknown): Pick<RunLimit, "keepRunsChosen"> {
  return keepRuns === scheduleDefaults.keepRuns ? { keepRunsChosen: true } : {};
}

/** Runs that were created after `horizon` come from a wrong clock, and go last. */
export function newestFirst<Run extends TaskPosition>(
  runs: readonly Run[],
  horizon: number,
): readonly Run[] {
  const rank = ({ createdAt }: Run): number => Number(createdAt > horizon);
  return runs.toSorted((a, b) => rank(a) - rank(b) || comparePositions(b, a));
}

/**
 * The newest run and the newest failure always stay. A chosen limit counts all runs together. The
 * default counts failures apart from the others, and lets the last runs outlive the default
 * retention. `runs` is sorted by `newestFirst`.
 */
export function keptRuns(
  definition: RunLimit & Pick<ScheduleDefinition, "nodes">,
  runs: readonly EndedRun[],
): KeptRuns {
  const failures = runs.filter(({ isFailed }) => isFailed);
  const newest = [...runs.slice(0, 1), ...failures.slice(0, 1)];
  if (isLimitChosen(definition)) return verdict(newest, runs.slice(definition.keepRuns));
  const last =
    definition.nodes === undefined ? runs.slice(0, limits.lastRunsKept) : ofLastTicks(runs);
  const limited = runs.filter(({ isForever }) => !isForever);
  const others = limited.filter(({ isFailed }) => !isFailed);
  const failed = limited.filter(({ isFailed }) => isFailed);
  return verdict(
    [...newest, ...last.filter(({ hasRetention }) => !hasRetention)],
    [...others.slice(definition.keepRuns), ...failed.slice(limits.failedRunsKept)],
  );
}

/** Removing a schedule must not take its last result along, unless that has a period of its own. */
export function keptAfterRemoval(runs: readonly EndedRun[]): KeptRuns {
  const newest = runs.find(({ isSuccess }) => isSuccess);
  return verdict(newest && !newest.hasRetention ? [newest] : [], []);
}

function ofLastTicks(runs: readonly EndedRun[]): readonly EndedRun[] {
  const ticks = [...Map.groupBy(runs, ({ scheduledAt }) => scheduledAt).values()];
  // Retries share the tick of their original, so a tick needs its own bound.
  return ticks.slice(0, limits.lastRunsKept).flatMap((tick) => tick.slice(0, limits.fanOutMax));
}

function verdict(staying: readonly EndedRun[], overLimit: readonly EndedRun[]): KeptRuns {
  const lasting = new Set(staying.map(({ id }) => id));
  return { lasting, excess: overLimit.map(({ id }) => id).filter((id) => !lasting.has(id)) };
}

/** @throws FIELD_INVALID if the limit would delete the first runs of a backfill before its end */
export function assertBackfillKept(
  name: string,
  limit: RunLimit,
  runs: number,
  { keep, successMs }: Retention = {},
): void {
  const { keepRuns } = limit;
  const isExempt = keep === "archive" || (successMs === foreverMs && !isLimitChosen(limit));
  if (runs <= keepRuns || isExempt) return;
  const advice =
    runs > limits.keepRunsMax
      ? "backfill a shorter range"
      : `first run \`blanket schedule edit ${name} --keep-runs ${runs}\`, or backfill a shorter range`;
  const message = `this backfill makes ${runs} runs, but ${name} keeps only ${keepRuns}, so the first results would be deleted; ${advice}.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "from", runs, keepRuns });
}
