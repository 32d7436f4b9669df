import type { FileReference } from "../spec/file-reference.ts";
import type { Environment } from "../task-type/environment.ts";

/** The input of one member of an array. */
export interface Item {
  /** `BLANKET_ITEM`. */
  readonly text: string;
  /** From a matrix or a table. */
  readonly variables: Environment;
  /** An upload for this member alone. */
  readonly file?: FileReference;
  /** Equal for equal files, if the item names some that `file` does not identify. */
  readonly content?: string;
  /** Set if the member gets several items. `text` is that of the first, as views show it. */
  readonly batch?: readonly Item[];
  /** The name of the only node that may run the member. */
  readonly node?: string;
}

/** Random access to the items of an array, which are built on demand. Positions count from 0. */
export interface Items {
  readonly count: number;
  at(position: number): Item;
  /** `BLANKET_INDEX`: the number itself in a range, and otherwise the position plus one. */
  indexAt(position: number): number;
}
