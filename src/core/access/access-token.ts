import { compareData } from "../compare.ts";
import { isLimited, type OwnerLimits } from "./owner.ts";
import type { Scope } from "./scope.ts";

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
  readonly revoked: boolean;
}

/**
 * Merges two replicas of a token, independently of order. Revocation is permanent. Returns `a`
 * itself if `b` adds nothing.
 */
export function joinTokens(a: AccessToken, b: AccessToken): AccessToken {
  const order = compareData({ ...a, revoked: false }, { ...b, revoked: false });
  const kept = order < 0 ? b : a;
  const revoked = a.revoked || b.revoked;
  return kept.revoked === revoked ? kept : { ...kept, revoked };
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
  if (token.revoked && isLimited(token)) return false;
  return token.expiresAt !== undefined && now > token.expiresAt + expiredGraceMs;
}
