// Accounts hold for the whole cluster or not at all, because tasks on one open node can read the
// cluster's secret and every record. @see docs/protocol.md#isolation

import { BlanketError } from "../errors.ts";

/** The value of the named record `accounts`, whose name is empty. */
export type Isolation = {
  /** Counts how often isolation has begun or ended, so it is odd while it holds. */
  readonly epoch: number;
  /** An admin has ended isolation, and no node has run without the setting since. */
  readonly isLifted?: true;
  /** The newest cluster secret that tasks could read before. Absent if they never could. */
  readonly exposedGeneration?: number;
};

export const isolationStates = ["isolated", "waiting", "lifted"] as const;

export interface IsolationStatus {
  readonly state: (typeof isolationStates)[number];
  /** The names of the members without accounts. */
  readonly openNodes: readonly string[];
}

export const riskKinds = [
  "unrotated",
  "refused-node",
  "token",
  "orphaned-token",
  "orphaned-schedule",
  "writable",
  "secret-readable",
  "password-readable",
] as const;

/** A way around isolation. Only admins may learn of it. */
export interface IsolationRisk {
  readonly kind: (typeof riskKinds)[number];
  /** A node, a token, a schedule or a place on the machine. Empty for `unrotated`. */
  readonly subject: string;
  /** The account of an orphaned token or schedule, which no live node lists. */
  readonly account?: string;
}

export function isIsolating(epoch: number): boolean {
  return epoch % 2 === 1;
}

/** The store's schema while it holds isolation. Releases without accounts refuse to open it. */
export const isolatedSchema = 2;

interface AccountsFacts {
  readonly hasAccounts?: boolean | undefined;
  readonly temporary?: unknown;
}

/** A temporary node runs on a machine that belongs to someone else, so it never counts. */
export function keepsPeopleApart(node: AccountsFacts): boolean {
  return node.hasAccounts === true && node.temporary === undefined;
}

export function accountsFact(node: AccountsFacts): { readonly hasAccounts?: true } {
  return keepsPeopleApart(node) ? { hasAccounts: true } : {};
}

export function accountsRequired(name: string, isTemporary: boolean): BlanketError {
  const advice = isTemporary
    ? "a temporary node cannot do that"
    : "this node lacks the setting `accounts`. Start it as root with `accounts` and `task_user`. To turn accounts off, first run `blanket rm cluster accounts` while this node runs with the setting";
  return new BlanketError(
    "ACCOUNTS_REQUIRED",
    `${name} cannot be part of this cluster: the cluster runs each person's tasks as that person, and ${advice}.`,
    { name },
  );
}
