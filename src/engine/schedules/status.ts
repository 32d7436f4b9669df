import { restoredReason } from "../../core/backup/backup.ts";
import { limits } from "../../core/limits.ts";
import { hasTags } from "../../core/placement/eligible.ts";
import { votersOf } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { restartTimes } from "../../core/schedule/always.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { firstTicks, ticksOf, timingOf } from "../../core/schedule/ticks.ts";
import type { Trouble } from "../../core/schedule/trouble.ts";
import type { RunSummary, ScheduleStatus } from "../../core/schedule/view.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { foreverMs } from "../../core/spec/retention.ts";
import {
  atBoot,
  hasTicks,
  isAlways,
  type ScheduleDefinition,
} from "../../core/spec/schedule-definition.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { entryOfTask, fileUnreadField } from "../files/submitted-files.ts";
import type { Members } from "../membership/members.ts";
import { type NoticesDeps, showNotifications } from "../query/notifications.ts";
import { hasScheduleChanged, type ScheduleChangesDeps } from "../query/schedule-changes.ts";
import type { StartGate } from "../query/start-gate.ts";
import { isFailedRun } from "../replica/kept-runs.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import { retentionOf } from "../submission/submission-spec.ts";
import { alertsOf } from "./alerts.ts";
import { isInherited, type RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";
import { type NamedSchedule, type TroubleDeps, troubleOf } from "./trouble.ts";
import { whyUnrunnable } from "./why-unrunnable.ts";

export interface ScheduleStatusDeps extends NoticesDeps, ScheduleChangesDeps, TroubleDeps {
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
export function scheduleStatus(
  deps: ScheduleStatusDeps,
  { id, name, value: schedule }: NamedSchedule,
): ScheduleStatus {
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
  const lastFailure = runs.find(isFailedRun);
  const isOver = ticks(cursor) === undefined && hasTicks(schedule.definition);
  // The restarts on one node must not hide the runs that are going on the others.
  const recent = isKeptRunning
    ? runs.toSorted((a, b) => Math.sign(a.finishedAt) - Math.sign(b.finishedAt))
    : runs;
  const summarize = (run: Row): RunSummary => ({
    ...summaryOf(deps, run),
    ...(isInherited(run, schedule, now) && { isInherited: true }),
  });
  return {
    ...stateOf(deps, schedule, troubleOf(deps, { id, name, value: schedule }), isOver),
    description: timetable.describe(),
    next: schedule.paused ? [] : next.map(rfc3339),
    recentRuns: liveFirst(replica, recent.slice(0, limits.recentRunsShown)).map(summarize),
    ...outdatedRunsField(deps, name),
    lastFailure: lastFailure === undefined ? null : summarize(lastFailure),
    lastSuccessAt: lastSuccessAt === 0 ? null : rfc3339(lastSuccessAt),
    alerts: alertsOf(deps, schedule),
    ...fileUnreadField(ports, schedule.definition.task),
    ...keptForeverField(deps, schedule.definition),
    notifications: record === undefined ? [] : showNotifications(deps, record),
    voters: voters.map(members.nameOf),
  };
}

function outdatedRunsField(
  deps: ScheduleStatusDeps,
  name: string,
): Pick<ScheduleStatus, "outdatedRuns"> {
  const outdatedRuns = deps.runHistory
    .unended(name)
    .filter(({ decided }) => hasScheduleChanged(deps, decided.spec))
    .map(({ id }) => id);
  return outdatedRuns.length === 0 ? {} : { outdatedRuns };
}

function keptForeverField(
  { ports, options }: ScheduleStatusDeps,
  { task }: ScheduleDefinition,
): Pick<ScheduleStatus, "keptForever"> {
  const ofType = entryOfTask(ports, task)?.type?.retention ?? {};
  const { successMs, errorMs } = retentionOf(options.retention, ofType).retention ?? {};
  if (successMs === foreverMs) return { keptForever: errorMs === foreverMs ? "all" : "success" };
  return errorMs === foreverMs ? { keptForever: "error" } : {};
}

function stateOf(
  deps: ScheduleStatusDeps,
  schedule: Schedule,
  trouble: Trouble | undefined,
  isOver: boolean,
): Pick<ScheduleStatus, "state" | "reason" | "cause" | "advice"> {
  const { paused, queue, definition } = schedule;
  if (paused) return { state: "PAUSED", ...whyPaused(schedule) };
  if (isOver && queue.length === 0)
    return { state: "FINISHED", reason: "it has no more ticks", cause: null };
  const { cause = null, reason = null, advice } = trouble ?? {};
  if (cause === "quorum") return { state: "HELD", reason, cause, ...(advice && { advice }) };
  // What keeps the next tick from starting matters more than what became of the last one.
  const comesFirst = cause === "clock" || cause === "overdue" || cause === "refused";
  const next = comesFirst ? null : whyRunsFail(deps, definition);
  if (next !== null) return { state: "ACTIVE", reason: next, cause: "waiting" };
  return { state: "ACTIVE", reason, cause, ...(advice && { advice }) };
}

function whyPaused({
  isRestored,
  goneFrom,
  definition: { task },
}: Schedule): Pick<ScheduleStatus, "reason" | "cause" | "advice"> {
  if (goneFrom === undefined)
    return { reason: isRestored ? restoredReason : "it is paused", cause: null };
  return {
    reason: `the file of the type ${task.type} is gone from ${goneFrom}`,
    cause: "file-gone",
    advice: [
      "It resumes when the file is back.",
      `If you renamed or deleted the file, run \`blanket rm type ${task.type}\`.`,
    ],
  };
}

function whyRunsFail(deps: ScheduleStatusDeps, { when, task }: ScheduleDefinition): string | null {
  // Such a schedule expects its machine to be down at times.
  if (when === atBoot) return null;
  const typeTags = entryOfTask(deps.ports, task)?.type?.tags ?? [];
  const tags = [...task.tags, ...typeTags];
  const why = whyUnrunnable(deps, needsOf({ type: task.type, tags, files: task.files }));
  if (why === undefined || hasSleepingNode(deps.members, tags)) return null;
  return `its runs cannot start: ${why}`;
}

/** Whether a machine with these tags is asleep. It may well be back before the next tick. */
function hasSleepingNode(members: Members, tags: readonly string[]): boolean {
  return members
    .asleep()
    .some(({ member }) => member.groups.some((group) => hasTags(tags, new Set(group.tags))));
}

function liveFirst(replica: Replica, runs: readonly Row[]): readonly Row[] {
  const isLive = ({ id }: Row): boolean => replica.live(id) !== undefined;
  return [...runs.filter(isLive), ...runs.filter((run) => !isLive(run))];
}

/** Uses only the index, because a list of schedules shows thousands of runs. */
function summaryOf({ members, startGate, replica }: ScheduleStatusDeps, run: Row): RunSummary {
  const { id, record, details, finishedAt } = run;
  const started = details?.started;
  const isTimed = started !== undefined && finishedAt !== 0;
  return {
    id,
    // A row without a record is closed, so its bucket is its state.
    state: record === undefined ? (run.bucket as TaskState) : startGate.stateOf(record),
    scheduledAt: rfc3339(details?.schedule?.at ?? run.createdAt),
    node: started === undefined ? null : members.nameOf(started.node),
    finishedAt: finishedAt === 0 ? null : rfc3339(finishedAt),
    duration: isTimed ? Math.max(0, finishedAt - started.at) / 1_000 : null,
    isRetried: replica.rows.retriedBy(id) !== undefined,
  };
}
