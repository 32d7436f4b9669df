import { parseBaseUrl, splitAddresses } from "../../client/base-url.ts";
import type { Settings } from "../../client/connect/settings.ts";
import { proxyFor } from "../../client/proxy.ts";
import { createPipeline, type GetJson } from "./pipeline.ts";

/** With other nodes to ask, the full client takes over sooner. */
const silenceMs = 1_000;

/** Calls the first node over a raw socket. Returns undefined if that needs the full client. */
export function callNode(
  { url, token }: Settings,
  environment: Readonly<Record<string, string | undefined>>,
): GetJson | undefined {
  const [first = "", other] = splitAddresses(url).map(parseBaseUrl);
  const base = new URL(first);
  const isPlain = base.protocol === "http:" && !url.includes("@");
  if (!isPlain || /[^\x21-\x7e]/.test(token ?? "")) return undefined;
  if (proxyFor(base, environment) !== undefined) return undefined;
  const root = base.pathname.replace(/\/$/, "");
  const get = createPipeline({ url: base, token, ...(other && { silenceMs }) });
  return (path) => get(root + path);
}
