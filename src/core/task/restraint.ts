import type { TaskId } from "../ids.ts";
import type { TaskRecord } from "../record/record.ts";

/**
 * Why its group does not let a member start: it is paused or cancelled, has no free place, or is a
 * gang that may reserve no node now.
 */
export type Restraint = "paused" | "cancelled" | "full" | "gang";

/** `groupOf` returns a group's record while it is open. */
export function restraintOn(
  record: TaskRecord,
  groupOf: (id: TaskId) => TaskRecord | undefined,
): Restraint | undefined {
  const { value, spec } = record.decided;
  if (spec.member === undefined) return undefined;
  const group = groupOf(spec.member.group);
  const tries = spec.member.isLimited ? (value.ended ?? 0) : 0;
  if (group === undefined) return tries > 0 ? "full" : undefined;
  const own = group.decided;
  if (own.spec.cancelledIn === spec.member.round) return "cancelled";
  if (own.value.phase === "OPEN" && own.value.paused) return "paused";
  const above = restraintOn(group, groupOf);
  return above ?? (tries > 0 && tries > grantedTo(record, group) ? "full" : undefined);
}

/** A place lasts until the attempt ends, so an outdated copy of the group never grants too much. */
function grantedTo({ origin, boot, seq }: TaskRecord, { decided }: TaskRecord): number {
  const { sources = [], active = [] } = decided.spec.progress ?? {};
  const source = sources.findIndex((pair) => pair[0] === origin && pair[1] === boot);
  return active.find((member) => member[0] === source && member[1] === seq)?.[4] ?? 0;
}
