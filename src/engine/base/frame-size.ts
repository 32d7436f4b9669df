import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";

/** Space reserved for the fields that surround a frame's payload. */
const envelopeBytes = 1_024;

const encoder = new TextEncoder();

/**
 * How many leading items go into the next frame of a batch. Never zero for a non-empty list,
 * because a single task always fits in a frame.
 */
export function frameSize(items: readonly unknown[]): number {
  return items.length < 2 ? items.length : firstThatFit(items, limits.frameItemsBytesMax).length;
}

/** The leading items that fit in `bytesMax` (by default, a full frame). Takes at least one. */
export function firstThatFit<T>(
  items: readonly T[],
  bytesMax: number = limits.frameBytesMax - envelopeBytes,
): readonly T[] {
  const fits = createFrameMeasure(bytesMax);
  const end = items.findIndex((item) => !fits(item));
  return end === -1 ? items : items.slice(0, end);
}

/** Returns a function that adds an item and reports whether it fits. The first always fits. */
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
 * The record as it is sent to peers. If its attempts, with their environments, make it too large
 * for a frame, they are left out. No decision depends on them.
 */
export function fitToFrame(record: TaskRecord): TaskRecord {
  const isTooLarge = envelopeBytes + bytesOf(record) > limits.frameBytesMax;
  return isTooLarge ? { ...record, started: {}, ended: {} } : record;
}

/** Measured as JSON, which overestimates the size on the wire. */
function bytesOf(item: unknown): number {
  const json = JSON.stringify(item);
  // Encoding allocates a buffer, which costs more than the JSON itself.
  return /[\u0080-\uffff]/.test(json) ? encoder.encode(json).length : json.length;
}
