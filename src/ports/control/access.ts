import type { Bearer } from "../../core/access/caller.ts";
import type { NewToken } from "../../core/access/new-token.ts";
import type { RevokedToken, TokenView, UnconfirmedNodes } from "../../core/access/token-view.ts";

/** Authenticates requests and manages access tokens. */
export interface AccessControl {
  /**
   * The caller that a bearer token identifies. Undefined if it is invalid, expired or revoked.
   * @throws NODE_SYNCING if the token is unknown and this node has not finished its first sync
   */
  bearerOf(token: string): Bearer | undefined;
  /** Valid and expired tokens, oldest first. */
  accessTokens(): readonly TokenView[];
  /**
   * Resolves once the token is on disk and has been sent to the reachable nodes. The secret `token`
   * is returned only this once.
   * @throws TOKEN_EXISTS, FIELD_INVALID, QUEUE_FULL, FEATURE_UNSUPPORTED
   */
  createAccessToken(
    request: NewToken,
    createdBy: string,
  ): Promise<TokenView & UnconfirmedNodes & { readonly token: string }>;
  /**
   * Permanently revokes a token on all nodes, by name, id or unique id prefix. With `stoppedBy`,
   * it also pauses the token's schedules and cancels its tasks, even if it was revoked earlier.
   * @throws TOKEN_UNKNOWN, ID_AMBIGUOUS
   */
  removeAccessToken(nameOrId: string, stoppedBy?: string): Promise<RevokedToken>;
}
