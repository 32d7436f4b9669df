import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { newestFirst } from "../../core/schedule/kept-runs.ts";
import type { LostRun } from "../../core/schedule/overlap.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { cursorAheadMsMax } from "../../core/schedule/step.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { Row } from "../replica/rows/row.ts";
import type { Merger } from "../replication/merge-records.ts";
import { asLostRun, countsUntil, isStranded, type OverlapDeps } from "./overlap.ts";

interface RunHistoryDeps extends OverlapDeps {
  readonly merger: Merger;
}

/** The runs of each schedule, from their own records. No lock is stored, so none can get stuck. */
export interface RunHistory {
  /** Newest first, except that those from a clock that was far ahead come last. */
  runs(schedule: string): readonly Row[];
  /** The runs that the overlap policy counts. */
  unfinished(schedule: string): readonly TaskRecord[];
  /** Those of them that depend on a lost node, and so keep later runs from starting. */
  lost(schedule: string): readonly LostRun[];
  /** The runs on lost nodes that the overlap policy has stopped waiting for. */
  outwaited(schedule: string): readonly LostRun[];
  /** The runs that do not count, but would start once a node returns or they get new voters. */
  stranded(schedule: string): readonly TaskRecord[];
  /** The runs that are or may become active, even if their nodes or their voters are lost. */
  unended(schedule: string): readonly TaskRecord[];
  /** When the latest successful tick ended, in Unix milliseconds; 0 if there is none. */
  lastSuccessAt(schedule: string): number;
  /**
   * Asks the other nodes for those of the latest runs that this node lacks, and for the retries,
   * since a group keeps its id. Returns false if one is still missing and a live node has not
   * answered, so that it may be running rather than deleted.
   */
  fetchLatest(schedule: Pick<Schedule, "lastRuns" | "retriedRuns">): Promise<boolean>;
}

export function createRunHistory(deps: RunHistoryDeps): RunHistory {
  const { replica, members, merger, scheduleClock } = deps;
  const { rows } = replica;
  const unended = (schedule: string) =>
    rows
      .bySchedule(schedule)
      .flatMap(({ finishedAt, record }) => (finishedAt === 0 && record ? [record] : []))
      .filter((record) => !record.forced && !isPausedImport(record));
  const onLostNodes = (schedule: string) =>
    unended(schedule).flatMap((run) => asLostRun(deps, schedule, run) ?? []);
  const isMissing = (id: TaskId) => rows.get(id) === undefined && !replica.removed.has(id);
  const isAhead = (schedule: string, time: number) =>
    time === Infinity || time > scheduleClock.now(schedule);
  return {
    runs(schedule) {
      const horizon = scheduleClock.changeTime(schedule) + cursorAheadMsMax;
      return newestFirst(rows.bySchedule(schedule), horizon);
    },
    unfinished: (schedule) =>
      unended(schedule).filter((run) => isAhead(schedule, countsUntil(deps, schedule, run))),
    lost: (schedule) => onLostNodes(schedule).filter(({ until }) => isAhead(schedule, until)),
    outwaited: (schedule) => onLostNodes(schedule).filter(({ until }) => !isAhead(schedule, until)),
    stranded: (schedule) => unended(schedule).filter((run) => isStranded(deps, schedule, run)),
    unended,
    lastSuccessAt: (schedule) => lastSuccessAt(deps, schedule),
    async fetchLatest({ lastRuns, retriedRuns = [] }) {
      const wanted = [...lastRuns.filter(isMissing), ...retriedRuns];
      if (wanted.length === 0) return true;
      const answers = await Promise.all(
        members.others().map((node) => fetchRecords(members.rpc, node, wanted)),
      );
      await merger.merge(answers.flatMap(({ records }) => records));
      return answers.every(({ isWhole }) => isWhole) || !wanted.some(isMissing);
    },
  };
}

function lastSuccessAt({ replica, named, scheduleClock }: RunHistoryDeps, name: string): number {
  const runs = replica.rows.bySchedule(name);
  const schedule = named.get("schedule", name);
  const horizon = scheduleClock.changeTime(name) + cursorAheadMsMax;
  let successes = runs.filter((run) => run.bucket === "SUCCESS" && run.finishedAt < horizon);
  if (schedule?.definition.nodes !== undefined) {
    // A tick for several nodes succeeds only if all of them ran it.
    const isCounted = (run: Row): boolean => replica.rows.retriedBy(run.id) === undefined;
    const spoilt = new Set(
      runs.filter((run) => run.bucket !== "SUCCESS" && isCounted(run)).map(tickOf),
    );
    const isMissed = (tick: number): boolean =>
      schedule.skipped.some(
        ({ kind, from, to }) => kind === "missed" && from <= tick && tick <= to,
      );
    successes = successes.filter((run) => !spoilt.has(tickOf(run)) && !isMissed(tickOf(run)));
  }
  return successes.reduce((last, { finishedAt }) => Math.max(last, finishedAt), 0);
}

/** Whether the run is left from a deleted schedule of the same name. */
export function isInherited({ finishedAt }: Row, { createdAt }: Schedule, now: number): boolean {
  // A creation time from a clock that was ahead must not hide the schedule's own failures.
  return finishedAt !== 0 && finishedAt < createdAt && createdAt <= now;
}

function tickOf({ details }: Row): number {
  return details?.schedule?.at ?? 0;
}

/** Only an imported run has a key. It arrives paused, and may never be resumed. */
function isPausedImport({ decided: { value, spec } }: TaskRecord): boolean {
  return value.phase === "OPEN" && value.paused && spec.key !== undefined;
}
