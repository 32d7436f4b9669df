// The part of a task's view that describes its group and its dependencies.

import type { GroupStatus } from "../causes.ts";
import type { Condition } from "../spec/dependency.ts";
import type { PackSize } from "../spec/pack.ts";

/** The members of an array or the steps of a workflow, by state. The rest add up to `total`. */
export interface GroupCounts {
  readonly total: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly cancelled: number;
  /** They never started and never will, unless the group is retried. */
  readonly skipped: number;
  readonly running: number;
  readonly waiting: number;
}

export interface GroupView extends GroupCounts {
  /** Null if the task has ended, or its reason has no counts. */
  readonly status?: GroupStatus | null;
  readonly kind: "array" | "workflow";
  readonly maxParallel: number | null;
  readonly maxFailures: number | null;
  /** Set if the array is packed. Its counts are still by item. */
  readonly pack?: PackSize;
  /** Set if each member gets up to `size` of the `items`. Its counts are by member. */
  readonly batch?: { readonly size: number; readonly items: number };
  /** The variables that tell apart members with the same item, in any of its arrays. */
  readonly columns?: readonly string[];
  /** The data sets of all steps of a workflow, each as `NAME@VERSION[:PATH]`. */
  readonly data?: readonly string[];
  /** Set if the array is a gang. `hosts` is by rank, and is empty until its latest try starts. */
  readonly gang: { readonly tries: number; readonly hosts: readonly string[] } | null;
}

export interface DependencyView {
  readonly id: string;
  readonly on: Condition;
  /** Its directory under `inputs/`. */
  readonly name: string;
  readonly ended: boolean;
}

/** The fields of a task's view that concern groups, dependencies and the data between them. */
export interface GroupFieldsView {
  /** Set if the task is an array or a workflow run. */
  readonly group: GroupView | null;
  /** For a member: its group, its step in a workflow, and its place in an array. */
  readonly parent: string | null;
  readonly step: string | null;
  readonly index: number | null;
  readonly item: string | null;
  /** Set if the member is a pack. `items` has the code of each, run-length encoded. */
  readonly pack?: { readonly size: number; readonly items: string };
  readonly after: readonly DependencyView[];
  /** The `NAME=value` lines that the command wrote to `$BLANKET_OUTPUT`. */
  readonly result: Readonly<Record<string, string>> | null;
}
