// How a group cuts an array into packs, and counts their items. @see docs/protocol.md#packs

import { limits } from "../limits.ts";
import {
  countCodes,
  decodeCodes,
  encodeCodes,
  failureCodes,
  itemCodes,
  type Pack,
  type PackEnd,
  type PackSize,
  type PackTally,
  successCodes,
} from "../spec/pack.ts";
import type { Tally } from "../spec/progress.ts";
import type { MemberEnd } from "./member-state.ts";

const { due, kept, succeeded, cancelled } = itemCodes;
const noPacks: PackTally = { active: {}, ended: 0, earlier: 0 };

/**
 * How long the packs of `auto` last. `fullUs` is also how long another owner may have to wait for a
 * slot. The last packs are shorter, but a pack takes about a tenth of a second to start. With files
 * it takes longer, because it copies them twice.
 */
const durations = {
  plain: { fullUs: 3_000_000, lastUsMin: 200_000 },
  withFiles: { fullUs: 5_000_000, lastUsMin: 1_000_000 },
};
const lastUsMax = 1_000_000;
/** Within those bounds, the last packs have this part of a slot's items. */
const lastShare = 1 / 6;
/** A pack gets this part of a slot's remaining items, which leaves time for a slower machine. */
const remainingShare = 2 / 3;
/** A few quick items say little about the rest, so a pack is at most this many times as large. */
const growthMax = 32;

/** Counts the items of the pack at `position`, which has ended. */
export function withPackEnd(tally: Tally, position: number, { kind, pack }: MemberEnd): Tally {
  const before = tally.packs ?? noPacks;
  const { [position]: size = 0, ...active } = before.active;
  const codes = pack ? decodeCodes(pack.items) : itemCodes[kind].repeat(size);
  const pace = pack?.itemUs && { itemUs: movingAverage(tally, pack.itemUs, size) };
  const again = tally.later?.filter((at) => failureCodes.includes(codes.charAt(at - position)));
  const repeats = again?.length && { repeated: (before.repeated ?? 0) + again.length };
  return {
    ...tally,
    succeeded: tally.succeeded + countCodes(codes, succeeded),
    failed: tally.failed + countCodes(codes, ...failureCodes),
    cancelled: tally.cancelled + countCodes(codes, cancelled),
    skipped: (tally.skipped ?? 0) + countCodes(codes, due),
    packs: { ...before, ...pace, ...repeats, active, ended: before.ended + 1 },
  };
}

/** The first items are slow and few, so a pack that has more than all before it counts for more. */
function movingAverage(tally: Tally, latestUs: number, size: number): number {
  const weight = Math.max(1 / 2, size / (size + countEnded(tally) || 1));
  return Math.ceil(weight * latestUs + (1 - weight) * (tally.packs?.itemUs ?? latestUs));
}

function countEnded({ succeeded: successes, failed }: Tally): number {
  return successes + failed;
}

/**
 * A repeated failure stops only its own pack, because later packs may have items that never ran.
 */
export function failuresAgainstLimit({ failed, packs }: Tally): number {
  return failed - (packs?.repeated ?? 0);
}

/**
 * The positions of the items that have failed, and not succeeded since. `packs` are oldest first.
 */
export function failedPositions(packs: readonly (Pack & PackEnd)[]): readonly number[] {
  const positions = new Set<number>();
  for (const { position, items, itemUs } of packs) {
    const codes = decodeCodes(items);
    // Such a pack, like a lost one, gives its end to items that never ran.
    const hasFailedWhole = itemUs === undefined && countCodes(codes, itemCodes.failed) > 1;
    for (const [offset, code] of codes.split("").entries()) {
      const hasFailed = code === itemCodes.failed || code === itemCodes.timedOut;
      if (isSuccess(code)) positions.delete(position + offset);
      else if (hasFailed && !hasFailedWhole) positions.add(position + offset);
    }
  }
  return [...positions].toSorted((a, b) => a - b);
}

interface Cut {
  readonly size: PackSize;
  /** The packs that can run at once. */
  readonly slots: number;
  readonly hasFiles?: boolean;
  /** The packs to take, and the room for their codes. */
  readonly room: number;
  readonly bytes: number;
  /** The newest pack of earlier rounds at each position. */
  readonly earlier: ReadonlyMap<number, Pick<Pack, "items">>;
}

/** A retry keeps the bounds of each pack, so the newest pack at a position knows all its items. */
export function takePacks(
  start: Tally,
  cut: Cut,
): { readonly tally: Tally; readonly packs: readonly Pack[] } {
  const packs: Pack[] = [];
  const active = { ...start.packs?.active };
  let [{ next }, { bytes }] = [start, cut];
  while (next < start.total && packs.length < cut.room && bytes > 0) {
    const position = next;
    const codes = codesAt({ ...start, next }, cut);
    next += codes.length;
    if (!codes.includes(due)) continue;
    const items = encodeCodes(codes);
    packs.push({ position, items });
    active[position] = countCodes(codes, due);
    bytes -= items.length;
  }
  return { tally: { ...start, next, packs: { ...noPacks, ...start.packs, active } }, packs };
}

function codesAt(tally: Tally, cut: Cut): string {
  const { size, earlier } = cut;
  const { next, total } = tally;
  const last = earlier.get(next);
  if (last !== undefined)
    return decodeCodes(last.items).replaceAll(/./g, (code) => (isSuccess(code) ? kept : due));
  const end = Math.min(total, next + (size === "auto" ? autoSize(tally, cut) : size));
  let count = 1;
  while (next + count < end && !earlier.has(next + count)) count += 1;
  return due.repeat(count);
}

function isSuccess(code: string): boolean {
  return successCodes.includes(code);
}

/** Packs shrink towards the end, as in guided self-scheduling, so that all slots end together. */
function autoSize(tally: Tally, { slots, hasFiles }: Cut): number {
  const itemUs = tally.packs?.itemUs;
  if (itemUs === undefined) return 1;
  const { fullUs, lastUsMin } = hasFiles ? durations.withFiles : durations.plain;
  const slotUs = (tally.total * itemUs) / slots;
  const lastUs = Math.min(lastUsMax, Math.max(lastUsMin, lastShare * slotUs));
  const share = Math.max((remainingShare * (tally.total - tally.next)) / slots, lastUs / itemUs);
  const proven = growthMax * countEnded(tally);
  return Math.max(1, Math.round(Math.min(fullUs / itemUs, share, proven, limits.packItemsMax)));
}

/** Whether too few items have ended for `auto` to cut packs of their full size. */
export function isGrowing(tally: Tally | undefined): boolean {
  const itemUs = tally?.packs?.itemUs;
  if (tally === undefined || itemUs === undefined) return true;
  const fullSize = Math.min(durations.plain.fullUs / itemUs, limits.packItemsMax);
  return growthMax * countEnded(tally) < fullSize;
}
