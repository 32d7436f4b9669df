// How a group cuts an array into packs, and counts their items. @see docs/protocol.md#packs

import type { MemberEnd } from "../group/member-state.ts";
import type { Tally } from "../group/progress.ts";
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
} from "./pack.ts";

const { due, kept, succeeded, cancelled } = itemCodes;
const noPacks: PackTally = { active: {}, ended: 0, earlier: 0 };

/** `auto` aims at the first, and splits the last items no finer than the second. */
const packUs = 1_000_000;
const packUsMin = 200_000;
/** Each pack copies its files twice, so packs with files last this many times as long. */
const filesFactor = 5;
/** A few quick items say little about the rest, so a pack is at most this many times as large. */
const growthMax = 16;

/** Counts the items of the pack at `position`, which has ended. */
export function withPackEnd(tally: Tally, position: number, { kind, pack }: MemberEnd): Tally {
  const before = tally.packs ?? noPacks;
  const { [position]: size = 0, ...active } = before.active;
  const codes = pack ? decodeCodes(pack.items) : itemCodes[kind].repeat(size);
  const latest = pack?.itemUs;
  const pace = latest && { itemUs: Math.ceil((latest + (before.itemUs ?? latest)) / 2) };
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
  const itemsIn = (us: number): number => (hasFiles ? filesFactor * us : us) / itemUs;
  const share = Math.max((tally.total - tally.next) / (2 * slots), itemsIn(packUsMin));
  const proven = growthMax * (tally.succeeded + tally.failed);
  return Math.max(1, Math.round(Math.min(itemsIn(packUs), share, proven, limits.packItemsMax)));
}
