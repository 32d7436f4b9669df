import type { Changer } from "../access/owner.ts";
import type { StepCondition } from "../spec/dependency.ts";
import type { TaskEdit } from "../task/edit.ts";
import type { GroupCounts } from "../task/group-view.ts";
import type { TaskState } from "../task/state.ts";

/** The reason of a step that was skipped because of a cancel. */
export const runCancelled = "the run was cancelled";

/** One step of a workflow run. */
export interface StepView {
  readonly name: string;
  readonly type: string;
  readonly needs: readonly string[];
  readonly if: StepCondition;
  readonly isArray: boolean;
  readonly allowFailure: boolean;
  /** Set once a step with `approve` has asked. `by` and `at` are null until it has its answer. */
  readonly approval: {
    readonly question: string;
    readonly askedAt: string;
    readonly answer: "approved" | "rejected" | null;
    readonly by: string | null;
    readonly at: string | null;
  } | null;
  /** BLOCKED until the steps that it needs have ended. */
  readonly state: TaskState;
  readonly reason: string | null;
  /** Its task. Null for an array, and for a step that has not been launched. */
  readonly task: string | null;
  readonly node: string | null;
  /** Set once an array step has started. */
  readonly counts: GroupCounts | null;
  /** When its first task was created, and so began to wait for a slot. */
  readonly launchedAt: string | null;
  readonly startedAt: string | null;
  readonly finishedAt: string | null;
  /** The times of its task's attempts. */
  readonly attempts: readonly { readonly startedAt: string; readonly finishedAt: string | null }[];
}

/** An upload of a retry that replaces the items of an array, as in `ArrayRequest`. */
export type NewItems = { readonly kind: "file" | "uploads"; readonly path: string };

/** How a retry differs from the task that it repeats. */
export interface RetryOptions extends Changer {
  readonly edit?: TaskEdit;
  readonly items?: NewItems | undefined;
  /** Steps or members, such as `align/7`, that run again with all that depends on them. */
  readonly from?: readonly string[];
  /** Checkpoints are not passed on. */
  readonly isFresh?: boolean | undefined;
  /** A group runs again in full as a new group, and the original stays as it is. */
  readonly isCopy?: boolean | undefined;
  /** Nothing is changed. */
  readonly isDryRun?: boolean;
  /** As in a spec. Set for a restricted token. */
  readonly inherits?: readonly string[];
  /** The caller's name. */
  readonly by?: string;
}

/** What a retry has found in the items of an array. */
export interface ItemNotes {
  /** The kept members whose item has another index now, and the first few of them. */
  readonly moved?: {
    readonly count: number;
    readonly first: readonly { readonly from: number; readonly to: number }[];
  };
  /** Members whose item has moved run again, because the step may read `BLANKET_INDEX`. */
  readonly usesIndex?: boolean;
  /** The columns that were added or removed. Every row runs again, as a script may read them. */
  readonly columns?: readonly string[];
}

/** What the retry of a group does with one step. An array has one step, whose name is empty. */
export interface StepRetryView {
  readonly name: string;
  readonly if: StepCondition;
  /** `drop` is for a step that the workflow no longer has. */
  readonly action: "run" | "keep" | "drop";
  /** Why it runs. `unfinished` did not succeed, and `stale` comes after a step that runs. */
  readonly why: "unfinished" | "new" | "changed" | "requested" | "lost" | "stale" | null;
  /** For an array that keeps its successful members. */
  readonly members: ({ readonly total: number; readonly kept: number } & ItemNotes) | null;
  /** It is a nested workflow, which keeps its own successful steps. */
  readonly resumes: boolean;
  /** Set if `why` is `changed`: the first of the things that have changed. */
  readonly changes?: readonly InputChange[];
  /** Set with `changes`. True if it has no `uses`, and names none of them. */
  readonly isPrecaution?: boolean;
  /** Set if its items are files of the run, and it has no `uses` to keep them apart. */
  readonly sharesItems?: true;
}

/** `unknown` has no name: an earlier version is gone, or only its digest was stored. */
export interface InputChange {
  readonly kind: "file" | "variable" | "key" | "unknown";
  readonly name: string;
}

/** Selects members of an array by their position in it, which counts from 0. */
export interface MembersQuery {
  /** The array step of a workflow run. */
  readonly step?: string;
  readonly offset?: number;
  readonly limit?: number;
  /** Adds each member's item and its columns. */
  readonly items?: boolean;
  /** Adds the result of each member that has ended. */
  readonly results?: boolean;
}

export interface ItemView {
  readonly item: string;
  readonly variables: Readonly<Record<string, string>>;
}

export interface MemberView {
  /** `BLANKET_INDEX`. */
  readonly index: number;
  readonly state: TaskState;
  /** Null until the member is launched. */
  readonly task: string | null;
  /** With `items`. Both are masked like the variables of a task. */
  readonly item?: string;
  readonly variables?: Readonly<Record<string, string>>;
  /** With `items`, if the member is a batch: each of its items. */
  readonly batch?: readonly ItemView[];
  /** With `results`, if it has ended with one. */
  readonly result?: Readonly<Record<string, string>>;
}

/** The states of some members of an array, and a summary of all of them. */
export interface MembersView {
  readonly total: number;
  readonly members: readonly MemberView[];
  /** The whole array in consecutive parts. Each but the last is a multiple of `limit` long. */
  readonly parts: readonly GroupCounts[];
}

/** What a submission would run for one step. Any other task has one step, whose name is empty. */
export interface StepPreview extends Pick<StepView, "name" | "type" | "needs" | "if"> {
  /** Its `only_if` in words. */
  readonly onlyIf: string | null;
  /** Its tasks, or the items of its packs. Null if they are not known before the run. */
  readonly count: number | null;
  /** The first few. */
  readonly items: readonly string[];
  /** Why its items cannot be read, so that it would fail. */
  readonly problem: string | null;
}

export interface SubmissionPreview {
  /** That of the first task. Null for a workflow, and if only other nodes have the type. */
  readonly command: string | null;
  readonly steps: readonly StepPreview[];
  readonly warnings: readonly string[];
}
