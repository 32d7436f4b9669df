import type { EventControl } from "./events.ts";
import type { ExportControl } from "./export-import.ts";
import type { NodeControl } from "./nodes.ts";
import type { StatsControl } from "./stats.ts";
import type { SubmitControl } from "./submit.ts";
import type { TypeControl } from "./task-types.ts";
import type { TaskControl } from "./tasks.ts";

/**
 * The methods that differ for a token that is restricted to some task types. They behave as if no
 * other tasks existed, and throw SCOPE_EXCEEDED for input that the type does not allow. Other
 * methods that take a task may be called with an id that `find` has returned.
 */
export type RestrictedControl = Pick<
  SubmitControl,
  "submit" | "previewSubmission" | "upload" | "receivedBytes" | "findUploads" | "copyUploads"
> &
  Pick<
    TaskControl,
    "list" | "count" | "sizes" | "find" | "why" | "steps" | "members" | "ranking" | "edit" | "retry"
  > &
  Pick<ExportControl, "archived"> &
  Pick<EventControl, "events"> &
  Pick<TypeControl, "types" | "type"> &
  Pick<StatsControl, "usage"> &
  Pick<NodeControl, "nodes">;

export interface RestrictionControl {
  restrictedTo(types: readonly string[]): RestrictedControl;
}
