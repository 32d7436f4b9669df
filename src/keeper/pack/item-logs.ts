import { closeSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";

import { headBytes, holeFor, shareBeside } from "../../core/log/hole.ts";
import { createMasker } from "../../core/log/masker.ts";
import { holeLine } from "../../core/log/rest.ts";
import type { Cut, ItemDetails } from "../../core/pack/report.ts";
import { codeOf } from "../error-code.ts";
import type { PipeCalls } from "../output/pipe-calls.ts";

/** The bytes that an item has added to the pack's logs. */
interface Logged extends Pick<ItemDetails, "cuts"> {
  readonly stdout: number;
  readonly stderr: number;
}

interface LogRules {
  readonly secrets: readonly string[];
  /** For both streams of one item together. */
  readonly bytesMax: number;
  readonly directory: string;
}

export type ItemLogs = ReturnType<typeof createItemLogs>;

const buffer = Buffer.allocUnsafe(64 * 1024);

/** Copies the items' output to this process's own, and cuts it as `trimLogs` cuts a task's. */
export function createItemLogs(calls: PipeCalls, rules: LogRules) {
  const [out, err] = [createLog(calls, 1, rules), createLog(calls, 2, rules)];
  const beside = (other: number): number => shareBeside(other, rules.bytesMax);
  return {
    pipes: [out.ends, err.ends] as const,
    copy(): void {
      out.copy();
      err.copy();
    },
    /** Writes what was held back. */
    endItem(): Logged {
      const [outBytes, errBytes] = [out.finalBytes(), err.finalBytes()];
      const [stdout, stderr] = [out.end(beside(errBytes)), err.end(beside(outBytes))];
      const sizes = { stdout: keptBytes(outBytes, stdout), stderr: keptBytes(errBytes, stderr) };
      if (!stdout && !stderr) return sizes;
      return { ...sizes, cuts: { ...(stdout && { stdout }), ...(stderr && { stderr }) } };
    },
  };
}

function keptBytes(sizeBytes: number, [from, to, lineBytes]: Cut = [0, 0, 0]): number {
  return sizeBytes - (to - from) + lineBytes;
}

/** Secrets are masked here and not by the keeper, which would shift the bytes that were counted. */
function createLog(calls: PipeCalls, target: number, { secrets, bytesMax, directory }: LogRules) {
  const ends = calls.pipe();
  const [pipe] = ends;
  // No cut begins before this, however much the other stream takes.
  const liveBytes = headBytes(bytesMax / 2);
  const ring = createRing(`${directory}/blanket.ring`, bytesMax);
  let masker: ReturnType<typeof createMasker> | undefined;
  let size = 0;
  /** The end of the last bytes that the disk refused. */
  let lostTo = 0;

  function add(bytes: Uint8Array): void {
    const live = writeAll(target, bytes.subarray(0, Math.max(0, liveBytes - size)));
    const error = live < bytes.length && codeOf(() => ring.put(bytes.subarray(live), size + live));
    size += bytes.length;
    if (error) lostTo = size;
  }

  function writeRest(allowedBytes: number): Cut | undefined {
    let hole = holeFor(size, undefined, allowedBytes);
    if (lostTo > 0) hole = { from: liveBytes, to: Math.max(lostTo, hole?.to ?? 0) };
    ring.copyTo(target, liveBytes, hole?.from ?? size);
    if (hole === undefined) return undefined;
    const lineBytes = writeAll(target, holeLine(hole));
    ring.copyTo(target, hole.to, size);
    return [hole.from, hole.to, lineBytes];
  }

  return {
    ends,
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
    end(allowedBytes: number): Cut | undefined {
      const cut = size > liveBytes ? writeRest(allowedBytes) : undefined;
      ring.clear();
      size = 0;
      lostTo = 0;
      return cut;
    },
  };
}

/** An unlinked file of at most `bytesMax`. It keeps a log's head, and the rest of it is a ring. */
function createRing(path: string, bytesMax: number) {
  const head = headBytes(bytesMax);
  const placeOf = (at: number): number =>
    at < head ? at : head + ((at - head) % (bytesMax - head));
  let file: number | undefined;
  return {
    put(bytes: Uint8Array, offset: number): void {
      if (file === undefined) {
        file = openSync(path, "wx+");
        unlinkSync(path);
      }
      for (let done = 0; done < bytes.length;) {
        const place = placeOf(offset + done);
        const length = Math.min(bytes.length - done, bytesMax - place);
        done += writeSync(file, bytes, done, length, place);
      }
    },
    copyTo(target: number, from: number, to: number): void {
      if (file === undefined) return;
      for (let at = from; at < to;) {
        const length = Math.min(buffer.length, to - at, bytesMax - placeOf(at));
        readSync(file, buffer, 0, length, placeOf(at));
        at += writeAll(target, buffer.subarray(0, length));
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
