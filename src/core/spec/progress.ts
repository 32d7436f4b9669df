import type { NodeId, TaskId } from "../ids.ts";
import type { DataUse } from "./data-use.ts";
import type { FileReference } from "./file-reference.ts";
import type { GangTry } from "./gang-try.ts";
import type { NotifyRule } from "./notify-rule.ts";
import type { Pack, PackTally } from "./pack.ts";
import type { UserFields } from "./user-fields.ts";

// The state of a group, which is stored in its spec. @see docs/protocol.md#groups

/** A workflow run. The optional fields are absent unless it `hasPinnedPlan`. */
export type WorkflowSpec = {
  /** The hash of one of its files. */
  readonly plan: string;
  readonly steps: number;
  /** Like a step's `digest`, for all steps and their items. */
  readonly digest?: string;
  /** The options and tags of the submission, from which a retry plans the run again. */
  readonly given?: Readonly<Partial<UserFields>> & { readonly tags: readonly string[] };
  readonly timeoutMs?: number;
  readonly maxRuns?: number;
  /** The data sets of all steps, which cannot be removed until the run has ended. */
  readonly data?: readonly DataUse[];
};

/** Links a member to its group. */
export type Membership = {
  readonly group: TaskId;
  /** The number of times that the group had been retried when the member was created. */
  readonly round: number;
  /** The step's name. Absent in a plain array. */
  readonly step?: string;
  /** Set in an array. */
  readonly index?: number;
  readonly item?: string;
  /** The array has `maxParallel`, so each attempt after the first needs a place. */
  readonly isLimited?: true;
  /** Set in a gang, where `index` is the rank: its size, and the number of its try. */
  readonly gang?: { readonly size: number; readonly number: number };
  /** Set if it runs several items. `index` is that of the first, and `item` is absent. */
  readonly pack?: Pack;
  /** Set if its command gets several items: their number. `item` is the first. */
  readonly batch?: number;
};

/** The counts of an array, or of a step that is one. */
export type Tally = {
  readonly total: number;
  /** How many items have had their turn. Without `later`, the position of the next one. */
  readonly next: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly cancelled: number;
  /**
   * In an array that follows another: the items whose member did not succeed there.
   * In a packed one: those that their pack did not start.
   */
  readonly skipped?: number;
  /**
   * The positions that come after all others, because they have failed before. Ascending. In a
   * packed array, each comes after the others of its pack.
   */
  readonly later?: readonly number[];
  readonly packs?: PackTally;
  /** In a table whose first column repeats: the further columns that tell its rows apart. */
  readonly columns?: readonly string[];
};

/** Members with an index from `first` to `last` count only from this round on. */
export type Redone = readonly [first: number, last: number, round: number];

/** A nested run, and a path inside it that the run which continues it must repeat. */
export type InnerPath = readonly [run: TaskId, path: string];

/** The path that names all steps of a nested run. */
export const wholeRun = "";

/** A step's question for a person. Times are in Unix milliseconds. */
export type Approval = {
  readonly question: string;
  readonly askedAt: number;
  /** `by` is the name of an access token, or `local`. */
  readonly answer?: { readonly isApproved: boolean; readonly by: string; readonly at: number };
};

/**
 * A member whose end has not been counted. `source` is an index into `Progress.sources`. `granted`
 * is the number of its retries that were given a place.
 */
export type Active = readonly [
  source: number,
  seq: number,
  step: number,
  position: number,
  granted: number,
];

/** Members of one step that are created together. Their numbers count up from `seq`. */
export type Launch = {
  readonly step: number;
  readonly seq: number;
  readonly positions: readonly number[];
  /** For each position, the member of an earlier round that it replaces, or "". */
  readonly replaces?: readonly string[];
  /** In a packed array: the codes of the items at each position, and the failures left. */
  readonly packs?: readonly string[];
  readonly failuresMax?: number;
  /** The outputs and results of the steps that it needs. */
  readonly inputs?: readonly FileReference[];
  readonly variables?: Readonly<Record<string, string>>;
  /** The node that may claim the first member with the fast ballot. */
  readonly fast?: NodeId;
  /** The name of the only node that may run the members. */
  readonly node?: string;
  /**
   * For nested runs: they continue those that they replace, and tell these channels of approvals.
   */
  readonly resumes?: true;
  readonly notify?: NotifyRule;
};

/** The members that the latest change decided to create. Any node can build their records. */
export type GroupOutbox = {
  readonly origin: NodeId;
  readonly boot: number;
  /** Of the first member, in Unix milliseconds. Each further one is a millisecond later. */
  readonly createdAt: number;
  readonly voters: readonly NodeId[];
  readonly launches: readonly Launch[];
};

/** What counted in a step before a retry made it stale. It may count again once the step is due. */
export type Shelved = {
  readonly since: number;
  readonly redone?: readonly Redone[];
  readonly succeeded: number;
  /** The task whose outputs had the items. Absent in a step that follows another. */
  readonly source?: TaskId;
  /** The size of its batches. */
  readonly batch?: number;
};

export type Progress = {
  /** The number of retries of the group that this state reflects. */
  readonly round: number;
  /** Set by a retry once it has prepared this state for a round, which has yet to begin. */
  readonly plannedRound?: number;
  /** Unix milliseconds. */
  readonly startedAt: number;
  /** The creation time of the newest member, so that members sort in the order of their launch. */
  readonly launchedAt: number;
  /** One `stepCodes` character for each step. An array has one step. */
  readonly steps: string;
  /** For each step, the first round whose members count. Absent until the first retry. */
  readonly since?: readonly number[];
  /** By step number: the exceptions from `since`, because their items or nested steps changed. */
  readonly redone?: Readonly<Record<string, readonly Redone[]>>;
  /** A blob with the `Renumbering`s of each step, by name. They all come after its `redone`. */
  readonly renumberings?: FileReference;
  /** By step number, for arrays whose new items are not known until a step above has run. */
  readonly shelved?: Readonly<Record<string, Shelved>>;
  /** By step number: what `retry --from` has named inside the step's nested runs. */
  readonly inner?: Readonly<Record<string, readonly InnerPath[]>>;
  /** The runs that this nested run continues, oldest first. Their members count as its own. */
  readonly earlier?: readonly TaskId[];
  /** When the round exceeds its `run_timeout`, in Unix milliseconds. */
  readonly deadline?: number;
  /** Why the round stops all steps but those that clean up. */
  readonly teardown?: "cancelled" | "timeout";
  /** By step number. */
  readonly approvals?: Readonly<Record<string, Approval>>;
  /** By step number, for arrays that have started. */
  readonly tallies: Readonly<Record<string, Tally>>;
  /** By step number: why the step failed without running. */
  readonly problems?: Readonly<Record<string, string>>;
  /** The (origin, boot) pairs of the active members. */
  readonly sources: readonly (readonly [origin: NodeId, boot: number])[];
  readonly active: readonly Active[];
  readonly outbox?: GroupOutbox;
  readonly gang?: GangTry;
};

export const stepCodes = {
  pending: ".",
  running: "r",
  succeeded: "s",
  failed: "f",
  /** It failed, and has `allow_failure`. */
  excused: "a",
  cancelled: "c",
  /** Skipped because a step before it failed, or because the run was stopped. */
  stranded: "u",
  /** Skipped because its condition was not met, although nothing failed. */
  unneeded: "k",
} as const;
