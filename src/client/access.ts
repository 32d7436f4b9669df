import type { OwnerView } from "../core/access/owner.ts";
import type { Scope } from "../core/access/scope.ts";
import type {
  CreatedToken,
  TokenView,
  TokenWork,
  UnconfirmedNodes,
} from "../core/access/token-view.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import type { Http } from "./http.ts";

export interface TokenOptions {
  readonly scope: Scope;
  /** Restricts the token to these task types. */
  readonly types?: readonly string[] | undefined;
  readonly name?: string | undefined;
  /** The owner of its tasks. Defaults to its name. */
  readonly user?: string | undefined;
  /** The Unix user that its tasks run as, in a cluster with `accounts`. */
  readonly account?: string | undefined;
  /** It can change and enter only its owner's tasks and schedules. */
  readonly own?: boolean | undefined;
  readonly maxPriority?: number | undefined;
  /** Seconds, or a duration such as `30d`. */
  readonly expires?: string | undefined;
}

export interface AccessRequests {
  accessTokens(): Promise<readonly TokenView[]>;
  createAccessToken(options: TokenOptions): Promise<CreatedToken>;
  owners(): Promise<readonly OwnerView[]>;
  /** By name, id or unique prefix of an id. A node before 0.3.0 does not name the work. */
  removeAccessToken(
    nameOrId: string,
    stop?: boolean,
  ): Promise<TokenView & UnconfirmedNodes & Partial<TokenWork>>;
}

export function accessRequests(http: Http): AccessRequests {
  const api = apiOf(http);
  return {
    accessTokens: () => api("GET /token/"),
    createAccessToken: (options) => api("POST /token/", {}, options),
    owners: () => api("GET /owner/"),
    removeAccessToken: (id, stop) =>
      api("DELETE /token/:id", { id, stop: stop || undefined }, undefined, stop ? noTimeout : {}),
  };
}
