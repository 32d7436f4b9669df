import { restoredReason } from "../../core/backup/backup.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { cursorAheadMsMax } from "../../core/schedule/change.ts";
import { atBoot, type Schedule, type ScheduleDefinition } from "../../core/schedule/schedule.ts";
import { firstTicks, ticksOf, timingOf } from "../../core/schedule/ticks.ts";
import type { RunSummary, ScheduleStatus } from "../../core/schedule/view.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { type NoticesDeps, showNotifications } from "../query/notifications.ts";
import type { StartGate } from "../query/start-gate.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Replica } from "../replica/replica.ts";
import type { RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";
import { type UnrunnableDeps, whyUnrunnable } from "./why-unrunnable.ts";

export interface ScheduleStatusDeps extends NoticesDeps, UnrunnableDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly startGate: StartGate;
  readonly scheduleClock: ScheduleClock;
  readonly runHistory: RunHistory;
}

const nextTicksShown = 3;

/** Reads the state of a schedule and its latest runs. It changes nothing. */
export async function scheduleStatus(
  deps: ScheduleStatusDeps,
  { id, name, value: schedule }: { id: TaskId; name: string; value: Schedule },
): Promise<ScheduleStatus> {
  const { ports, replica, members, scheduleClock, runHistory } = deps;
  const timetable = ports.calendar.timetable(timingOf(name, schedule));
  const now = scheduleClock.now();
  const cursor = timetable.instant(schedule.cursor);
  const ticks = ticksOf(schedule, timetable);
  const next = firstTicks(ticks, Math.max(now, cursor), Infinity, nextTicksShown);
  const record = replica.live(id)?.published;
  const voters = record === undefined ? [] : votersOf(record);
  const lastSuccessAt = Math.max(runHistory.lastSuccessAt(name), schedule.lastSuccessAt ?? 0);
  const ids = runHistory
    .runs(name)
    .slice(0, limits.recentRunsShown)
    .map((row) => row.id);
  const isOver = ticks(cursor) === undefined && schedule.definition.when !== atBoot;
  return {
    ...stateOf(deps, schedule, members.whyUndecided(voters), isOver),
    ...(cursor - now > cursorAheadMsMax ? { reason: whyCursorAhead(cursor) } : {}),
    description: timetable.describe(),
    next: schedule.paused ? [] : next.map(rfc3339),
    recentRuns: (await readRecords(deps, ids)).map((run) => summaryOf(deps, run)),
    lastSuccessAt: lastSuccessAt === 0 ? null : rfc3339(lastSuccessAt),
    notifications: record === undefined ? [] : showNotifications(deps, record),
    voters: voters.map(members.nameOf),
  };
}

function stateOf(
  deps: ScheduleStatusDeps,
  { paused, isRestored, queue, definition }: Schedule,
  undecided: string | undefined,
  isOver: boolean,
): Pick<ScheduleStatus, "state" | "reason"> {
  if (paused) return { state: "PAUSED", reason: isRestored ? restoredReason : "it is paused" };
  if (isOver && queue.length === 0) return { state: "FINISHED", reason: "it has no more ticks" };
  if (undecided === undefined) return { state: "ACTIVE", reason: whyRunsFail(deps, definition) };
  return { state: "HELD", reason: `this node cannot start its runs, because ${undecided}` };
}

function whyRunsFail(deps: ScheduleStatusDeps, { when, task }: ScheduleDefinition): string | null {
  // Such a schedule expects its machine to be down at times.
  if (when === atBoot) return null;
  const typeTags = deps.ports.types.lookup(task.type)?.type?.tags ?? [];
  const why = whyUnrunnable(deps, { type: task.type, tags: [...task.tags, ...typeTags] });
  return why === undefined ? null : `its runs cannot start: ${why}`;
}

function whyCursorAhead(cursor: number): string {
  return `it has already run up to ${rfc3339(cursor)}, probably under a wrong clock; pause and resume it to continue from now`;
}

function summaryOf({ members, startGate }: ScheduleStatusDeps, record: TaskRecord): RunSummary {
  const { value, spec } = record.decided;
  const started = record.started[value.n];
  const finishedAt = value.phase === "CLOSED" ? (value.outcome?.at ?? record.createdAt) : undefined;
  const isTimed = started !== undefined && finishedAt !== undefined;
  return {
    id: record.id,
    state: startGate.stateOf(record),
    scheduledAt: rfc3339(spec.schedule?.at ?? record.createdAt),
    node: started === undefined ? null : members.nameOf(started.node),
    finishedAt: finishedAt === undefined ? null : rfc3339(finishedAt),
    duration: isTimed ? Math.max(0, finishedAt - started.at) / 1_000 : null,
  };
}
