// What kind of task a spec describes.

import {
  alwaysFeature,
  checkpointFilesFeature,
  personImagesFeature,
  preciseRetriesFeature,
  preemptibleFeature,
  type Requirements,
} from "../features.ts";
import type { TaskId } from "../ids.ts";
import type { TaskSpec } from "./spec.ts";

export function isGroup({ array, workflow }: TaskSpec): boolean {
  return array !== undefined || workflow !== undefined;
}

export function isGang({ array }: TaskSpec): boolean {
  return array?.isGang === true;
}

/** The gang of which the task is a member. */
export function gangOf({ member }: TaskSpec): TaskId | undefined {
  return member?.gang && member.group;
}

export function isPack({ member }: TaskSpec): boolean {
  return member?.pack !== undefined;
}

// The predicates below read `requires`, but they are not version checks. It is the one field that
// tells the kind in every form of a task: the spec, the `Needs` that placement keeps of a waiting
// task, and the view that clients get. For some kinds, no other field tells it at all.
//
// A group also requires what its members require. So ask these about a task that runs a command,
// unless the comment names a group.

export function isGangMember(task: Requirements): boolean {
  return has(task, "gangs");
}

/** The task is in a pool, and starts only with one of its permits. */
export function needsPermit(task: Requirements): boolean {
  return has(task, "pool");
}

export function isPreemptible(task: Requirements): boolean {
  return has(task, preemptibleFeature);
}

/** A run of an `@always` schedule, or a member of such a run. */
export function isService(task: Requirements): boolean {
  return has(task, alwaysFeature);
}

/** True from the task's first checkpoint with files. */
export function savesCheckpointFiles(task: Requirements): boolean {
  return has(task, checkpointFilesFeature);
}

/** The task runs a container image as the Unix account of a person. */
export function runsPersonImage(task: Requirements): boolean {
  return has(task, personImagesFeature);
}

/** The task, or one of the steps of a workflow, has a driver, an image or driver options. */
export function usesDrivers(task: Requirements): boolean {
  return has(task, "drivers");
}

/** False for a workflow none of whose steps has the key `uses`. */
export function mayHaveUses(workflow: Requirements): boolean {
  return has(workflow, preciseRetriesFeature);
}

function has({ requires }: Requirements, feature: string): boolean {
  return requires?.includes(feature) === true;
}
