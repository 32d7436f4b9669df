import type { MergePatch } from "../contract/schema/merge-patch.ts";
import { BlanketError } from "../core/errors.ts";
import type { PreviewView, UpcomingView } from "../core/schedule/upcoming.ts";
import type {
  BackfillView,
  DefinitionView,
  ScheduleView,
  TemplateView,
} from "../core/schedule/view.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { apiOf } from "./api/call.ts";
import { hasCode } from "./failures.ts";
import type { Http, HttpRequest } from "./http.ts";
import { withGroupFields, ifTooOld, type TaskQuery } from "./task-query.ts";

/** A duration in seconds or as a string such as `10m`, or a time in RFC 3339 or unix seconds. */
type Amount = string | number;

/** The task of each run. Upload its files first, and list them in `uploads`. */
export type ScheduleTask = Pick<TemplateView, "type"> &
  Partial<Omit<TemplateView, "timeout" | "killGrace" | "resources" | "gpuMemory" | "gpuModel">> & {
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
  editSchedule(name: string, edit: ScheduleEdit): Promise<SavedSchedule>;
  removeSchedule(name: string): Promise<ScheduleView>;
  /** Starts a run now. Returns one task, or one for each of the schedule's nodes. */
  runSchedule(name: string): Promise<readonly TaskView[]>;
  backfillSchedule(name: string, options: BackfillOptions): Promise<BackfillView>;
  /** An expression in words, with its next ticks. Stores nothing. */
  previewSchedule(options: PreviewOptions): Promise<PreviewView>;
  upcomingTicks(options?: UpcomingOptions): Promise<UpcomingView>;
}

/** A node that has schedules has a route for each of these paths. */
const routedPath = /^\/schedule\/(?:\w[\w.-]{0,99}(?:[/?].*)?)?$/;

export function scheduleRequests(http: Http): ScheduleRequests {
  const api = apiOf({
    ...http,
    json: <T>(request: HttpRequest) =>
      http.json<T>(request).catch((error: unknown) => {
        if (!hasCode(error, "ROUTE_UNKNOWN") || !routedPath.test(request.path)) throw error;
        const message = "the node is too old for schedules; upgrade every node of the cluster.";
        throw new BlanketError("FEATURE_UNSUPPORTED", message, { features: ["schedule"] }, error);
      }),
  });
  return {
    schedules: (filter = {}) => api("GET /schedule/", filter).catch(ifTooOld("owners")),
    schedule: (name) => api("GET /schedule/:name", { name }),
    setSchedule: (name, schedule, { replace } = {}) =>
      sendToAnyRelease(schedule, (body) => api("PUT /schedule/:name", { name, replace }, body)),
    editSchedule: (name, edit) =>
      sendToAnyRelease(edit, (body) => api("PATCH /schedule/:name", { name }, body)),
    removeSchedule: (name) => api("DELETE /schedule/:name", { name }),
    runSchedule: async (name) =>
      (await api("POST /schedule/:name/run", { name })).map(withGroupFields),
    backfillSchedule: (name, { dryRun, ...range }) =>
      api("POST /schedule/:name/backfill", { name, dryRun }, range),
    previewSchedule: (options) => api("GET /calendar/preview", options),
    upcomingTicks: (options) => api("GET /calendar/upcoming", options),
  };
}

/** An older node refuses `keepRunsChosen`, but takes every `keepRuns` as chosen anyway. */
function sendToAnyRelease<Fields extends Pick<ScheduleEdit, "keepRunsChosen">>(
  fields: Fields,
  send: (body: Omit<Fields, "keepRunsChosen">) => Promise<SavedSchedule>,
): Promise<SavedSchedule> {
  const { keepRunsChosen, ...rest } = fields;
  return send(fields).catch((error: unknown) => {
    const isRefused =
      hasCode(error, "FIELD_INVALID") && error.details["field"] === "keepRunsChosen";
    if (isRefused && keepRunsChosen === true) return send(rest);
    throw error;
  });
}
