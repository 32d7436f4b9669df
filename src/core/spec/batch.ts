// A batch: one command that gets several items of an array. @see docs/protocol.md#batches

import type { TaskSpec } from "./spec.ts";

/** A NUL ends each item, because an item can contain any other character. */
export const batchItemsPath = "blanket.batch";

/** JSON Lines with the columns of each item. Only a table or a matrix has it. */
export const batchRowsPath = "blanket.batch.jsonl";

/** The array of bash that has the items. Unlike a variable, it has no limit on its size. */
export const itemsArray = "BLANKET_ITEMS";

/** The variables that name those files. `directory` is the task's own, as its command sees it. */
export function batchVariables(
  { member, files }: Pick<TaskSpec, "member" | "files">,
  directory: string,
): Readonly<Record<string, string>> {
  if (member?.batch === undefined) return {};
  const hasRows = files.some(({ path }) => path === batchRowsPath);
  return {
    BLANKET_ITEMS_FILE: `${directory}/${batchItemsPath}`,
    ...(hasRows && { BLANKET_ROWS_FILE: `${directory}/${batchRowsPath}` }),
  };
}

export function readsItemsArray(script: string): boolean {
  return new RegExp(String.raw`\$\{[#!]?${itemsArray}\[`).test(script);
}

/**
 * Code that fills the array, for the start of a script's first line. It fails outside a batch, so
 * that a copy of a member does not succeed without items. Bash 3.2 has no `mapfile`.
 */
export function itemsArrayCode(script: string): string {
  if (!readsItemsArray(script)) return "";
  const file = "${BLANKET_ITEMS_FILE:?only the member of an array with batch has several items}";
  const loop = `while IFS= read -r -d '' blanket_item; do ${itemsArray}+=("$blanket_item"); done`;
  return `: "${file}"; ${itemsArray}=(); ${loop} <"$BLANKET_ITEMS_FILE" || exit; `;
}

/** How views name a member's items. `size` is undefined unless it is a batch. */
export function itemsLabel(first: string, size: number | undefined): string {
  return size === undefined || size === 1 ? first : `${first} and ${size - 1} more`;
}
