import type { Actor } from "../../core/access/owner.ts";
import type { ExportControl } from "./export-import.ts";
import type { ScheduleControl } from "./schedules.ts";
import type { SubmitControl } from "./submit.ts";
import type { ApplyControl } from "./task-types.ts";
import type { TaskControl } from "./tasks.ts";

/** The methods that depend on who calls them. */
export type ActorControl = Pick<SubmitControl, "submit" | "previewSubmission"> &
  Pick<
    TaskControl,
    | "list"
    | "count"
    | "sizes"
    | "ranking"
    | "cancel"
    | "teardown"
    | "remove"
    | "edit"
    | "pause"
    | "resume"
    | "retry"
  > &
  Pick<ExportControl, "archived"> &
  Pick<ApplyControl, "applyType"> &
  Omit<ScheduleControl, "schedule" | "previewSchedule" | "upcomingTicks">;

/** Among tasks of the same name, a caller means their own. */
export interface OwnNameControl {
  /** Whether tasks of several owners have this name on this node. */
  isSharedName(reference: string): boolean;
  /** The id of the task that the actor means. @throws TASK_UNKNOWN, ID_AMBIGUOUS */
  idFor(actor: Actor, reference: string): Promise<string>;
}

export interface OwnerControl extends OwnNameControl {
  /**
   * Wraps `api`, so that new work belongs to the actor, `mine` means theirs, and tasks record their
   * changes. The methods throw SCOPE_EXCEEDED for a change beyond the actor's limits.
   */
  actingAs(actor: Actor, api: ActorControl): ActorControl;
  /** Undefined if this node has no task with that full id. */
  ownerOf(id: string): string | undefined;
}
