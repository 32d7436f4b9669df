// Reads the small results of many tasks in order. Each node reads the files that it has, so that a
// list costs one request for each node, and not several for each task.
// @see docs/protocol.md#reading-many-tasks

import { joinChunks } from "../../core/bytes.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { manyReadsFeature } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { BulkAnswer } from "../../core/peer/bulk.ts";
import type { Read, ReadAnswer, ReadsRequest, Wanted } from "../../core/peer/reads.ts";
import { holdersOf, newestAttemptOf } from "../../core/record/holder.ts";
import type { Clock } from "../../ports/clock.ts";
import { chunksOf } from "../base/chunks.ts";
import { memberHas } from "../membership/feature-gate.ts";
import { requestBulk } from "../membership/request-bulk.ts";
import type { ResultFilesDeps } from "./result-files.ts";

/** Reads one task as its own request would, wherever its files are. */
export type ReadOne = (read: Read) => Promise<Omit<ReadAnswer, "id">>;

/** An answer as one line of JSON, without the line feed. */
type Line = string;

/** A peer that is silent for this long is passed over, before the client gives up on this node. */
const peerSilenceMsMax = 10_000;
/** A slow reader still sends this often. */
const holdMsMax = 200;
/** Leaves room in the head of a request for the other fields, and for the bytes of wide letters. */
const readsCharsMax = limits.bulkHeadBytesMax / 2;

/**
 * Yields one line for each read, in order. Whatever a peer does not deliver, because it is older,
 * away or has failed, is read with `readOne`, which also looks for copies and names the cause.
 * A read that `admit` rejects gets that error as its answer.
 */
export async function* readMany(
  deps: ResultFilesDeps,
  { reads, wanted }: ReadsRequest,
  readOne: ReadOne,
  admit?: (read: Read) => Promise<void>,
): AsyncGenerator<Line> {
  const routed = await Promise.all(reads.map((read) => route(deps, read, admit)));
  const reader = new AbortController();
  const peers = new Map<NodeId | undefined, AsyncIterator<Line | undefined, undefined>>();
  for (const [node, own] of Map.groupBy(routed, (one) => one.node)) {
    const asked = { reads: own.map(({ read }) => read), wanted };
    if (node !== undefined) peers.set(node, askPeer(deps, node, asked, reader.signal));
  }
  try {
    yield* inOrder(routed, async ({ read, node, refusal }) => {
      if (refusal !== undefined) return refusal;
      const delivered = node === undefined ? undefined : (await peers.get(node)?.next())?.value;
      return delivered ?? lineOf(read, readOne).catch((error: unknown) => errorLine(read, error));
    });
  } finally {
    reader.abort();
  }
}

/** Answers a peer. A failed read is an empty line, and the peer then reads that task itself. */
export function serveReads(
  clock: Clock,
  reads: readonly Read[],
  readOne: ReadOne,
): AsyncIterable<Uint8Array> {
  const lineOrEmpty = (read: Read) => lineOf(read, readOne).catch(() => "");
  return encodeLines(clock, inOrder(reads, lineOrEmpty));
}

/** Joins short lines, because each chunk costs a write, and between nodes an encrypted frame. */
export async function* encodeLines(
  clock: Clock,
  lines: AsyncIterable<Line>,
): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  let text = "";
  let sentAt = clock.monotonic();
  for await (const line of lines) {
    text += `${line}\n`;
    if (text.length < limits.logChunkBytes && clock.monotonic() < sentAt + holdMsMax) continue;
    yield encoder.encode(text);
    text = "";
    sentAt = clock.monotonic();
  }
  if (text !== "") yield encoder.encode(text);
}

/** The answer with a tarball, or the empty one if that is too large. */
export async function archiveAnswer(bytes: AsyncIterable<Uint8Array>): ReturnType<ReadOne> {
  const chunks: Uint8Array[] = [];
  let sizeBytes = 0;
  for await (const chunk of bytes) {
    sizeBytes += chunk.length;
    if (sizeBytes > limits.readAnswerBytesMax) return {};
    chunks.push(chunk);
  }
  return { archive: joinChunks(chunks).toBase64() };
}

async function lineOf(read: Read, readOne: ReadOne): Promise<Line> {
  return JSON.stringify({ id: read.id, ...(await readOne(read)) });
}

function errorLine({ id }: Read, error: unknown): Line {
  if (!(error instanceof BlanketError)) throw error;
  const { message, code, details } = error;
  return JSON.stringify({ id, error: { error: message, code, details } } satisfies ReadAnswer);
}

interface Routed {
  readonly read: Read;
  /** The peer to ask. */
  readonly node?: NodeId | undefined;
  readonly refusal?: Line;
}

async function route(
  deps: ResultFilesDeps,
  read: Read,
  admit: ((read: Read) => Promise<void>) | undefined,
): Promise<Routed> {
  try {
    await admit?.(read);
  } catch (error) {
    return { read, refusal: errorLine(read, error) };
  }
  return { read, node: await peerFor(deps, read) };
}

/** Any node gives the right answer, so this only needs to be right for most reads. */
async function peerFor(
  { replica, members, options }: ResultFilesDeps,
  { id, attempt, item }: Read,
): Promise<NodeId | undefined> {
  const canAnswer = (node: NodeId) =>
    members.isAlive(node) && memberHas(members, node, manyReadsFeature);
  // The index knows the node of the last attempt, and saves reading the record.
  const last = replica.rows.get(id)?.node;
  if (last === options.nodeId) return undefined;
  if (last !== undefined && canAnswer(last)) return last;
  const record = await replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED"));
  if (record === undefined) return undefined;
  // An item belongs to the last attempt of its pack.
  const holders = holdersOf(
    record,
    (item === undefined ? attempt : undefined) ?? newestAttemptOf(record),
  );
  return holders.includes(options.nodeId) ? undefined : holders.find(canAnswer);
}

/**
 * Calls `act` in the order of the items, for several at once. Their records then take one trip to
 * the store together.
 */
async function* inOrder<T>(
  items: readonly T[],
  act: (item: T) => Promise<Line>,
): AsyncGenerator<Line> {
  for (const some of chunksOf(items, limits.readsAtOnceMax)) {
    const lines = some.map(act);
    // The reader gets an error when its turn comes.
    void Promise.allSettled(lines);
    for (const line of lines) yield await line;
  }
}

/** Yields the peer's line for each read, or undefined if it failed. Ends early if the peer does. */
async function* askPeer(
  { ports }: ResultFilesDeps,
  node: NodeId,
  { reads, wanted }: ReadsRequest,
  signal: AbortSignal,
): AsyncGenerator<Line | undefined, undefined> {
  const reader = new AbortController();
  const abort = () => reader.abort();
  signal.addEventListener("abort", abort);
  try {
    for (const some of inHeads(reads)) {
      if (signal.aborted) return;
      const request = { kind: "reads", ...withoutUndefined({ reads: some, wanted }) } as const;
      const { head, body } = await requestBulk(ports, node, request, reader, peerSilenceMsMax);
      if (head !== ("bytes" satisfies BulkAnswer)) return;
      let count = 0;
      for await (const line of decodeLines(body)) {
        count += 1;
        yield line || undefined;
      }
      // The lines of the next request would go to the wrong reads.
      if (count !== some.length) return;
    }
  } catch (error) {
    if (!(error instanceof BlanketError) && !signal.aborted) throw error;
  } finally {
    abort();
  }
}

/** MessagePack would send an undefined field as a value. */
function withoutUndefined(request: { reads: readonly Read[]; wanted: Wanted }): ReadsRequest {
  return JSON.parse(JSON.stringify(request)) as ReadsRequest;
}

function* inHeads(reads: readonly Read[]): Generator<readonly Read[]> {
  let some: Read[] = [];
  let chars = 0;
  for (const read of reads) {
    some.push(read);
    chars += JSON.stringify(read).length;
    if (chars < readsCharsMax) continue;
    yield some;
    some = [];
    chars = 0;
  }
  if (some.length > 0) yield some;
}

/** Drops a last line that was cut. */
async function* decodeLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Line> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const lines = decoder.decode(chunk, { stream: true }).split("\n");
    lines[0] = rest + (lines[0] ?? "");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}
