import type { Bearer } from "../../core/access/caller.ts";
import type { NewToken } from "../../core/access/new-token.ts";
import type { IssuedLink, NewLink } from "../../core/access/sign-in-link.ts";
import type {
  CreatedToken,
  RevokedToken,
  SignOut,
  TokenView,
} from "../../core/access/token-view.ts";

/** Authenticates requests. */
export interface BearerControl {
  /**
   * The caller that a bearer token identifies. Undefined if it is invalid, expired or revoked.
   * @throws NODE_SYNCING if the token is unknown and this node has not finished its first sync
   */
  bearerOf(token: string): Bearer | undefined;
  /**
   * The limits of a local caller that says it runs in this task. They only take rights away, so the
   * claim needs no proof. Undefined if the task has none.
   * @throws TOKEN_INVALID if the task's token was revoked
   */
  bearerOfTask(id: string): Bearer | undefined;
  /** Whether this node knows the token as one that is or was valid. */
  wasIssued(token: string): boolean;
}

/** The sign-in links that this node has issued. */
export interface LinkControl {
  /** @throws QUEUE_FULL, FEATURE_UNSUPPORTED, NOT_ISOLATED */
  createLink(request: NewLink): Promise<IssuedLink>;
  hasLink(id: string): boolean;
  /** Uses the link up, even if it then fails. @throws LINK_INVALID, and as `createLink` does */
  redeemLink(code: string): Promise<CreatedToken>;
}

/** Manages access tokens. */
export interface AccessControl extends BearerControl, LinkControl {
  /** Valid and expired tokens, oldest first. */
  accessTokens(): readonly TokenView[];
  /**
   * Resolves once the token is on disk and has been sent to the reachable nodes. The secret `token`
   * is returned only this once.
   * @throws TOKEN_EXISTS, FIELD_INVALID, QUEUE_FULL, FEATURE_UNSUPPORTED
   */
  createAccessToken(request: NewToken, createdBy: string): Promise<CreatedToken>;
  /**
   * Permanently revokes a token and those from its links on all nodes, by name, id or unique id
   * prefix. With `stoppedBy`, it also pauses their schedules and cancels their tasks, even if they
   * were revoked earlier.
   * @throws TOKEN_UNKNOWN, ID_AMBIGUOUS
   */
  removeAccessToken(nameOrId: string, stoppedBy?: string): Promise<RevokedToken>;
  /** Revokes the token with this id if it comes from a link. Its tasks keep their rights. */
  signOut(id: string | undefined): Promise<SignOut>;
}
