// A pack: one member that runs consecutive items of an array. @see docs/protocol.md#packs

import { limits } from "../limits.ts";

/** The number of items in each pack. `auto` follows the time that they take. */
export type PackSize = number | "auto";

export const packSizes = `an integer from 1 to ${limits.packItemsMax}, or "auto"`;

export function isPackSize(value: unknown): value is PackSize {
  if (typeof value !== "number") return value === "auto";
  return Number.isInteger(value) && value >= 1 && value <= limits.packItemsMax;
}

export const itemCodes = {
  /** It has not started. */
  due: ".",
  /** It succeeded in the pack that this one replaces, or in one before that. */
  kept: "k",
  succeeded: "s",
  failed: "f",
  timedOut: "t",
  cancelled: "c",
  lost: "l",
} as const;

export type Pack = {
  /** The position of its first item in the array. */
  readonly position: number;
  /** One code for each item, run-length encoded. A spec has only `due` and `kept`. */
  readonly items: string;
  /** It starts no further item once this many of its own have failed. */
  readonly failuresMax?: number;
};

/** What an outcome says about the items of a pack. */
export type PackEnd = {
  readonly items: string;
  /** The mean time of an item, in microseconds. Absent if none has ended. */
  readonly itemUs?: number;
  /** A blob with the items' results: a JSON object by index. */
  readonly results?: { readonly sha256: string; readonly sizeBytes: number };
};

/** How far a running pack is. It is never stored, and only views may use it. */
export type LivePack = {
  readonly attempt: number;
  /** An item that runs, or waits for its automatic retry, is `due`. */
  readonly items: string;
  /** The offset of the item that runs. */
  readonly running?: number;
};

/** What the tally of a packed array has beside its counts, which are by item. */
export type PackTally = {
  /** By position: the number of items that each active pack has to run. */
  readonly active: Readonly<Record<string, number>>;
  /** The packs that were counted, and those of them that belong to earlier rounds. */
  readonly ended: number;
  readonly earlier: number;
  /** The failures in this round of the items in `Tally.later`. */
  readonly repeated?: number;
  /** A moving average of `PackEnd.itemUs`. */
  readonly itemUs?: number;
};

/** `sssf` becomes `3sf`. */
export function encodeCodes(codes: string): string {
  return codes.replaceAll(/(.)\1+/g, (run, code: string) => `${run.length}${code}`);
}

export function decodeCodes(text: string): string {
  return text.replaceAll(/(\d{1,4})(\D)/g, (_, count: string, code: string) => code.repeat(+count));
}

export function countCodes(codes: string, ...wanted: readonly string[]): number {
  let count = 0;
  for (const code of codes) if (wanted.includes(code)) count += 1;
  return count;
}

export const successCodes: readonly string[] = [itemCodes.succeeded, itemCodes.kept];
export const failureCodes: readonly string[] = [
  itemCodes.failed,
  itemCodes.timedOut,
  itemCodes.lost,
];

/** The places in a pack of the items that it is to run. */
export function dueOffsets({ items }: Pack): readonly number[] {
  return decodeCodes(items)
    .split("")
    .flatMap((code, offset) => (code === itemCodes.due ? offset : []));
}
