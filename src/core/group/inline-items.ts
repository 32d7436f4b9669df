import { limits } from "../limits.ts";
import type { Axis, InlineItems, Range } from "../spec/array.ts";
import { invalidArray } from "./item-text.ts";
import type { Item, Items } from "./items.ts";
import type { Plan, PlanStep } from "./plan.ts";

const rangePattern = /^(\d{1,15})(?:\s*(?:-|–|\.\.)\s*(\d{1,15})(?:\s*:\s*(\d{1,15}))?)?$/;

/**
 * Parses Slurm's array syntax, such as `1-1000`, `0-100:5` or `1,3,7-9`, in any order.
 * @throws FIELD_INVALID
 */
export function parseRanges(text: string): readonly Range[] {
  const ranges = text.split(",").map((part) => parseRange(part.trim()));
  const sorted = ranges.toSorted((a, b) => a[0] - b[0]);
  for (const [place, [from]] of sorted.entries()) {
    const before = sorted[place - 1];
    if (before !== undefined && from <= before[1]) {
      throw invalidArray(`the ranges overlap at ${from}; list each number once.`);
    }
  }
  return sorted;
}

/** A member would get 1 for `01-10`, and write to another file than was meant. */
export function paddingMistake(range: string): string | undefined {
  const padded = /(?<![\d:])0\d+/.exec(range)?.[0];
  if (padded === undefined) return undefined;
  return `drops leading zeros, so ${padded} would become ${Number(padded)}; remove them, and pad the number in the command with $(printf %0${padded.length}d "$BLANKET_ITEM")`;
}

function parseRange(part: string): Range {
  const [, first, last = first, stride = "1"] = rangePattern.exec(part) ?? [];
  const shown = JSON.stringify(part.slice(0, limits.valueCharactersMax));
  if (first === undefined) {
    throw invalidArray(`${shown} is not a range; write one such as 1-1000, 0-100:5 or 1,3,7-9.`);
  }
  const [from, to, step] = [Number(first), Number(last), Number(stride)];
  if (to < from) throw invalidArray(`the range ${shown} runs backwards; write ${to}-${from}.`);
  if (step === 0) throw invalidArray(`the range ${shown} has a step of 0; use 1 or more.`);
  return [from, to - ((to - from) % step), step];
}

/** @throws FIELD_INVALID if there are more items than an array may have */
export function inlineItems(source: InlineItems): Items {
  switch (source.kind) {
    case "range":
      return rangeItems(source.ranges);
    case "matrix":
      return matrixItems(source.axes);
    case "list":
      return numbered(source.items.length, (position) => plainItem(source.items[position] ?? ""));
  }
}

/** The `indexAt` of an array step, which does not need its items to be read. */
export function indexesOf(plan: Plan, step: PlanStep): Items["indexAt"] {
  const { items, batch } = plan[step.follows?.at(-1) ?? -1] ?? step;
  const isNumber = items?.kind === "range" && batch === undefined;
  return isNumber ? rangeItems(items.ranges).indexAt : (position) => position + 1;
}

export function plainItem(text: string): Item {
  return { text, variables: {} };
}

/** Items whose indexes count from 1. @throws FIELD_INVALID if there are too many */
export function numbered(count: number, at: Items["at"], size = `${count}`): Items {
  assertCount(count, size);
  return { count, at, indexAt: (position) => position + 1 };
}

function assertCount(count: number, size: string): void {
  if (count <= limits.arrayItemsMax) return;
  throw invalidArray(
    `the array would have ${size} members, but the limit is ${limits.arrayItemsMax}; split it, or give each member more work.`,
  );
}

function rangeItems(ranges: readonly Range[]): Items {
  const count = ranges.reduce((sum, range) => sum + lengthOf(range), 0);
  assertCount(count, `${count}`);
  function indexAt(position: number): number {
    let left = position;
    for (const range of ranges) {
      if (left < lengthOf(range)) return range[0] + left * range[2];
      left -= lengthOf(range);
    }
    throw new RangeError(`the array has no position ${position}`);
  }
  return { count, indexAt, at: (position) => plainItem(String(indexAt(position))) };
}

function lengthOf([from, to, step]: Range): number {
  return Math.floor((to - from) / step) + 1;
}

function matrixItems(axes: readonly Axis[]): Items {
  const lengths = axes.map(({ values }) => values.length);
  const count = lengths.reduce((product, length) => product * BigInt(length), 1n);
  const size = `${lengths.join(" × ")} = ${count}`;
  return numbered(Number(count), (position) => combination(axes, position), size);
}

function combination(axes: readonly Axis[], position: number): Item {
  const pairs: [string, string][] = [];
  let left = position;
  for (const { name, values } of axes.toReversed()) {
    pairs.unshift([name, values[left % values.length] ?? ""]);
    left = Math.floor(left / values.length);
  }
  const text = pairs.map((pair) => pair.join("=")).join(" ");
  return { text, variables: Object.fromEntries(pairs) };
}
