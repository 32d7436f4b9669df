import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/task/record.ts";

/** What a frame says beside its main part. */
const envelopeBytes = 1_024;

const encoder = new TextEncoder();

/**
 * How many of the first items go into one frame between nodes that has more to bring. One always
 * goes: a single task is smaller than a frame may be.
 */
export function frameSize(items: readonly unknown[]): number {
  return items.length < 2 ? items.length : firstThatFit(items, limits.frameItemsBytesMax).length;
}

/** The first items, one at least, that take so much together; unasked, what one frame can hold. */
export function firstThatFit<T>(
  items: readonly T[],
  bytesMax: number = limits.frameBytesMax - envelopeBytes,
): readonly T[] {
  const fits = createFrameMeasure(bytesMax);
  const end = items.findIndex((item) => !fits(item));
  return end === -1 ? items : items.slice(0, end);
}

/** Tells of one item after the other whether a frame has room for it, too; the first has. */
export function createFrameMeasure(
  bytesMax: number = limits.frameItemsBytesMax,
): (item: unknown) => boolean {
  let bytes = 0;
  return (item) => {
    const isFirst = bytes === 0;
    bytes += bytesOf(item);
    return isFirst || bytes <= bytesMax;
  };
}

/**
 * The task as other nodes are told of it: without its attempts where their variables outgrow a
 * frame. All that is decided by is in the rest.
 */
export function fitToFrame(record: TaskRecord): TaskRecord {
  const isTooLarge = envelopeBytes + bytesOf(record) > limits.frameBytesMax;
  return isTooLarge ? { ...record, started: {}, ended: {} } : record;
}

/** As JSON, which is longer than what is sent. */
function bytesOf(item: unknown): number {
  return encoder.encode(JSON.stringify(item)).length;
}
