import { BlanketError } from "../../../src/core/errors.ts";
import type { ExpectedBlob, Files, StoredBlob } from "../../../src/ports/files.ts";
import type { Chance } from "../../support/chance.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimProcess } from "./sim-process.ts";

/** From this size, a simulated file counts as large. It moves in pieces. */
export const largeBytes = 4_096;
export const pieceBytes = 2_048;

/** Damage writes this byte. No simulated file has it, because all are text or tar files of text. */
const garbage = 0xff;

/** Sees the large transfers of one machine. */
export interface TransferWatch {
  /** The last piece has arrived. `isDamaged` if the bytes went through a damaged file. */
  received(expected: ExpectedBlob, blob: StoredBlob, isDamaged: boolean): void;
  /** A reader got a piece of a blob that was still arriving. */
  forwarded(sha256: string): void;
}

/** Adds slow transfers to the Files port of a new process. */
export type Transfers = (files: Files, disk: SimDisk, process: SimProcess) => Files;

interface State {
  readonly chance: Chance;
  readonly watch: TransferWatch;
  readonly files: Files;
  readonly disk: SimDisk;
  readonly process: SimProcess;
  /** By hash. An arrival lasts for as long as any sender feeds it. */
  readonly arrivals: Map<string, { senders: number }>;
}

/**
 * Large blobs behave as in adapters/files-disk/blobs/arrivals.ts. They take seconds, can be read
 * while they arrive, and leave an unfinished file if their transfer breaks off.
 */
export function createTransfers(chance: Chance, watch: TransferWatch): Transfers {
  return (files, disk, process) => {
    const state: State = { chance, watch, files, disk, process, arrivals: new Map() };
    // An unfinished file is not synced, so a crash can damage its end.
    for (const [sha256, bytes] of disk.incoming)
      if (chance.holds(0.3)) disk.incoming.set(sha256, Uint8Array.from(bytes).fill(garbage, -1));
    return {
      ...files,
      storeBlob: (chunks, bytesMax, expected) =>
        expected ? receive(state, chunks, bytesMax, expected) : files.storeBlob(chunks, bytesMax),
      heldBytes: (sha256) => files.heldBytes(sha256) || (disk.incoming.get(sha256)?.length ?? 0),
      isArriving: (sha256) => state.arrivals.has(sha256),
      readBlob: (sha256, slice) =>
        state.arrivals.has(sha256) || files.heldBytes(sha256) >= largeBytes
          ? readPieces(state, sha256, slice)
          : files.readBlob(sha256, slice),
    };
  };
}

async function receive(
  state: State,
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  expected: ExpectedBlob,
): Promise<StoredBlob> {
  const { files, disk, arrivals, watch } = state;
  const { sha256, offset } = expected;
  if (offset === 0 && !arrivals.has(sha256)) disk.incoming.delete(sha256);
  let bytes = disk.incoming.get(sha256)?.subarray(0, offset) ?? new Uint8Array();
  if (bytes.length < offset)
    throw new BlanketError("UPLOAD_INVALID", "the upload has not got that far.");
  const arrival = arrivals.get(sha256) ?? { senders: 0 };
  arrivals.set(sha256, arrival);
  arrival.senders += 1;
  try {
    for await (const chunk of chunks) {
      if (disk.fault !== undefined) {
        disk.incoming.delete(sha256);
        throw new BlanketError("STORE_UNAVAILABLE", "the disk is full.", { errno: "ENOSPC" });
      }
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > (disk.incoming.get(sha256)?.length ?? 0)) disk.incoming.set(sha256, bytes);
    }
    const blob = await files.storeBlob(whole(bytes), bytesMax, { sha256, offset: 0 });
    disk.incoming.delete(sha256);
    watch.received(expected, blob, bytes.includes(garbage));
    return blob;
  } finally {
    arrival.senders -= 1;
    if (arrival.senders === 0) arrivals.delete(sha256);
  }
}

async function* whole(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

async function* readPieces(
  state: State,
  sha256: string,
  [start, end]: readonly [number, number] = [0, Infinity],
): AsyncGenerator<Uint8Array> {
  const { chance, files, disk, process, watch } = state;
  const arrival = state.arrivals.get(sha256);
  let stored: Uint8Array | undefined;
  for (let position = start; position < Math.min(end, stored?.length ?? Infinity);) {
    await process.answer(50 + chance.float() * 450, () => undefined);
    if (stored === undefined && (await files.hasBlob(sha256)))
      stored = Buffer.concat(await Array.fromAsync(files.readBlob(sha256)));
    if (stored === undefined && !arrival?.senders)
      throw new BlanketError("UPLOAD_INVALID", "the upload broke off.");
    const available = stored ?? disk.incoming.get(sha256) ?? new Uint8Array();
    const piece = available.subarray(position, Math.min(end, position + pieceBytes));
    if (piece.length === 0) continue;
    if (stored === undefined) watch.forwarded(sha256);
    position += piece.length;
    yield piece;
  }
}
