import type { OwnerView } from "../core/access/owner.ts";
import type { Scope } from "../core/access/scope.ts";
import type { IssuedLink } from "../core/access/sign-in-link.ts";
import type { CreatedToken, RevokedToken, TokenView } from "../core/access/token-view.ts";
import type { HoursQuery, HoursView } from "../core/hours/view.ts";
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

export interface SignInLink extends IssuedLink {
  readonly owner: string;
  readonly scope: Scope;
  /** The node's address on its network, or on loopback if it has no other. */
  readonly nodeUrl: string;
  /** The setting `web_url`, which may lead to another node. */
  readonly webUrl?: string;
  readonly webInstalled: boolean;
}

export interface AccessRequests {
  accessTokens(): Promise<readonly TokenView[]>;
  createAccessToken(options: TokenOptions): Promise<CreatedToken>;
  createSignInLink(): Promise<SignInLink>;
  owners(): Promise<readonly OwnerView[]>;
  hours(query: HoursQuery): Promise<HoursView>;
  /** By name, id or unique prefix of an id. */
  removeAccessToken(nameOrId: string, stop?: boolean): Promise<RevokedToken>;
}

export function accessRequests(http: Http): AccessRequests {
  const api = apiOf(http);
  return {
    accessTokens: () => api("GET /token/"),
    createAccessToken: (options) => api("POST /token/", {}, options),
    createSignInLink: () => api("POST /token/link", {}, {}),
    owners: () => api("GET /owner/"),
    hours: (query) => api("GET /owner/hours", query),
    removeAccessToken: (id, stop) =>
      api("DELETE /token/:id", { id, stop: stop || undefined }, undefined, stop ? noTimeout : {}),
  };
}
