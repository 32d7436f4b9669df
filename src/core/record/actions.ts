// Who has changed a task. Each action has its own extension field, `by@ACTION`, in which the later
// entry wins on nodes of every version, because `compareData` compares `at` first.

import { rfc3339 } from "../rfc3339.ts";
import type { TaskRecord } from "./record.ts";

export const userActions = ["edited", "paused", "resumed", "cancelled", "retried"] as const;
export type UserAction = (typeof userActions)[number];

export interface ActionView {
  readonly action: UserAction;
  readonly by: string;
  /** RFC 3339. */
  readonly at: string;
}

const fields = new Map(userActions.map((action) => [`by@${action}`, action]));

export function isActionField(name: string): boolean {
  return fields.has(name);
}

/** No schema checks extension fields, so a malformed one counts as absent. */
function entryIn(record: TaskRecord, field: string): { at: number; by: string } | undefined {
  const { at, by }: Partial<Record<string, unknown>> = Reflect.get(record, field) ?? {};
  return typeof at === "number" && typeof by === "string" ? { at, by } : undefined;
}

export function withAction(
  record: TaskRecord,
  action: UserAction,
  by: string,
  now: number,
): TaskRecord {
  // It must come after the entries of a node whose clock is ahead.
  const times = [...fields.keys()].map((field) => (entryIn(record, field)?.at ?? 0) + 1);
  return { ...record, [`by@${action}`]: { at: Math.max(now, ...times), by } };
}

/** The latest action of each kind, oldest first. */
export function actionsOf(record: TaskRecord): readonly ActionView[] {
  const views: ActionView[] = [];
  for (const [field, action] of fields) {
    const entry = entryIn(record, field);
    if (entry) views.push({ action, by: entry.by, at: rfc3339(entry.at) });
  }
  return views.toSorted((a, b) => (a.at < b.at ? -1 : 1));
}
