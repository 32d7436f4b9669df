import { signal } from "@preact/signals";

import type { CallerView } from "../../core/access/caller.ts";
import { covers, type Scope } from "../../core/access/scope.ts";

/** The result of `GET /whoami`. Pages are rendered only once it is known. */
export const caller = signal<CallerView | undefined>(undefined);

/** Whether the user may call routes with this scope. Controls that would be refused are hidden. */
export function can(scope: Scope): boolean {
  return covers(caller.value?.scope ?? "read", scope);
}

/** Whether the user may change this task or schedule. */
export function canChange(work: { readonly owner: string; readonly private?: true }): boolean {
  if (work.private) return false;
  return can("submit") && (!caller.value?.own || work.owner === caller.value.owner);
}

/** A token that is restricted to some task types sees no nodes, workers or schedules. */
export function isRestricted(): boolean {
  return caller.value !== undefined && caller.value.types !== null;
}
