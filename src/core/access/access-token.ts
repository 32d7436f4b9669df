import { compareData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { isLimited, type OwnerLimits } from "./owner.ts";
import type { Scope } from "./scope.ts";

/** A Unix user who has created a sign-in link without an access token. */
export interface LinkUser {
  readonly name: string;
  readonly userId: number;
  /** They are in /etc/passwd, so no directory service can be late with their entry. */
  readonly isInPasswd?: true;
  /** They presented the node's `local.token`. */
  readonly hasLocalToken?: true;
}

/** Whose rights a token from a sign-in link has. */
export type LinkIssuer =
  | { readonly kind: "token"; readonly id: string }
  | ({ readonly kind: "user"; readonly node: NodeId } & LinkUser);

/** An access token as every node stores it. Only the token's holder knows the secret. */
export interface AccessToken extends OwnerLimits {
  /** Sixteen hexadecimal digits. */
  readonly id: string;
  /** Identifies the holder in tasks and in the log. */
  readonly name: string;
  /** The owner of its tasks. Defaults to `name`. */
  readonly user?: string;
  /** The Unix account that it acts as. */
  readonly account?: string;
  readonly scope: Scope;
  /** The task types that it is restricted to, sorted. Absent if it is unrestricted. */
  readonly types?: readonly string[];
  /**
   * SHA-256 of the secret, in hexadecimal. The secret is 32 random bytes and cannot be guessed, so
   * a slow password hash would only slow down every request.
   */
  readonly hash: string;
  /** Unix milliseconds, like `expiresAt`. */
  readonly createdAt: number;
  /** The name of the caller that created it. */
  readonly createdBy: string;
  /** Absent if the token is valid until it is revoked. */
  readonly expiresAt?: number;
  /** It comes from a sign-in link. */
  readonly fromLink?: true;
  /** Set with `fromLink`, except in older data. Read it with `issuerOf`. */
  readonly issuer?: LinkIssuer;
  readonly revoked: boolean;
  /** Set with `revoked` if its tasks keep their rights, as they do after an expiry. */
  readonly signedOut?: true;
}

/** Whether the token's tasks have lost its rights too. */
export function isWithdrawn(token: AccessToken): boolean {
  return token.revoked && token.signedOut !== true;
}

/** The token after a revocation that also covers the rights of its tasks. */
export function withdrawn(token: AccessToken): AccessToken {
  return { ...asIssued(token), revoked: true };
}

/** The token after a revocation that leaves the rights of its tasks. */
export function signedOut(token: AccessToken): AccessToken {
  return token.revoked ? token : { ...token, revoked: true, signedOut: true };
}

function asIssued({ signedOut: _signedOut, ...token }: AccessToken): AccessToken {
  return { ...token, revoked: false };
}

/**
 * Merges two replicas of a token, independently of order. Revocation is permanent. Returns `a`
 * itself if `b` adds nothing.
 */
export function joinTokens(a: AccessToken, b: AccessToken): AccessToken {
  const kept = compareData(asIssued(a), asIssued(b)) < 0 ? b : a;
  if (isWithdrawn(kept)) return kept;
  if (isWithdrawn(a) || isWithdrawn(b)) return withdrawn(kept);
  return a.revoked || b.revoked ? signedOut(kept) : kept;
}

/** Whether the token is valid at `now`. */
export function isValid({ revoked, expiresAt }: AccessToken, now: number): boolean {
  return !revoked && (expiresAt === undefined || now < expiresAt);
}

/** Long enough that the token has expired on every node's clock. */
const expiredGraceMs = 24 * 3_600_000;

/**
 * Whether the token can be deleted: every node rejects it, even one that missed a revocation. The
 * credentials of a limited token's tasks outlive its expiry, so its revocation must be kept.
 */
export function isForgettable(token: AccessToken, now: number): boolean {
  if (isWithdrawn(token) && isLimited(token)) return false;
  return token.expiresAt !== undefined && now > token.expiresAt + expiredGraceMs;
}
