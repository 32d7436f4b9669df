import type { MergePatch } from "../contract/schema/merge-patch.ts";
import type { PreviewView, UpcomingView } from "../core/schedule/upcoming.ts";
import type {
  BackfillView,
  DefinitionView,
  ScheduleView,
  TemplateView,
} from "../core/schedule/view.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { apiOf } from "./api/call.ts";
import { precondition } from "./api/endpoint.ts";
import type { Http } from "./http.ts";
import { type TaskQuery } from "./task-query.ts";
import { type TaskSecrets, withSecretValues } from "./task-secrets.ts";

/** A duration in seconds or as a string such as `10m`, or a time in RFC 3339 or unix seconds. */
type Amount = string | number;

/** The task of each run. Upload its files first, and list them in `uploads`. */
export type ScheduleTask = Pick<TemplateView, "type"> &
  Partial<Omit<TemplateView, "timeout" | "killGrace" | "resources" | "gpuMemory" | "gpuModel">> & {
    readonly secrets?: TaskSecrets;
    readonly jobScript?: string;
    readonly timeout?: Amount;
    readonly killGrace?: Amount;
    readonly gpuMemory?: Amount;
    readonly gpuModel?: string | readonly string[];
    readonly resources?: Readonly<Record<string, Amount>>;
  };

/** The body of `PUT /schedule/:name`. @see docs/rest.md#schedules */
export interface NewSchedule extends Partial<
  Pick<DefinitionView, "timezone" | "overlap" | "catchUp" | "nodes" | "keepRuns" | "source">
> {
  readonly title?: string;
  readonly when: string;
  readonly task: ScheduleTask;
  readonly catchUpWindow?: Amount;
  readonly jitter?: Amount;
  readonly startAt?: Amount | null;
  readonly endAt?: Amount | null;
  readonly keepRunsChosen?: boolean;
  readonly paused?: boolean;
}

export type ScheduleEdit = MergePatch<NewSchedule>;

export interface ScheduleEditOptions {
  /** Fail with TASK_CHANGED unless the schedule still has this `revision`. */
  readonly revision?: number;
}

export interface SavedSchedule extends ScheduleView {
  readonly result: "created" | "changed" | "unchanged";
  /** Reasons why its runs may not start. */
  readonly warnings: readonly string[];
}

export interface BackfillOptions {
  readonly from: Amount;
  readonly to?: Amount;
  /** Also run the ticks that have run before. */
  readonly again?: boolean;
  /** Report the ticks, but run none. */
  readonly dryRun?: boolean;
}

export interface PreviewOptions extends Pick<NewSchedule, "when" | "timezone"> {
  readonly name?: string;
  readonly startAt?: Amount;
  readonly endAt?: Amount;
  readonly count?: number;
}

export interface UpcomingOptions {
  readonly within?: Amount;
  readonly step?: Amount;
  readonly limit?: number;
}

export interface ScheduleRequests {
  schedules(filter?: Pick<TaskQuery, "owner" | "mine">): Promise<readonly ScheduleView[]>;
  schedule(name: string): Promise<ScheduleView>;
  /** Creates or replaces a schedule. With `replace: false`, a different one is SCHEDULE_EXISTS. */
  setSchedule(
    name: string,
    schedule: NewSchedule,
    options?: { readonly replace?: boolean },
  ): Promise<SavedSchedule>;
  editSchedule(
    name: string,
    edit: ScheduleEdit,
    options?: ScheduleEditOptions,
  ): Promise<SavedSchedule>;
  removeSchedule(name: string): Promise<ScheduleView>;
  /** Starts a run now. Returns one task, or one for each of the schedule's nodes. */
  runSchedule(name: string): Promise<readonly TaskView[]>;
  backfillSchedule(name: string, options: BackfillOptions): Promise<BackfillView>;
  /** An expression in words, with its next ticks. Stores nothing. */
  previewSchedule(options: PreviewOptions): Promise<PreviewView>;
  upcomingTicks(options?: UpcomingOptions): Promise<UpcomingView>;
}

export function scheduleRequests(http: Http): ScheduleRequests {
  const api = apiOf(http);
  return {
    schedules: (filter = {}) => api("GET /schedule/", filter),
    schedule: (name) => api("GET /schedule/:name", { name }),
    setSchedule: (name, schedule, { replace } = {}) =>
      api(
        "PUT /schedule/:name",
        { name, replace },
        { ...schedule, task: withSecretValues(schedule.task) },
      ),
    editSchedule(name, { task, ...edit }, { revision } = {}) {
      const body = { ...edit, ...(task !== undefined && { task: task && withSecretValues(task) }) };
      return api("PATCH /schedule/:name", { name }, body, { headers: precondition(revision) });
    },
    removeSchedule: (name) => api("DELETE /schedule/:name", { name }),
    runSchedule: (name) => api("POST /schedule/:name/run", { name }),
    backfillSchedule: (name, { dryRun, ...range }) =>
      api("POST /schedule/:name/backfill", { name, dryRun }, range),
    previewSchedule: (options) => api("GET /calendar/preview", options),
    upcomingTicks: (options) => api("GET /calendar/upcoming", options),
  };
}
