import { closeSync, openSync, readSync, statfsSync, unlinkSync, writeSync } from "node:fs";

import { logEndBytes } from "../../core/data/refused-write.ts";
import { limits } from "../../core/limits.ts";
import { defaultLogBytesMax, headBytes, holeFor, shareBeside } from "../../core/log/hole.ts";
import { createMasker } from "../../core/log/masker.ts";
import { logOrderName } from "../../core/log/order.ts";
import { holeLine } from "../../core/log/rest.ts";
import { afterTokenAt, rangeAround, tokenBytesMax } from "../../core/log/task-token.ts";
import type { Cut, ItemDetails } from "../../core/pack/report.ts";
import type { LogStream } from "../../core/task/results.ts";
import { codeOf } from "../error-code.ts";
import { createOrderFile } from "../output/order-file.ts";
import { createPipeCalls, type PipeCalls } from "../output/pipe-calls.ts";
import type { Koffi } from "../process/posix-spawner.ts";
import { watchArrivals } from "./arrivals.ts";

/** The bytes that an item has added to the pack's logs. */
interface Logged extends Pick<ItemDetails, "cuts"> {
  readonly stdout: number;
  readonly stderr: number;
}

interface LogRules {
  readonly secrets: readonly string[];
  /** For both streams of one item together. If it is undefined, the disk decides. */
  readonly bytesMax: number | undefined;
  readonly slots: number;
  readonly directory: string;
  readonly keepsEnd?: boolean;
}

export type ItemLogs = ReturnType<typeof createItemLogs>;

const buffer = Buffer.allocUnsafe(64 * 1024);
const noBytes: Uint8Array = new Uint8Array();

/** Copies the items' output to this process's own, and cuts it as `trimLogs` cuts a task's. */
export function createItemLogs(koffi: Koffi, rules: LogRules) {
  const calls = createPipeCalls(koffi);
  let fixed: number | undefined;
  /** Stays the same for the rest of the item. */
  const limit = (): number => (fixed ??= rules.bytesMax ?? limitOnDisk(rules));
  const writerOf = createWriters(rules.directory);
  const out = createLog(calls, writerOf("stdout"), rules, limit);
  const err = createLog(calls, writerOf("stderr"), rules, limit);
  const firstWritten = watchArrivals(koffi, [out.ends[0], err.ends[0]]);
  return {
    pipes: [out.ends, err.ends] as const,
    copy(): void {
      const turns = firstWritten() === err.ends[0] ? [err, out] : [out, err];
      for (const log of turns) log.copy();
    },
    /** The last `logEndBytes` of the current item's stderr, if the rules ask for them. */
    stderrEnd: err.lastBytes,
    /** Writes what was held back. */
    endItem(): Logged {
      const [outBytes, errBytes] = [out.finalBytes(), err.finalBytes()];
      const [stdout, stderr] = [out.end(errBytes), err.end(outBytes)];
      fixed = undefined;
      const sizes = { stdout: keptBytes(outBytes, stdout), stderr: keptBytes(errBytes, stderr) };
      if (!stdout && !stderr) return sizes;
      return { ...sizes, cuts: { ...(stdout && { stdout }), ...(stderr && { stderr }) } };
    },
  };
}

/** Writes all of the bytes to one of the pack's logs, and returns their count. */
type Write = (bytes: Uint8Array) => number;

/** The keeper cannot record the order, because one of its reads can hold many items' output. */
function createWriters(directory: string): (stream: LogStream) => Write {
  const sizes = { stdout: 0, stderr: 0 };
  const order = createOrderFile(`${directory}/${logOrderName}`, () => sizes);
  return (stream) => (bytes) => {
    if (bytes.length > 0) order.willWrite(stream);
    sizes[stream] += bytes.length;
    return writeAll(stream === "stdout" ? 1 : 2, bytes);
  };
}

/** An item can take four times its limit: each stream has a ring, and is then copied from it. */
function limitOnDisk({ directory, slots }: LogRules): number {
  const { blocks, bavail, bsize } = statfsSync(directory);
  return defaultLogBytesMax(blocks === 0 ? limits.logDiskBytesAssumed : bavail * bsize, 4 * slots);
}

function keptBytes(sizeBytes: number, [from, to, lineBytes]: Cut = [0, 0, 0]): number {
  return sizeBytes - (to - from) + lineBytes;
}

/** Secrets are masked here and not by the keeper, which would shift the bytes that were counted. */
function createLog(
  calls: PipeCalls,
  write: Write,
  { secrets, directory, keepsEnd }: LogRules,
  limit: () => number,
) {
  const ends = calls.pipe();
  const [pipe] = ends;
  // No cut begins before this, however much the other stream takes.
  const liveBytes = (): number => headBytes(limit() / 2);
  const ring = createRing(`${directory}/blanket.ring`, limit);
  let masker: ReturnType<typeof createMasker> | undefined;
  let size = 0;
  /** The end of the last bytes that the disk refused. */
  let lostTo = 0;
  let last = noBytes;

  function add(bytes: Uint8Array): void {
    if (keepsEnd) last = Buffer.concat([last, bytes.subarray(-logEndBytes)]).subarray(-logEndBytes);
    const live = write(bytes.subarray(0, Math.max(0, liveBytes() - size)));
    const error = live < bytes.length && codeOf(() => ring.put(bytes.subarray(live), size + live));
    size += bytes.length;
    if (error) lostTo = size;
  }

  function writeRest(allowedBytes: number): Cut | undefined {
    let hole = holeFor(size, undefined, allowedBytes);
    // The lost bytes may have had the start of a token.
    if (lostTo > 0)
      hole = { from: liveBytes(), to: Math.max(lostTo + tokenBytesMax, hole?.to ?? 0) };
    hole &&= { ...hole, to: afterToken(ring, hole.to, size) };
    copyOut(ring, write, liveBytes(), hole?.from ?? size);
    if (hole === undefined) return undefined;
    const lineBytes = write(holeLine(hole));
    copyOut(ring, write, hole.to, size);
    return [hole.from, hole.to, lineBytes];
  }

  return {
    ends,
    lastBytes: () => last,
    copy(): void {
      for (let left = calls.unreadBytes(pipe); left > 0;) {
        const chunk = buffer.subarray(0, readSync(pipe, buffer));
        left -= chunk.length;
        if (secrets.length > 0) masker ??= createMasker(secrets);
        add(masker?.push(chunk) ?? chunk);
      }
    },
    finalBytes(): number {
      if (masker) add(masker.end());
      masker = undefined;
      return size;
    },
    end(otherBytes: number): Cut | undefined {
      const hasRest = size > 0 && size > liveBytes();
      const cut = hasRest ? writeRest(shareBeside(otherBytes, limit())) : undefined;
      ring.clear();
      size = 0;
      lostTo = 0;
      last = noBytes;
      return cut;
    },
  };
}

type Ring = ReturnType<typeof createRing>;

/** As `afterTokenAt`, and at most `size`. */
function afterToken(ring: Ring, offset: number, size: number): number {
  if (offset >= size) return size;
  const [from, to] = rangeAround(offset);
  const parts = Array.from(ring.read(from, Math.min(to, size)), (part) => Buffer.from(part));
  return afterTokenAt(offset, Buffer.concat(parts));
}

function copyOut(ring: Ring, write: Write, from: number, to: number): void {
  for (const part of ring.read(from, to)) write(part);
}

/** An unlinked file of at most `limit()`. It keeps a log's head, and the rest of it is a ring. */
function createRing(path: string, limit: () => number) {
  function placeOf(at: number): number {
    const head = headBytes(limit());
    return at < head ? at : head + ((at - head) % (limit() - head));
  }
  let file: number | undefined;
  return {
    put(bytes: Uint8Array, offset: number): void {
      if (file === undefined) {
        file = openSync(path, "wx+");
        unlinkSync(path);
      }
      for (let done = 0; done < bytes.length;) {
        const place = placeOf(offset + done);
        const length = Math.min(bytes.length - done, limit() - place);
        done += writeSync(file, bytes, done, length, place);
      }
    },
    /** Each part is overwritten by the next. */
    *read(from: number, to: number): Generator<Uint8Array> {
      if (file === undefined) return;
      for (let at = from; at < to;) {
        const length = Math.min(buffer.length, to - at, limit() - placeOf(at));
        readSync(file, buffer, 0, length, placeOf(at));
        yield buffer.subarray(0, length);
        at += length;
      }
    },
    clear(): void {
      if (file !== undefined) closeSync(file);
      file = undefined;
    },
  };
}

export function writeAll(file: number, bytes: Uint8Array): number {
  for (let done = 0; done < bytes.length;) done += writeSync(file, bytes, done);
  return bytes.length;
}
