// A task never has more rights than its submitter. @see docs/security.md#calls-from-a-task

import type { AccessToken } from "../access/access-token.ts";
import { reservedNames, type Bearer } from "../access/caller.ts";
import {
  isLimited,
  type OwnerLimits,
  ownerLimitsOf,
  type Rights,
  type Person,
} from "../access/owner.ts";
import { personLimits, personOf } from "../access/person.ts";
import { covers, type Scope } from "../access/scope.ts";
import { crontabDriverName, keeperDriverName } from "../driver/names.ts";
import { rightsFeature, accountsFeature } from "../features.ts";
import { hookSubmitter } from "../hook/hook.ts";
import { inheritedRights } from "../older-data/uninherited-limits.ts";
import { requiring, type TaskSpec } from "../spec/spec.ts";
import { withTimeoutMaxOf } from "../spec/timeout-max.ts";

/** The part of `Rights` that a caller who enters a task is compared by. */
export type CallerLimits = OwnerLimits & { readonly scope: Scope };

export function rightsOfToken(token: AccessToken): Rights {
  const { id, name, scope, types } = token;
  return { token: id, name, scope, ...(types && { types }), ...ownerLimitsOf(token) };
}

export function loginOf(account: string): Extract<Bearer, { kind: "token" }> {
  const rights = { name: "local", scope: "submit", ...personLimits } as const;
  return { kind: "token", ...rights, rights, owner: account, account, isLogin: true };
}

/**
 * The rights of work that `caller` has changed or started again: only what both may do. They take
 * the caller's token, so that a person with a new token can revive the work of a revoked one.
 */
export function narrowed(
  before: Rights | undefined,
  caller: Rights | undefined,
): Rights | undefined {
  if (before === undefined || caller === undefined) return before ?? caller;
  const { token, name } = isLimited(before) && !isLimited(caller) ? before : caller;
  const priorities = [before, caller].flatMap(({ maxPriority }) => maxPriority ?? []);
  const types = commonTypes(before.types, caller.types);
  return {
    ...(token !== undefined && { token }),
    name,
    scope: covers(before.scope, caller.scope) ? caller.scope : before.scope,
    ...(types && { types }),
    ...((before.own ?? caller.own) && { own: true }),
    ...(priorities.length > 0 && { maxPriority: Math.min(...priorities) }),
  };
}

function commonTypes(a: Rights["types"], b: Rights["types"]): Rights["types"] {
  return a && b ? a.filter((type) => b.includes(type)) : (a ?? b);
}

/** Whether a caller with these limits gains nothing by a task's credential. */
export function isWithin(rights: Rights | undefined, caller: CallerLimits): boolean {
  if (rights === undefined || !covers(caller.scope, rights.scope)) return false;
  if (caller.own && !rights.own) return false;
  return (rights.maxPriority ?? Infinity) <= (caller.maxPriority ?? Infinity);
}

/** The driver `crontab` takes no slot, so it would let a limited token pass the queue. */
export function driverWithin(
  rights: Rights | undefined,
  driver: string | undefined,
): string | undefined {
  return isLimited(rights) && driver === crontabDriverName ? keeperDriverName : driver;
}

export function withRights(spec: TaskSpec, rights: Rights): TaskSpec {
  const driver = driverWithin(rights, spec.driver);
  const next = { ...spec, rights, ...(driver !== undefined && { driver }) };
  return isLimited(rights) ? requiring(next, rightsFeature) : next;
}

export function withPerson(spec: TaskSpec, person: Person): TaskSpec {
  if (person.account === undefined) return spec;
  return requiring({ ...spec, ...personOf(person) }, accountsFeature);
}

/** For a member or a cleanup. */
export function withRightsOf(parent: TaskSpec, spec: TaskSpec): TaskSpec {
  const rights = inheritedRights(parent);
  const child = withTimeoutMaxOf(parent, withPerson(spec, parent));
  return rights ? withRights(child, rights) : child;
}

/**
 * The rights of a task's credential on a node whose tasks can call it without one. Undefined leaves
 * the task all that a local caller may do, which scheduled backups rely on.
 */
export function storedLimits({ rights }: Pick<TaskSpec, "rights">): Rights | undefined {
  return isLimited(rights) ? rights : undefined;
}

/**
 * The same on a node that confines its tasks, where undefined means no access. Tasks there can read
 * each other's credentials, so none has more than `submit` with `own`.
 */
export function confinedRights(
  { owner }: Pick<TaskSpec, "owner">,
  rights: Rights | undefined,
): Rights | undefined {
  // A retry of a hook's task has another submitter, but the same owner and input.
  const isOfHook = owner?.startsWith(hookSubmitter("")) === true;
  if (rights === undefined || rights.types !== undefined || isOfHook) return undefined;
  return { ...rights, scope: "submit", own: true };
}

/**
 * The rights of the submitter of a task that stores none. `named` are the tokens that have had its
 * name, of which the task's is the newest one that is not newer than the task. Undefined if a node
 * has submitted the task, or if the token has been deleted.
 */
export function submitterRights(
  name: string,
  createdAt: number,
  named: readonly AccessToken[],
): Rights | undefined {
  if (reservedNames.includes(name)) return { name, scope: "admin" };
  const byAge = named.toSorted((a, b) => a.createdAt - b.createdAt);
  // The clock of the node that made the token may be ahead.
  const token = byAge.findLast((each) => each.createdAt <= createdAt) ?? byAge[0];
  return token && rightsOfToken(token);
}
