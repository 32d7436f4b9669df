// How an item's directory differs from its pack's inputs. @see docs/protocol.md#packs

import { orUndefined } from "../errors.ts";

export const changesName = "blanket.changes";

/** A node reads the file for each request. Beyond this size, items keep their whole directories. */
export const changesBytesMax = 4 * 1024 * 1024;

/** The paths have one character for each byte, because a name need not be UTF-8. */
export interface Changes {
  /** These inputs were deleted or replaced, with everything below them. */
  readonly hidden: readonly string[];
  /** These inputs are unchanged, but are in the item's directory because they are outputs. */
  readonly same: readonly string[];
}

/** Without `changes`, it withdraws the line of an earlier attempt. */
export function changesLine(index: number, changes?: Changes): string {
  return `${JSON.stringify([index, changes?.hidden, changes?.same])}\n`;
}

/** Undefined if the item's directory is whole. An item can write to the file. */
export function changesOf(text: string, index: string): Changes | undefined {
  const line = text.split("\n").findLast((one) => one.startsWith(`[${index},`));
  const [, hidden, same] = orUndefined(() => JSON.parse(line ?? "[]") as unknown[]) ?? [];
  if (!Array.isArray(hidden) || !Array.isArray(same)) return undefined;
  return { hidden: hidden.filter(isText), same: same.filter(isText) };
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}
