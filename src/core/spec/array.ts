// An array: one task for each of a list of items. @see docs/arrays.md

import { itemBatchesFeature, itemContentsFeature, packsFeature } from "../features.ts";
import type { PackSize } from "./pack.ts";

/** The numbers from `from` to `to`, inclusive. The ranges of an array ascend and do not overlap. */
export type Range = readonly [from: number, to: number, step: number];

/** A variable of a matrix, and its values. The last axis varies fastest. */
export type Axis = { readonly name: string; readonly values: readonly string[] };

/** Items that are small enough to be written in a spec. */
export type InlineItems =
  | { readonly kind: "range"; readonly ranges: readonly Range[] }
  | { readonly kind: "matrix"; readonly axes: readonly Axis[] }
  | { readonly kind: "list"; readonly items: readonly string[] };

/** `lines` has one item on each line. A `table` is CSV or TSV, and its header names variables. */
export type ItemFormat = "lines" | "table";

/** The files of a data set. `files` is the path at which the task has it, or a glob below that. */
export type DataItems = {
  readonly kind: "data";
  readonly files: string;
  /** Set by a submission. */
  readonly listed?: {
    /** The blob with the path and the content's hash of each item. */
    readonly sha256: string;
    /** Of the data set in the task's directory. */
    readonly path: string;
    /** A hash of the data set's other files, which any member may read. */
    readonly others: string;
  };
};

export type ArrayLimits = {
  /** Members that may run at once. */
  readonly maxParallel?: number;
  /** No further member starts once this many have failed. */
  readonly maxFailures?: number;
  /** Each member runs this many items, one after another. */
  readonly pack?: PackSize;
  /** The command of each member gets up to this many items at once. */
  readonly batch?: number;
};

/** An array as a user submits it. */
export type ArrayRequest = ArrayLimits & {
  readonly items:
    | InlineItems
    /** `path` is one of the submission's uploads. Its extension gives the format. */
    | { readonly kind: "file"; readonly path: string }
    /**
     * `path` is an upload in the format of `sha256sum`. It names the blob that each member gets.
     */
    | { readonly kind: "uploads"; readonly path: string }
    | DataItems
    | { readonly kind: "nodes" };
};

/** An array as it is stored. `file`, `uploads` and `data` read the spec's file at `itemsPath`. */
export type ArraySpec = ArrayLimits & {
  /** Members, or with `pack` items. A retry that keeps batches counts its own in the tally. */
  readonly total: number;
  /** With `batch`: the number of items. */
  readonly itemCount?: number;
  /** Set by a retry with new items, if its type and variables do not name `BLANKET_INDEX`. */
  readonly ignoresIndex?: true;
  /** The members start together on distinct nodes, and the items are their ranks. */
  readonly isGang?: true;
  readonly items:
    | InlineItems
    | { readonly kind: "file"; readonly format: ItemFormat }
    | { readonly kind: "uploads" }
    | DataItems
    | { readonly kind: "nodes"; readonly names: readonly string[] };
};

/** Items that are known only once a step is due. `Step` refers to another step. */
export type StepItems<Step> =
  /** The lines or rows of a file among the outputs of a step. */
  | { readonly kind: "output"; readonly step: Step; readonly file: string }
  /** The outputs of a step that match a glob. Each member gets only its own. */
  | { readonly kind: "parts"; readonly step: Step; readonly files: string }
  /** The items of an array step. Each member waits only for the one with the same item. */
  | { readonly kind: "follow"; readonly step: Step }
  /** The lines or rows of an uploaded or included file. */
  | { readonly kind: "sheet"; readonly file: string }
  /** The uploaded or included files that match a glob. */
  | { readonly kind: "glob"; readonly files: string }
  | DataItems
  /** The words of a variable of the run. */
  | { readonly kind: "variable"; readonly name: string };

/** Undefined unless the items are the files of a data set. */
export function listedData(items: { readonly kind: string } | DataItems | undefined) {
  return items && "listed" in items ? items.listed : undefined;
}

/** The features that an array, or a step that is one, requires besides `groups`. */
export function featuresOfItems({
  pack,
  batch,
  items,
}: ArrayLimits & { readonly items?: { readonly kind: string } }): readonly string[] {
  return [
    ...(pack === undefined ? [] : [packsFeature]),
    ...(batch === undefined ? [] : [itemBatchesFeature]),
    ...(items?.kind === "data" ? [itemContentsFeature] : []),
  ];
}
