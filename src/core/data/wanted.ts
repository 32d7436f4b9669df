import { limits } from "../limits.ts";

/** Entries of a manifest, by their indexes. `end` is exclusive. */
export type IndexRange = readonly [start: number, end: number];

/** The files that the receiver of a data set asks for. */
export interface Wanted {
  readonly ranges: readonly IndexRange[];
  /** How much of the first file it has already. */
  readonly offset: number;
}

/** The first ranges of the indexes that pass, as many as one request can have. */
export function firstRanges(
  start: number,
  end: number,
  isWanted: (index: number) => boolean,
): readonly IndexRange[] {
  const ranges: [number, number][] = [];
  for (let index = start; index < end; index += 1) {
    if (!isWanted(index)) continue;
    const last = ranges.at(-1);
    if (last?.[1] === index) last[1] += 1;
    else if (ranges.length === limits.dataRangesMax) break;
    else ranges.push([index, index + 1]);
  }
  return ranges;
}

/** Each wanted index below `length`, with the offset at which its file starts. */
export function* eachWanted(
  { ranges, offset }: Wanted,
  length: number,
): Generator<{ readonly index: number; readonly offset: number }> {
  let next = offset;
  for (const [start, end] of ranges) {
    for (let index = start; index < Math.min(end, length); index += 1) {
      yield { index, offset: next };
      next = 0;
    }
  }
}

/** As in a URL: `0-100,120-121`. */
export function rangesText(ranges: readonly IndexRange[]): string {
  return ranges.map((range) => range.join("-")).join(",");
}

export const rangesPattern = String.raw`^\d{1,9}-\d{1,9}(,\d{1,9}-\d{1,9})*$`;

/** The text must match `rangesPattern`. */
export function parseRanges(text: string): readonly IndexRange[] {
  return text.split(",").map((range) => {
    const [start = 0, end = 0] = range.split("-").map(Number);
    return [start, end];
  });
}
