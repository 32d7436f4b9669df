import type { Bearer } from "../../core/access/caller.ts";
import type { NewToken } from "../../core/access/new-token.ts";
import type { TokenView, ToldNodes } from "../../core/access/token-view.ts";

/** Who may ask a node: the part of what users can ask that is about access tokens. */
export interface AccessControl {
  /**
   * Whom the word in a request stands for; undefined where it is none, or no longer.
   * @throws NODE_SYNCING while it may be one that this node has not heard of yet
   */
  bearerOf(word: string): Bearer | undefined;
  /** Good and expired ones, the oldest first. */
  accessTokens(): readonly TokenView[];
  /**
   * Resolves once it is on disk and the nodes that are there know it. `token` is told only now.
   * @throws TOKEN_EXISTS, FIELD_INVALID, QUEUE_FULL
   */
  createAccessToken(
    wish: NewToken,
    createdBy: string,
  ): Promise<TokenView & ToldNodes & { readonly token: string }>;
  /**
   * Revokes it for good, at all nodes, by its name, its id or a unique beginning of that.
   * @throws TOKEN_UNKNOWN, ID_AMBIGUOUS
   */
  removeAccessToken(nameOrId: string): Promise<TokenView & ToldNodes>;
}
