import type { Scope } from "../core/access/scope.ts";
import type { ShownToken, ToldNodes } from "../core/access/token-view.ts";
import type { Http } from "./http.ts";

/** An access token to be made. */
export interface TokenWish {
  readonly scope: Scope;
  readonly name?: string | undefined;
  /** Seconds, or a text such as `30d`. */
  readonly expires?: string | undefined;
}

/** What can be asked about access tokens. */
export interface AccessRequests {
  accessTokens(): Promise<readonly ShownToken[]>;
  /** `token` is its secret, told only now. */
  createAccessToken(wish: TokenWish): Promise<ShownToken & ToldNodes & { readonly token: string }>;
  /** By name, id or unique prefix of an id. */
  removeAccessToken(nameOrId: string): Promise<ShownToken & ToldNodes>;
}

export function accessRequests(http: Http): AccessRequests {
  return {
    accessTokens: () => http.json({ method: "GET", path: "/token/" }),
    createAccessToken: (wish) =>
      http.json({
        method: "POST",
        path: "/token/",
        body: { kind: "text", text: JSON.stringify(wish) },
      }),
    removeAccessToken: (nameOrId) =>
      http.json({ method: "DELETE", path: `/token/${encodeURIComponent(nameOrId)}` }),
  };
}
