import type { OwnerLimits } from "./owner.ts";
import type { Scope } from "./scope.ts";

/** An access token as users see it, without its secret or hash. */
export interface TokenView extends OwnerLimits {
  readonly id: string;
  readonly name: string;
  /** The owner of its tasks. Defaults to `name`. */
  readonly user?: string;
  /** The Unix account that it acts as. */
  readonly account?: string;
  readonly scope: Scope;
  /** The task types that it is restricted to. Absent if it is unrestricted. */
  readonly types?: readonly string[];
  /** It comes from a sign-in link. */
  readonly fromLink?: true;
  /** Who created that link: a token, or a Unix user on a node. All three are names. */
  readonly issuer?: { readonly token?: string; readonly user?: string; readonly node?: string };
  readonly createdAt: string;
  readonly createdBy: string;
  /** Null if the token is valid until it is revoked. */
  readonly expiresAt: string | null;
}

/** The result of replicating a token change. */
export interface UnconfirmedNodes {
  /** Names of the nodes that have not confirmed it. They catch up once they are reachable. */
  readonly untold: readonly string[];
}

export interface CreatedToken extends TokenView, UnconfirmedNodes {
  /** The secret, which is returned only once. */
  readonly token: string;
  /** The nodes on which its tasks could get around its limits. Absent if there are none. */
  readonly unconfined?: readonly string[];
}

/** The work that a token made or changed, which outlives its revocation. */
export interface TokenWork {
  readonly schedules: readonly string[];
  /** The ids of the oldest unfinished tasks. `taskCount` counts all of them. */
  readonly tasks: readonly string[];
  readonly taskCount: number;
  /** The schedules and tasks that were to be stopped, but could not be. */
  readonly unstopped: readonly { readonly name: string; readonly reason: string }[];
}

export interface RevokedToken extends TokenView, UnconfirmedNodes, TokenWork {
  /** The names of the tokens from its links that were revoked with it. Absent if there are none. */
  readonly linkTokens?: readonly string[];
}

export interface SignOut extends UnconfirmedNodes {
  /** False if the caller has no token from a sign-in link. */
  readonly revoked: boolean;
}
