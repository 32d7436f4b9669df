import { shortIdDigits } from "../../core/ids.ts";

export function shortId(id: string): string {
  return id.slice(0, shortIdDigits);
}

/** Returns a function that shortens ids to the fewest digits that keep them all distinct. */
export function shortIds(ids: readonly string[]): (id: string) => string {
  const sorted = [...new Set(ids)].toSorted();
  let digits = shortIdDigits;
  for (const [index, id] of sorted.entries()) {
    digits = Math.max(digits, commonDigits(id, sorted[index + 1] ?? "") + 1);
  }
  // Never end a short id with a dash: include the next digit.
  return (id) => (id.charAt(digits - 1) === "-" ? id.slice(0, digits + 1) : id.slice(0, digits));
}

function commonDigits(a: string, b: string): number {
  let count = 0;
  while (count < a.length && a.charAt(count) === b.charAt(count)) count += 1;
  return count;
}
