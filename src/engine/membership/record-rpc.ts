import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { chunksOf } from "../base/chunks.ts";
import { frameSize, fitToFrame } from "../base/frame-size.ts";
import type { Rpc } from "./rpc.ts";

/** Ids per request. About this many typical records fill a frame. */
const idsMax = 24;
/** Concurrent requests. Without them, a joining node would wait one round trip per frame. */
const fetchesMax = 8;

/** `isWhole` is false if the other node stopped responding before it had sent everything. */
export interface Fetched {
  readonly records: readonly TaskRecord[];
  readonly isWhole: boolean;
}

/** Fetches the records that `from` has for these tasks. `timeoutMs` applies to each request. */
export async function fetchRecords(
  rpc: Rpc,
  from: NodeId,
  ids: readonly TaskId[],
  timeoutMs: number = limits.answerMsMax,
): Promise<Fetched> {
  const parts = chunksOf(ids, idsMax);
  const concurrency = Math.min(parts.length, fetchesMax);
  // On a slow link, each response queues behind the earlier ones.
  const waitMs = timeoutMs + (concurrency - 1) * limits.answerMsMax;
  let isWhole = true;
  const found = await mapConcurrent(parts, concurrency, async (part) => {
    if (!isWhole) return [];
    const fetched = await fetchPart(rpc, from, part, waitMs);
    isWhole &&= fetched.isWhole;
    return fetched.records;
  });
  return { records: found.flat(), isWhole };
}

async function fetchPart(
  rpc: Rpc,
  from: NodeId,
  ids: readonly TaskId[],
  waitMs: number,
): Promise<Fetched> {
  const found: TaskRecord[] = [];
  let left = ids;
  while (left.length > 0) {
    const response = await rpc.call(from, { kind: "fetch", ids: left }, waitMs);
    if (response?.kind !== "records") return { records: found, isWhole: false };
    found.push(...response.records);
    // A response is truncated to one frame. An empty one means that the peer has none of these ids.
    const known = new Set(response.records.map(({ id }) => id));
    left = known.size === 0 ? [] : left.filter((id) => !known.has(id));
  }
  return { records: found, isWhole: true };
}

/**
 * Stores records on `to`. Returns the ids that it now has, and those that it has deleted (`gone`).
 */
export async function storeRecords(
  rpc: Rpc,
  to: NodeId,
  records: readonly TaskRecord[],
  timeoutMs: number = limits.answerMsMax,
): Promise<{ readonly ids: readonly TaskId[]; readonly gone: readonly TaskId[] }> {
  const ids: TaskId[] = [];
  const gone: TaskId[] = [];
  const left = [...records];
  while (left.length > 0) {
    const next = left.splice(0, frameSize(left));
    // A record that is too large for a frame is always alone.
    const batch = next.length === 1 ? next.map(fitToFrame) : next;
    const response = await rpc.call(to, { kind: "store", records: batch }, timeoutMs);
    if (response?.kind !== "stored") break;
    ids.push(...response.ids);
    gone.push(...response.gone);
  }
  return { ids, gone };
}
