// Receives blobs. One whose hash is known in advance stays in `incoming/` if its transfer breaks
// off, so that the next one can continue it. Other nodes can read it while it arrives.

import { randomUUID } from "node:crypto";
import { statSync } from "node:fs";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";

import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import type { Slice } from "../../../core/spec/file-reference.ts";
import type { ExpectedBlob, StoredBlob } from "../../../ports/files.ts";
import { guarded } from "../fault.ts";
import { assertRoom } from "../room.ts";
import { openIncoming, type Incoming } from "./incoming.ts";
import { readChunks } from "./read-chunks.ts";

type Chunks = AsyncIterable<Uint8Array>;

export interface Arrivals {
  receive(chunks: Chunks, bytesMax: number, expected?: ExpectedBlob): Promise<StoredBlob>;
  /** The size of the unfinished file with this name, which is usually the blob's hash. */
  partialBytes(name: string): number;
  isArriving(sha256: string): boolean;
  /** Reads the blob as it arrives. Undefined if it is not arriving. */
  follow(sha256: string, slice?: Slice): Chunks | undefined;
}

/** Several senders can feed one arrival, such as a new connection and the dead one before it. */
interface Arrival {
  readonly path: string;
  readonly sha256: string | undefined;
  readonly file: Promise<Incoming>;
  senders: number;
  /** Set when the first sender has reached the end. */
  stored?: Promise<StoredBlob>;
  /** Set when the last sender has left. */
  closed?: Promise<void>;
  /** Resolves at the next write, and when the last sender leaves. */
  change: PromiseWithResolvers<void>;
}

interface Destination {
  pathOf(sha256: string): string;
  /** Durably moves a complete file to its place. */
  accept(path: string, blob: StoredBlob): Promise<void>;
  /** Called before a blob is refused for lack of room. */
  freeSpace(): void;
}

export function createArrivals(directory: string, destination: Destination): Arrivals {
  const arrivals = new Map<string, Arrival>();
  const partialBytes = (name: string): number =>
    statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
  function arriving(sha256: string): Arrival | undefined {
    const arrival = arrivals.get(sha256);
    return arrival?.sha256 === sha256 && !arrival.closed ? arrival : undefined;
  }

  async function receive(chunks: Chunks, bytesMax: number, expected?: ExpectedBlob) {
    const { offset, sizeBytes, sha256, name: wanted } = withDefaults(expected);
    assertRoom(directory, sizeBytes - partialBytes(wanted), destination.freeSpace);
    for (let last; (last = arrivals.get(wanted)?.closed);) await last;
    // A transfer from the start does not depend on what another one sends.
    const isKept = expected !== undefined && (offset > 0 || !arrivals.has(wanted));
    const name = isKept ? wanted : randomUUID();
    const arrival = arrivals.get(name) ?? begin(join(directory, name), sha256, offset > 0);
    arrivals.set(name, arrival);
    arrival.senders += 1;
    let isResumable = isKept;
    try {
      await feed(arrival, chunks, offset, bytesMax, destination);
      return await (arrival.stored ??= store(arrival, destination));
    } catch (error) {
      // A partial file must not keep a disk full.
      isResumable &&= !(error instanceof BlanketError && isAboutRoom(error));
      throw error;
    } finally {
      arrival.senders -= 1;
      if (arrival.senders === 0) {
        const closed = close(arrival, isResumable && !arrival.stored);
        await (arrival.closed = closed.finally(() => arrivals.delete(name)));
      }
    }
  }

  return {
    receive,
    partialBytes,
    isArriving: (sha256) => arriving(sha256) !== undefined,
    follow(sha256, slice) {
      const arrival = arriving(sha256);
      return arrival && follow(arrival, destination.pathOf(sha256), slice);
    },
  };
}

function withDefaults(expected: ExpectedBlob | undefined) {
  const { offset = 0, sizeBytes = 0, sha256, name = sha256 ?? "unnamed" } = expected ?? {};
  return { offset, sizeBytes, sha256, name };
}

function isAboutRoom({ code }: BlanketError): boolean {
  return code === "UPLOAD_TOO_LARGE" || code === "STORE_UNAVAILABLE";
}

function begin(path: string, sha256: string | undefined, isContinued: boolean): Arrival {
  const file = guarded(path, () => openIncoming(path, isContinued, () => announce(arrival)));
  const arrival: Arrival = { path, sha256, file, senders: 0, change: Promise.withResolvers() };
  return arrival;
}

function announce(arrival: Arrival): void {
  arrival.change.resolve();
  arrival.change = Promise.withResolvers();
}

async function feed(
  arrival: Arrival,
  chunks: Chunks,
  offset: number,
  bytesMax: number,
  { freeSpace }: Destination,
): Promise<void> {
  const { path } = arrival;
  const file = await arrival.file;
  if (offset > file.sizeBytes()) throw notReached(offset, file.sizeBytes());
  let [position, checkedAt] = [offset, offset];
  for await (const chunk of chunks) {
    const known = file.sizeBytes() - position;
    position += chunk.length;
    if (position > bytesMax) throw tooLarge(bytesMax);
    // The size may be unknown, and other transfers use the same disk.
    if (position - checkedAt >= limits.largeBytes) {
      assertRoom(path, position - checkedAt, freeSpace, position);
      checkedAt = position;
    }
    if (known < chunk.length && !arrival.stored)
      await guarded(path, () => file.append(chunk.subarray(known)));
  }
}

async function store({ path, sha256, file }: Arrival, to: Destination): Promise<StoredBlob> {
  const blob = await guarded(path, async () => (await file).finish());
  if (blob.sha256 === (sha256 ?? blob.sha256)) await to.accept(path, blob);
  return blob;
}

/** Never rejects. A file that stays behind is pruned later. */
async function close(arrival: Arrival, isKept: boolean): Promise<void> {
  await arrival.file.then((file) => file.close()).catch(() => undefined);
  if (!isKept) await rm(arrival.path, { force: true }).catch(() => undefined);
  announce(arrival);
}

async function* follow(
  arrival: Arrival,
  finalPath: string,
  [start, end]: Slice = [0, Infinity],
): AsyncGenerator<Uint8Array> {
  const file = await arrival.file;
  const handle = await guarded(finalPath, () => open(arrival.path).catch(() => open(finalPath)));
  try {
    for (let position = start; position < end;) {
      const available = Math.min(end, file.writtenBytes());
      if (position < available) yield* readChunks(handle, position, available);
      else if (arrival.stored && file.writtenBytes() === file.sizeBytes()) return;
      else if (arrival.closed) throw new BlanketError("UPLOAD_INVALID", "the upload broke off.");
      else await arrival.change.promise;
      position = Math.max(position, available);
    }
  } finally {
    await handle.close();
  }
}

function notReached(offset: number, receivedBytes: number): BlanketError {
  const message = `the upload cannot continue at byte ${offset}, because the node has only ${receivedBytes} bytes of it; continue from there.`;
  return new BlanketError("UPLOAD_INVALID", message, { receivedBytes });
}

function tooLarge(bytesMax: number): BlanketError {
  const message = `the uploaded file exceeds the limit of ${bytesMax} bytes; raise upload_bytes_max, or have the task download the file itself.`;
  return new BlanketError("UPLOAD_TOO_LARGE", message, { bytesMax });
}
