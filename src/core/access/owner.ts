import { BlanketError } from "../errors.ts";
import type { TaskId } from "../ids.ts";
import { localOwners } from "../older-data/local-owner.ts";
import type { Scope } from "./scope.ts";

/** The limits of an access token that is meant for one of several people. */
export interface OwnerLimits {
  /** It can change and enter only its owner's tasks and schedules. */
  readonly own?: true;
  readonly maxPriority?: number;
}

export function ownerLimitsOf({ own, maxPriority }: OwnerLimits): OwnerLimits {
  return { ...(own && { own }), ...(maxPriority !== undefined && { maxPriority }) };
}

export function isLimited(limits: OwnerLimits | undefined): boolean {
  return (limits?.own ?? limits?.maxPriority) !== undefined;
}

/** What a caller may do, as its tasks and schedules store it. `core/rights/` has the rules. */
export type Rights = {
  /** The id of the access token. Absent if the work goes back to a caller without one. */
  readonly token?: string;
  /** The caller's name, which the children of its tasks get as `submittedBy`. */
  readonly name: string;
  readonly scope: Scope;
  readonly types?: readonly string[];
  readonly own?: true;
  readonly maxPriority?: number;
};

/** Whose work a task or a schedule is, in a cluster with `accounts`. `person.ts` has the rules. */
export type Person = {
  /** The Unix user that the submitter has proven to be. It never follows from an owner's name. */
  readonly account?: string;
  /** The type has secrets, and the input has passed the rules for restricted tokens. */
  readonly asTaskUser?: true;
};

/** The person on whose behalf a request is made. */
export interface Actor extends OwnerLimits, Pick<Person, "account"> {
  readonly owner: string;
  /** Absent if they need no token, and may do everything. */
  readonly scope?: Scope;
  /** The task types that their token is restricted to. */
  readonly types?: readonly string[];
  /** They call from the node's machine, without a token. */
  readonly isLocal?: boolean;
  /** The task from which they say that they call. It grants nothing. */
  readonly task?: TaskId;
  /** What their work stores. Set if they have limits or types, or `timeout_max` binds them. */
  readonly rights?: Rights;
}

/** The facts about its caller that an edit or a retry checks, or stores in the task. */
export interface Changer {
  /** The caller's, which narrow those of the task. */
  readonly rights?: Rights | undefined;
  /** The caller's owner, unless the task is theirs. */
  readonly editor?: string | undefined;
  /** Absent if they need no token, and may do everything. */
  readonly scope?: Scope | undefined;
  /** The task from which they call. */
  readonly task?: TaskId | undefined;
}

/** The owners that `mine` selects. */
export function namesOf({ owner, isLocal }: Actor): readonly string[] {
  return isLocal ? localOwners(owner) : [owner];
}

/** How the caller affects which task a reference means. */
export interface Viewpoint {
  /** Tasks of other types are treated as if they did not exist. */
  readonly types?: readonly string[] | undefined;
  /** Among tasks of the same name, those of these owners win. */
  readonly owners?: readonly string[];
  /** Each account has its own idempotency keys. */
  readonly account?: string | undefined;
}

export function viewpointOf(actor: Actor): Viewpoint {
  return { types: actor.types, owners: namesOf(actor), account: actor.account };
}

/** Like `namesOf`, for a caller who is known only from what they submit. */
export function submitterNames(owner: string | undefined, submittedBy: string): readonly string[] {
  return namesOf({ owner: owner ?? submittedBy, isLocal: submittedBy === "local" });
}

/** @throws SCOPE_EXCEEDED */
export function assertMayChange(actor: Actor, what: string, owner: string): void {
  if (!actor.own || owner === actor.owner) return;
  const message = `${what} belongs to ${owner}, and ${actor.account ? "you" : "this token"} can change only the work of ${actor.owner}; ask ${owner} or an admin.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { owner });
}

/** @throws SCOPE_EXCEEDED */
export function assertPriority({ maxPriority = Infinity, account }: Actor, priority: number): void {
  if (priority <= maxPriority) return;
  const message = `the task would have the priority ${priority}, which is above ${account ? "your" : "this token's"} limit; give it --priority ${maxPriority} or less.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { field: "priority", maxPriority });
}

/**
 * Only the owner knows that work is safe to start again. Removing a false counts too, because the
 * type's value then applies. @throws SCOPE_EXCEEDED
 */
export function assertMaySetPreemptible(
  actor: Actor,
  owner: string,
  before: boolean | undefined,
  after: boolean | undefined,
): void {
  const isTurnedOn = after === undefined ? before === false : after && !before;
  if (!isTurnedOn || namesOf(actor).includes(owner)) return;
  const message = `only its owner can make a task preemptible, because it may then start again; ask ${owner}.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { field: "preemptible", owner });
}

/** One owner's share of the cluster. Members count, and their groups do not. */
export interface OwnerView {
  readonly name: string;
  readonly running: number;
  /** All other unfinished tasks, and the items of arrays that have no task yet. */
  readonly waiting: number;
  readonly cpuHours: number;
  readonly gpuHours: number;
}
