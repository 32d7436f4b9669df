import { restoredReason } from "../../core/backup/backup.ts";
import { limits } from "../../core/limits.ts";
import { hasTags } from "../../core/placement/eligible.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { restartTimes } from "../../core/schedule/always.ts";
import {
  atBoot,
  hasTicks,
  isAlways,
  type Schedule,
  type ScheduleDefinition,
} from "../../core/schedule/schedule.ts";
import { firstTicks, ticksOf, timingOf } from "../../core/schedule/ticks.ts";
import type { Trouble } from "../../core/schedule/trouble.ts";
import type { RunSummary, ScheduleStatus } from "../../core/schedule/view.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { type NoticesDeps, showNotifications } from "../query/notifications.ts";
import type { StartGate } from "../query/start-gate.ts";
import { isFailedRun } from "../replica/kept-runs.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Replica } from "../replica/replica.ts";
import type { RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";
import { type NamedSchedule, type TroubleDeps, troubleOf } from "./trouble.ts";
import { whyUnrunnable } from "./why-unrunnable.ts";

export interface ScheduleStatusDeps extends NoticesDeps, TroubleDeps {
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
  { id, name, value: schedule }: NamedSchedule,
): Promise<ScheduleStatus> {
  const { ports, replica, members, scheduleClock, runHistory } = deps;
  const timetable = ports.calendar.timetable(timingOf(name, schedule));
  const now = scheduleClock.now(name);
  const cursor = timetable.instant(schedule.cursor);
  const ticks = ticksOf(schedule, timetable);
  const isKeptRunning = isAlways(schedule.definition);
  const next = isKeptRunning
    ? restartTimes(schedule, now).slice(0, nextTicksShown)
    : firstTicks(ticks, Math.max(now, cursor), Infinity, nextTicksShown);
  const record = replica.live(id)?.published;
  const voters = record === undefined ? [] : votersOf(record);
  const lastSuccessAt = Math.max(runHistory.lastSuccessAt(name), schedule.lastSuccessAt ?? 0);
  const runs = runHistory.runs(name);
  const summaries = async (rows: typeof runs): Promise<readonly RunSummary[]> =>
    (
      await readRecords(
        deps,
        rows.map((row) => row.id),
      )
    ).map((run) => summaryOf(deps, run));
  const isOver = ticks(cursor) === undefined && hasTicks(schedule.definition);
  // The restarts on one node must not hide the runs that are going on the others.
  const recent = isKeptRunning
    ? runs.toSorted((a, b) => Math.sign(a.finishedAt) - Math.sign(b.finishedAt))
    : runs;
  return {
    ...stateOf(deps, schedule, troubleOf(deps, { id, name, value: schedule }), isOver),
    description: timetable.describe(),
    next: schedule.paused ? [] : next.map(rfc3339),
    recentRuns: await summaries(recent.slice(0, limits.recentRunsShown)),
    lastFailure: (await summaries(runs.filter(isFailedRun).slice(0, 1)))[0] ?? null,
    lastSuccessAt: lastSuccessAt === 0 ? null : rfc3339(lastSuccessAt),
    notifications: record === undefined ? [] : showNotifications(deps, record),
    voters: voters.map(members.nameOf),
  };
}

function stateOf(
  deps: ScheduleStatusDeps,
  { paused, isRestored, queue, definition }: Schedule,
  trouble: Trouble | undefined,
  isOver: boolean,
): Pick<ScheduleStatus, "state" | "reason" | "cause" | "advice"> {
  if (paused)
    return { state: "PAUSED", reason: isRestored ? restoredReason : "it is paused", cause: null };
  if (isOver && queue.length === 0)
    return { state: "FINISHED", reason: "it has no more ticks", cause: null };
  const { cause = null, reason = null, advice } = trouble ?? {};
  if (cause === "quorum") return { state: "HELD", reason, cause, ...(advice && { advice }) };
  // What keeps the next tick from starting matters more than what became of the last one.
  const comesFirst = cause === "clock" || cause === "overdue" || cause === "refused";
  const next = comesFirst ? null : whyRunsFail(deps, definition);
  return { state: "ACTIVE", reason: next ?? reason, cause: next === null ? cause : "waiting" };
}

function whyRunsFail(deps: ScheduleStatusDeps, { when, task }: ScheduleDefinition): string | null {
  // Such a schedule expects its machine to be down at times.
  if (when === atBoot) return null;
  const typeTags = deps.ports.types.lookup(task.type)?.type?.tags ?? [];
  const tags = [...task.tags, ...typeTags];
  const why = whyUnrunnable(deps, { type: task.type, tags });
  if (why === undefined || hasSleepingNode(deps.members, tags)) return null;
  return `its runs cannot start: ${why}`;
}

/** Whether a machine with these tags is asleep. It may well be back before the next tick. */
function hasSleepingNode(members: Members, tags: readonly string[]): boolean {
  return members
    .asleep()
    .some(({ member }) => member.groups.some((group) => hasTags(tags, new Set(group.tags))));
}

function summaryOf(deps: ScheduleStatusDeps, record: TaskRecord): RunSummary {
  const { members, startGate, replica } = deps;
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
    isRetried: replica.rows.retriedBy(record.id) !== undefined,
  };
}
