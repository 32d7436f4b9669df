import type { NodeId } from "../ids.ts";
import { recordKindOf } from "../record/kind.ts";
import { type TaskRecord, votersOf } from "../record/record.ts";
import type { TaskSpec } from "../spec/spec.ts";

/**
 * Whether only the nodes that handle this task act on its changes. Any node may act on the other
 * records: it may hold a permit, read a member's outputs, send a notification or delete files.
 */
export function standsAlone(record: TaskRecord): boolean {
  const { spec } = record.decided;
  const isLinked = links.some((field) => spec[field] !== undefined);
  // A single voter's changes are on no other disk until they are broadcast.
  const isReplicated = votersOf(record).length > 1;
  return recordKindOf(record) === "task" && isReplicated && !isLinked && !record.removed;
}

const links = [
  "after",
  "array",
  "workflow",
  "member",
  "schedule",
  "concurrency",
  "cleanup",
  "cleanupOf",
  "notify",
  "publishTo",
] as const satisfies readonly (keyof TaskSpec)[];

/** The nodes that accepted the task, vote on it, or have run it. A node may appear twice. */
export function involvedNodes(record: TaskRecord): readonly NodeId[] {
  const { value } = record.decided;
  return [
    record.origin,
    ...record.chain.flatMap(({ voters }) => voters),
    ...Object.values(record.started).map(({ node }) => node),
    ...(value.phase === "CLAIMED" ? [value.owner] : []),
  ];
}
