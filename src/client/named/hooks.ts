import type { HookView } from "../../core/hook/hook.ts";
import { apiOf } from "../api/call.ts";
import type { Http } from "../http.ts";

export interface HookRequests {
  /** The webhooks of the applied types, by default with their recent deliveries. */
  hooks(query?: { readonly deliveries?: boolean }): Promise<readonly HookView[]>;
}

export function hookRequests(http: Http): HookRequests {
  return { hooks: (query = {}) => apiOf(http)("GET /hook/", query) };
}
