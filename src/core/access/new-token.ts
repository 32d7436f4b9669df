import type { LinkIssuer } from "./access-token.ts";
import type { OwnerLimits } from "./owner.ts";
import type { Scope } from "./scope.ts";

/** A request to create an access token. */
export interface NewToken extends OwnerLimits {
  /** The owner of its tasks. Defaults to `name`. */
  readonly user?: string;
  /** The Unix account that it acts as. */
  readonly account?: string;
  readonly scope: Scope;
  /** Restricts the token to these task types. Sorted and not empty. */
  readonly types?: readonly string[];
  /** Defaults to a name derived from the id. */
  readonly name?: string;
  /** Lifetime in milliseconds. If absent, the token is valid until it is revoked. */
  readonly lifeMs?: number;
  /** Unix milliseconds, in place of `lifeMs`. */
  readonly expiresAt?: number;
  /** It comes from a sign-in link. */
  readonly fromLink?: true;
  readonly issuer?: LinkIssuer;
}
