import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { frameSize, fitToFrame } from "../base/frame-size.ts";
import type { Rpc } from "./rpc.ts";

/** Ids in one question: about as many ordinary records fill a frame. */
const idsMax = 24;
/** Questions under way at once: a newcomer would take a round trip for each frame otherwise. */
const fetchesMax = 8;

/** `isWhole` is false where the other node stopped answering before all was said. */
export interface Fetched {
  readonly records: readonly TaskRecord[];
  readonly isWhole: boolean;
}

/** What `from` has of these tasks, in as many answers as it takes; each may take `answerMs`. */
export async function fetchRecords(
  rpc: Rpc,
  from: NodeId,
  ids: readonly TaskId[],
  answerMs: number = limits.answerMsMax,
): Promise<Fetched> {
  const parts: (readonly TaskId[])[] = [];
  for (let at = 0; at < ids.length; at += idsMax) parts.push(ids.slice(at, at + idsMax));
  const atOnce = Math.min(parts.length, fetchesMax);
  // On a thin line each answer waits for those before it.
  const waitMs = answerMs + (atOnce - 1) * limits.answerMsMax;
  let isWhole = true;
  const found = await mapConcurrent(parts, atOnce, async (part) => {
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
    const answer = await rpc.call(from, { kind: "fetch", ids: left }, waitMs);
    if (answer?.kind !== "records") return { records: found, isWhole: false };
    found.push(...answer.records);
    // An answer is cut to the size of a frame; an empty one says that it has none of them.
    const known = new Set(answer.records.map(({ id }) => id));
    left = known.size === 0 ? [] : left.filter((id) => !known.has(id));
  }
  return { records: found, isWhole: true };
}

/** Has `to` store these records; gives the ids of those that it then has or has collected. */
export async function storeRecords(
  rpc: Rpc,
  to: NodeId,
  records: readonly TaskRecord[],
  answerMs: number = limits.answerMsMax,
): Promise<{ readonly ids: readonly TaskId[]; readonly gone: readonly TaskId[] }> {
  const ids: TaskId[] = [];
  const gone: TaskId[] = [];
  const left = records.map(fitToFrame);
  while (left.length > 0) {
    const some = left.splice(0, frameSize(left));
    const answer = await rpc.call(to, { kind: "store", records: some }, answerMs);
    if (answer?.kind !== "stored") break;
    ids.push(...answer.ids);
    gone.push(...answer.gone);
  }
  return { ids, gone };
}
