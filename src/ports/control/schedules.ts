import type { Rights } from "../../core/access/owner.ts";
import type { Revisions } from "../../core/register/revision.ts";
import type { BackfillRequest, ScheduleSettings } from "../../core/schedule/change.ts";
import type {
  PreviewRequest,
  PreviewView,
  UpcomingRequest,
  UpcomingView,
} from "../../core/schedule/upcoming.ts";
import type { BackfillView, ScheduleView } from "../../core/schedule/view.ts";
import type { ScheduleDefinition } from "../../core/spec/schedule-definition.ts";
import type { TaskFilter } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";

export interface SavedSchedule {
  readonly schedule: ScheduleView;
  readonly result: "created" | "changed" | "unchanged";
  /** Reasons why its runs may not start. */
  readonly warnings: readonly string[];
}

/**
 * Manages schedules. A method that takes a name throws SCHEDULE_UNKNOWN unless it creates one, and
 * a change may throw FEATURE_UNSUPPORTED or TASK_UNDECIDED.
 */
export interface ScheduleControl {
  /** Sorted by name. */
  schedules(filter?: Pick<TaskFilter, "owners" | "mine">): Promise<readonly ScheduleView[]>;
  schedule(name: string): Promise<ScheduleView>;
  /**
   * Creates or replaces a schedule.
   * @throws SCHEDULE_EXISTS if `replace` is false, FIELD_INVALID, and the errors of a submission
   */
  setSchedule(
    name: string,
    settings: ScheduleSettings,
    by: string,
    options?: { readonly replace?: boolean },
  ): Promise<SavedSchedule>;
  /**
   * `edit` runs again if the schedule changes meanwhile.
   * @throws TASK_CHANGED unless the schedule has one of the `revisions` when the edit is decided
   */
  editSchedule(
    name: string,
    edit: (before: ScheduleDefinition) => Promise<ScheduleSettings>,
    by: string,
    revisions?: Revisions,
  ): Promise<SavedSchedule>;
  /** Its runs remain. */
  removeSchedule(name: string): Promise<ScheduleView>;
  /** Starts one run now, or one for each of the schedule's nodes. */
  runSchedule(name: string, by: string, rights?: Rights): Promise<readonly TaskView[]>;
  /** @throws FIELD_INVALID, QUEUE_FULL */
  backfillSchedule(
    name: string,
    request: BackfillRequest,
    isDryRun?: boolean,
    by?: string,
  ): Promise<BackfillView>;
  /** Stores nothing, and needs no schedule of that name. @throws FIELD_INVALID */
  previewSchedule(request: PreviewRequest): PreviewView;
  upcomingTicks(request: UpcomingRequest): UpcomingView;
}
