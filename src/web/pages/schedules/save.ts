// The requests with which the editor saves a schedule.

import { type Answer, type Body, precondition } from "../../../client/api/endpoint.ts";
import { personOf } from "../../../core/access/person.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { api } from "../../api/request.ts";
import { can } from "../../app/caller.ts";
import { type Changes, conflictingFields, withChanges } from "../../ui/draft-changes.ts";
import { bodyOfCopy } from "./copy.ts";
import { scheduleShape } from "./draft-shape.ts";
import { bodyOf, formOf, patchOf, type ScheduleForm } from "./form.ts";

type Saved = Answer<"PUT /schedule/:name">;

const triesMax = 3;

export function isUnknown(error: unknown): boolean {
  return error instanceof BlanketError && error.code === "SCHEDULE_UNKNOWN";
}

export function isChanged(error: unknown): boolean {
  return error instanceof BlanketError && error.code === "TASK_CHANGED";
}

function baseOf(stored: ScheduleView) {
  return { shape: scheduleShape, current: formOf(stored.name, stored), revision: stored.revision };
}

/**
 * The node refuses the changes if `stored` is outdated. They are then sent again, unless the other
 * edit has changed one of the same fields.
 * @throws TASK_CHANGED if it has
 */
export async function saveChanges(
  stored: ScheduleView,
  changes: Changes,
  tries = 1,
): Promise<Saved> {
  const { name, revision } = stored;
  const base = baseOf(stored);
  const patch = patchOf(base.current, withChanges(base, changes));
  try {
    return await api("PATCH /schedule/:name", { name }, patch, { headers: precondition(revision) });
  } catch (error) {
    if (!isChanged(error)) throw error;
    const latest = await api("GET /schedule/:name", { name });
    if (conflictingFields(baseOf(latest), changes).length > 0) throw error;
    if (tries < triesMax) return saveChanges(latest, changes, tries + 1);
    throw new Error("Other edits keep changing the schedule. Save again.", { cause: error });
  }
}

/** `copy` is the schedule that the form started from. */
export async function create(form: ScheduleForm, copy: ScheduleView | undefined): Promise<Saved> {
  const name = form.name.trim();
  // A URL cannot carry these names to the node, which checks all others.
  if (/^\.{0,2}$/.test(name)) throw new Error("Start the name with a letter or digit.");
  // An admin's copy of a person's command must not run with the admin's rights.
  const copied = copy && { ...bodyOfCopy(copy, form), ...(can("admin") && personOf(copy)) };
  // The body has whatever the user typed, and the node reports what is wrong with it.
  const body = (copied ?? bodyOf(form)) as Body<"PUT /schedule/:name">;
  try {
    return await api("PUT /schedule/:name", { name, replace: false }, body);
  } catch (error) {
    if (!(error instanceof BlanketError && error.code === "SCHEDULE_EXISTS")) throw error;
    const message = `The schedule ${form.name} already exists. Choose another name, or edit that one.`;
    throw new BlanketError(error.code, message, { field: "name" }, error);
  }
}
