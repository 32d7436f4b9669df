import { parseBaseUrl } from "../../client/base-url.ts";
import { proxyFor } from "../../client/proxy.ts";
import type { Connection } from "../connect/connection.ts";
import { createPipeline, type GetJson } from "./pipeline.ts";

/** Calls a node over a raw socket. Returns undefined if that needs the full HTTP client. */
export function callNode(
  { url, token }: Connection,
  environment: Readonly<Record<string, string | undefined>>,
): GetJson | undefined {
  const base = new URL(parseBaseUrl(url));
  const isPlain = base.protocol === "http:" && !url.includes("@");
  if (!isPlain || /[^\x21-\x7e]/.test(token ?? "")) return undefined;
  if (proxyFor(base, environment) !== undefined) return undefined;
  const root = base.pathname.replace(/\/$/, "");
  const get = createPipeline({ url: base, token });
  return (path) => get(root + path);
}
