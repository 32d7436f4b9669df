import type { Http, HttpBody, HttpRequest } from "../http.ts";
import { type Answer, type Call, endpoint, type RouteKey } from "./endpoint.ts";

type Options = Pick<HttpRequest, "timeoutMs" | "signal" | "headers" | "isRepeatable">;

/** Calls a route that returns JSON: `api("PUT /pool/:name/limit", { name }, { limit })`. */
export type Api = <K extends RouteKey>(key: K, ...call: Call<K, Options>) => Promise<Answer<K>>;

export function apiOf(http: Http): Api {
  return (key, ...call) => http.json(requestOf(key, ...call));
}

/** The request of such a call, for a caller that needs more of the response than its JSON. */
export function requestOf<K extends RouteKey>(key: K, ...call: Call<K, Options>): HttpRequest {
  const [params, body, options] = call;
  return { ...endpoint(key, params), ...(body !== undefined && jsonBody(body)), ...options };
}

function jsonBody(body: unknown): { readonly body: HttpBody } {
  return { body: { kind: "text", text: JSON.stringify(body) } };
}

/** For a route that can stay silent for longer than the idle timeout. */
export const noTimeout = { timeoutMs: 0 } as const;
