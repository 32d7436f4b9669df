import type { TaskId } from "../../core/ids.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { newestFirst } from "../../core/schedule/kept-runs.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { cursorAheadMsMax } from "../../core/schedule/step.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import { claimedMembers } from "../replica/claimed-members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import type { Merger } from "../replication/merge-records.ts";
import type { ScheduleClock } from "./schedule-clock.ts";

interface RunHistoryDeps {
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly merger: Merger;
  readonly scheduleClock: ScheduleClock;
}

/** The runs of each schedule, from their own records. No lock is stored, so none can get stuck. */
export interface RunHistory {
  /** Newest first, except that those from a clock that was far ahead come last. */
  runs(schedule: string): readonly Row[];
  /** The runs that the overlap policy counts. */
  unfinished(schedule: string): readonly TaskRecord[];
  /** The runs that are or may become active, even if their nodes or their voters are lost. */
  unended(schedule: string): readonly TaskRecord[];
  /** When the latest successful tick ended, in Unix milliseconds; 0 if there is none. */
  lastSuccessAt(schedule: string): number;
  /** Asks the other nodes for those of the runs that this node lacks. */
  fetchMissing(ids: readonly TaskId[]): Promise<void>;
}

/** A node that stopped cleanly is probably restarting, and its tasks are still running. */
const restartMsMax = 30_000;
/** Short, because the tick waits, and the run may have been deleted long ago. */
const fetchMsMax = 300;

export function createRunHistory(deps: RunHistoryDeps): RunHistory {
  const { replica, members, merger } = deps;
  const { rows } = replica;
  const unended = (schedule: string) =>
    rows
      .bySchedule(schedule)
      .flatMap(({ finishedAt, record }) => (finishedAt === 0 && record ? [record] : []))
      .filter((record) => !record.forced && !isPausedImport(record));
  return {
    runs(schedule) {
      const horizon = deps.scheduleClock.changeTime(schedule) + cursorAheadMsMax;
      return newestFirst(rows.bySchedule(schedule), horizon);
    },
    unfinished: (schedule) =>
      unended(schedule).filter(
        (record) => !isStuckOnLostNode(deps, schedule, record) && !lacksQuorum(deps, record),
      ),
    unended,
    lastSuccessAt: (schedule) => lastSuccessAt(deps, schedule),
    async fetchMissing(ids) {
      const missing = ids.filter((id) => rows.get(id) === undefined && !replica.removed.has(id));
      if (missing.length === 0) return;
      const fetches = members
        .others()
        .map((node) => fetchRecords(members.rpc, node, missing, fetchMsMax));
      await merger.merge((await Promise.all(fetches)).flatMap(({ records }) => records));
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

function tickOf({ details }: Row): number {
  return details?.schedule?.at ?? 0;
}

/** The schedule can outlive the voters of an earlier run, because it is taken over. */
function lacksQuorum({ members }: RunHistoryDeps, record: TaskRecord): boolean {
  if (record.decided.value.phase !== "OPEN") return false;
  return members.whyUndecided(votersOf(record)) !== undefined;
}

/** Only an imported run has a key. It arrives paused, and may never be resumed. */
function isPausedImport({ decided: { value, spec } }: TaskRecord): boolean {
  return value.phase === "OPEN" && value.paused && spec.key !== undefined;
}

/** A workflow is stuck once all of its running steps are. */
function isStuckOnLostNode(deps: RunHistoryDeps, schedule: string, run: TaskRecord): boolean {
  const claimed = claimedMembers(deps.replica.rows, run);
  return (claimed.length > 0 ? claimed : [run]).every((task) => isOnLostNode(deps, schedule, task));
}

/**
 * A run that depends on a lost node may never end, and must not stop the schedule. A `rerun` task
 * still counts: it moves to another node, and its leases keep it from overlapping.
 */
function isOnLostNode(
  { members, named }: RunHistoryDeps,
  schedule: string,
  { decided: { value, spec } }: TaskRecord,
): boolean {
  // A schedule that is itself pinned to a lost node waits for it, so that runs do not pile up.
  const isSpread = named.get("schedule", schedule)?.definition.nodes !== undefined;
  const pinned = isSpread ? pinnedNode(spec.tags) : undefined;
  const owner = value.phase === "CLAIMED" && spec.onLost !== "rerun" ? value.owner : undefined;
  const node = pinned === undefined ? owner : members.idOf(pinned);
  const awayMs = node && members.awayMs(node);
  if (node === undefined || awayMs === undefined) return false;
  return members.find(node)?.status !== "left" || awayMs > restartMsMax;
}
