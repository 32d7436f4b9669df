// For how long a node leaves an open task to others. Every node computes this from the record.
// @see docs/protocol.md#preparing-an-attempt

import { backoffMs } from "../backoff.ts";
import type { Reason } from "../causes.ts";
import type { NodeId } from "../ids.ts";
import type { TaskRecord, Unprepared, UnpreparedOn } from "../record/record.ts";

export interface LeftToOthers {
  readonly cause: Extract<Reason["cause"], "disk-full" | "unprepared" | "unsaved-checkpoint">;
  /** A phrase that follows the node's name. */
  readonly why: string;
  readonly forMs: number;
}

export interface Surroundings {
  /** Cluster time. */
  readonly now: number;
  /** Whether the node is likely to take tasks, now or soon. */
  isExpected(node: NodeId): boolean;
  nameOf(node: NodeId): string;
}

/** The pause of a node that could not prepare an attempt. */
const pauseMs = { first: 2_000, max: 60_000 };
const unsavedWaitMsMin = 60_000;
/** A time that is further ahead came from a wrong clock. */
const clockOffMsMax = 30_000;
/** Bounds the record. */
const nodesMax = 16;
const textCharsMax = 300;

export function leftToOthers(
  record: TaskRecord,
  node: NodeId,
  around: Surroundings,
): LeftToOthers | undefined {
  return afterFailure(record, node, around.now) ?? forUnsavedFiles(record, node, around);
}

export function mayBeLeftToOthers({ unprepared, checkpoint }: TaskRecord): boolean {
  return unprepared !== undefined || checkpoint?.unsaved !== undefined;
}

/** Adds a failure to prepare the current attempt. */
export function withFailure(record: TaskRecord, failure: Omit<UnpreparedOn, "count">): Unprepared {
  const earlier = failuresOf(record);
  const count = (earlier.find(({ node }) => node === failure.node)?.count ?? 0) + 1;
  const others = earlier.filter(({ node }) => node !== failure.node);
  const text = failure.text.replace(/\.$/, "").slice(0, textCharsMax);
  const own = { ...failure, text, count, at: Math.round(failure.at) };
  return { attempt: record.decided.value.n, nodes: [...others, own].slice(-nodesMax) };
}

/** A later start ends them. */
function failuresOf({ unprepared, started }: TaskRecord): readonly UnpreparedOn[] {
  if (unprepared === undefined) return [];
  const hasStarted = Object.keys(started).some((attempt) => Number(attempt) > unprepared.attempt);
  return hasStarted ? [] : unprepared.nodes;
}

function afterFailure(record: TaskRecord, node: NodeId, now: number): LeftToOthers | undefined {
  const failure = failuresOf(record).find((each) => each.node === node);
  if (failure === undefined) return undefined;
  const forMs = msLeft(failure.at, backoffMs(pauseMs, failure.count - 1), now);
  if (forMs <= 0) return undefined;
  const cause = failure.cause === "disk-full" ? "disk-full" : "unprepared";
  return { cause, why: `cannot prepare it: ${failure.text}`, forMs };
}

/** Waiting for as long as the work would take again costs at most twice the best choice. */
function forUnsavedFiles(
  record: TaskRecord,
  node: NodeId,
  { now, isExpected, nameOf }: Surroundings,
): LeftToOthers | undefined {
  const unsaved = record.checkpoint?.unsaved;
  if (unsaved === undefined || unsaved.node === node || !isExpected(unsaved.node)) return undefined;
  // A manual retry may come much later.
  const since = Math.max(unsaved.at, record.createdAt);
  const forMs = msLeft(since, Math.max(unsavedWaitMsMin, unsaved.workMs), now);
  if (forMs <= 0) return undefined;
  const why = `leaves it to ${nameOf(unsaved.node)}, which has its unsaved checkpoint`;
  return { cause: "unsaved-checkpoint", why, forMs };
}

function msLeft(since: number, waitMs: number, now: number): number {
  return since > now + clockOffMsMax ? 0 : since + waitMs - now;
}
