import type { Person } from "../access/owner.ts";
import { personOf } from "../access/person.ts";
import { scheduleOwner } from "../older-data/schedule-creator.ts";
import { publicPorts } from "../resources/ports.ts";
import { type ResourcesView, toResourcesView } from "../resources/resources.ts";
import { rfc3339 } from "../rfc3339.ts";
import { dataUseText } from "../spec/data-use.ts";
import {
  type ListedUpload,
  listedUploads,
  sealedEnvironmentOf,
  secretNamesField,
} from "../spec/file-reference.ts";
import { type NotifyView, toNotifyView } from "../spec/notify-rule.ts";
import type { ScheduleDefinition, TaskTemplate } from "../spec/schedule-definition.ts";
import { maskSecrets } from "../task-type/mask.ts";
import type { TaskView } from "../task/task-view.ts";
import { scheduleRevision } from "./change.ts";
import type { CronFields } from "./cron-wrapper.ts";
import type { Schedule, SkippedTicks } from "./schedule.ts";
import type { Trouble } from "./trouble.ts";

export const scheduleStates = ["ACTIVE", "PAUSED", "HELD", "FINISHED"] as const;

/** A schedule's task as `POST /task/` takes it, and the files that were uploaded with it. */
export type TemplateView = Omit<
  TaskTemplate,
  "timeoutMs" | "killGraceMs" | "files" | "notify" | "resources" | "data"
> &
  CronFields & {
    readonly notify?: NotifyView;
    readonly resources?: ResourcesView;
    readonly data?: readonly string[];
    /** In seconds. */
    readonly timeout?: number;
    /** In seconds. */
    readonly killGrace?: number;
    readonly hasSealedEnvironment?: true;
    readonly secretNames?: readonly string[];
    readonly uploads?: readonly Omit<ListedUpload, "sizeBytes">[];
  };

/** A definition as `PUT /schedule/:name` takes it. Durations are in seconds. */
export interface DefinitionView extends Pick<
  ScheduleDefinition,
  "title" | "when" | "timezone" | "overlap" | "catchUp" | "keepRuns" | "keepRunsChosen"
> {
  readonly task: TemplateView;
  readonly catchUpWindow: number;
  readonly jitter: number;
  readonly startAt: string | null;
  readonly endAt: string | null;
  readonly nodes: number | "all" | null;
  readonly source: string | null;
}

export interface RunSummary extends Pick<TaskView, "id" | "state" | "node" | "finishedAt"> {
  readonly scheduledAt: string;
  /** In seconds; null unless the run has started and ended. */
  readonly duration: number | null;
  /** Whether a manual retry has replaced it. */
  readonly isRetried: boolean;
  /** It ended before the schedule was created, so it says nothing about this one's health. */
  readonly isInherited?: true;
}

export interface SkippedView extends Pick<SkippedTicks, "kind" | "count" | "reason"> {
  readonly from: string;
  readonly to: string;
  readonly isEstimate: boolean;
}

export interface AlertsView extends NotifyView {
  /** Neither the schedule nor its type names channels. */
  readonly isDefault: boolean;
}

/** What a node computes about a schedule from its runs, its timetable and the cluster. */
export interface ScheduleStatus {
  readonly state: (typeof scheduleStates)[number];
  /** Why the next tick will not start a run, or null. */
  readonly reason: string | null;
  /** The kind of that reason, unless it is finished, or a user or a restore has paused it. */
  readonly cause: Trouble["cause"] | null;
  /** What to do about that reason, in sentences. */
  readonly advice?: readonly string[];
  readonly description: string;
  /** Up to three times. */
  readonly next: readonly string[];
  /** Newest first. */
  readonly recentRuns: readonly RunSummary[];
  /** The ids of the unended runs whose task is not the current one. Absent if there are none. */
  readonly outdatedRuns?: readonly string[];
  readonly lastSuccessAt: string | null;
  readonly lastFailure: RunSummary | null;
  /** The rule in effect, if any. */
  readonly alerts: AlertsView | null;
  /** This node could not read its file, so `alerts` may lack the rule that the file has. */
  readonly isFileUnread?: true;
  /** The runs whose retention is `"forever"`. The default limits do not count them. */
  readonly keptForever?: "all" | "success" | "error";
  /** The messages about missed ticks: each channel's latest, and those still to be sent. */
  readonly notifications: TaskView["notifications"];
  readonly voters: readonly string[];
}

/** A schedule as the REST API returns it. */
export interface ScheduleView extends DefinitionView, ScheduleStatus, Person {
  readonly name: string;
  readonly paused: boolean;
  /** The median duration of the recent successful runs, in seconds. */
  readonly typicalDuration: number | null;
  /** How many ticks wait for the previous run. */
  readonly queued: number;
  /** Newest first. */
  readonly skipped: readonly SkippedView[];
  readonly createdAt: string;
  readonly updatedAt: string;
  /** Changes with each edit, pause and resume, but not with a run. */
  readonly revision: number;
  readonly owner: string;
  /** It is another person's, so `task` has only its type, resources and shared ports. */
  readonly private?: true;
  readonly updatedBy: string;
}

/** The result of a backfill. */
export interface BackfillView {
  /** The ticks that will run, oldest first. */
  readonly queued: readonly string[];
  readonly alreadyRun: number;
}

export function toScheduleView(
  name: string,
  schedule: Schedule,
  status: ScheduleStatus,
): ScheduleView {
  const definition = toDefinitionView(schedule.definition);
  const { task } = definition;
  return {
    name,
    ...definition,
    task: {
      ...task,
      environment: maskSecrets(task.environment),
      ...(task.driverOptions && { driverOptions: maskSecrets(task.driverOptions) }),
    },
    paused: schedule.paused,
    ...status,
    typicalDuration: typicalDuration(status.recentRuns),
    queued: schedule.queue.length,
    skipped: schedule.skipped.map(toSkippedView).toReversed(),
    createdAt: rfc3339(schedule.createdAt),
    updatedAt: rfc3339(schedule.updatedAt),
    revision: scheduleRevision(schedule),
    owner: scheduleOwner(schedule),
    ...personOf(schedule),
    updatedBy: schedule.updatedBy,
  };
}

/** Parsing the result gives the same definition. Nothing in it is masked. */
export function toDefinitionView(definition: ScheduleDefinition): DefinitionView {
  const { when, timezone, overlap, catchUp, keepRuns, startAt, endAt } = definition;
  const { timeoutMs, killGraceMs, files, notify, resources, data, ...task } = definition.task;
  const listed = listedUploads(files.filter(({ isEnvironment }) => !isEnvironment));
  const uploads = listed.map(({ sizeBytes: _size, ...upload }) => upload);
  return {
    ...(definition.title !== undefined && { title: definition.title }),
    when,
    timezone,
    task: {
      ...task,
      ...(timeoutMs === undefined ? {} : { timeout: timeoutMs / 1_000 }),
      ...(killGraceMs === undefined ? {} : { killGrace: killGraceMs / 1_000 }),
      ...(notify && { notify: toNotifyView(notify) }),
      ...(resources && { resources: toResourcesView(resources) }),
      ...(data && { data: data.map(dataUseText) }),
      ...(sealedEnvironmentOf({ files }) && { hasSealedEnvironment: true }),
      ...secretNamesField({ files }),
      ...(uploads.length === 0 ? {} : { uploads }),
    },
    overlap,
    catchUp,
    catchUpWindow: definition.catchUpWindowMs / 1_000,
    jitter: definition.jitterMs / 1_000,
    startAt: startAt === undefined ? null : rfc3339(startAt),
    endAt: endAt === undefined ? null : rfc3339(endAt),
    nodes: definition.nodes ?? null,
    keepRuns,
    ...(definition.keepRunsChosen && { keepRunsChosen: true }),
    source: definition.source ?? null,
  };
}

function toSkippedView({ kind, from, to, count, isEstimate, reason }: SkippedTicks): SkippedView {
  return {
    kind,
    from: rfc3339(from),
    to: rfc3339(to),
    count,
    isEstimate: isEstimate === true,
    reason,
  };
}

function typicalDuration(runs: readonly RunSummary[]): number | null {
  const durations = runs.flatMap(({ state, duration }) =>
    state === "SUCCESS" ? (duration ?? []) : [],
  );
  return durations.toSorted((a, b) => a - b)[Math.floor(durations.length / 2)] ?? null;
}

export function privateSchedule({ title: _title, ...schedule }: ScheduleView): ScheduleView {
  const { type, tags, resources } = schedule.task;
  const ports = publicPorts(schedule.task.ports);
  return {
    ...schedule,
    private: true,
    task: {
      type,
      tags,
      environment: {},
      ...(resources && { resources }),
      ...(ports.length > 0 && { ports }),
    },
    source: null,
    reason: null,
    alerts: null,
    skipped: [],
    notifications: [],
  };
}
