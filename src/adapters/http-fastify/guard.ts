import { isIP } from "node:net";
import { hostname } from "node:os";

import type { Route } from "../../contract/rest/route.ts";
import { BlanketError } from "../../core/errors.ts";

export type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/** The size of the cache of valid Host headers; more than legitimate clients need. */
const rememberedHosts = 64;

/**
 * Blocks cross-site requests and DNS rebinding. Another site can make a visitor's browser send
 * requests here, and with rebinding can also read the responses. So Host must be an IP address or
 * one of this node's names, and Origin must match it. Non-browser clients send no Origin and pass.
 */
export function createGuard(
  hostNames: readonly string[],
): (headers: Headers, route?: Pick<Route, "isPage" | "isHook">) => void {
  const names = new Set([...trustedNames(hostNames), mdnsName()]);
  const good = new Set<string>();

  function checkHost(host: string): void {
    if (good.has(host)) return;
    const name = hostOf(host);
    if (name !== undefined && (isIP(name) !== 0 || names.has(canonicalName(name)))) {
      if (good.size < rememberedHosts) good.add(host);
      return;
    }
    throw new BlanketError(
      "HOST_FOREIGN",
      `${quoted(host)} is not a name of this node; use its IP address or localhost, or add the name to host_names in its configuration.`,
      { host: host.slice(0, 260) },
    );
  }

  return (headers, { isPage, isHook } = {}) => {
    const { host, origin } = headers;
    if (!isHook) checkHost(typeof host === "string" ? host : "");
    if (typeof origin === "string") checkOrigin(origin, String(host));
    // The site that links to a page can neither read it nor act through it.
    const isLink = isPage && headers["sec-fetch-dest"] === "document";
    if (headers["sec-fetch-site"] === "cross-site" && !isLink) throw foreign("another site");
  };
}

/**
 * Returns a test for the Host headers under which every caller needs a token. Any device on the
 * network can answer for a `.local` name, serve a page under it, and then rebind it to this node.
 */
export function createMdnsCheck(hostNames: readonly string[]): (host?: string) => boolean {
  const name = mdnsName();
  if (trustedNames(hostNames).includes(name)) return () => false;
  return (host = "") => canonicalName(hostOf(host) ?? "") === name;
}

/** The origin must have exactly the same name and port as the Host header. */
function checkOrigin(origin: string, host: string): void {
  const match = /^https?:\/\/([^/]+)$/i.exec(origin);
  if (match?.[1]?.toLowerCase() !== host.toLowerCase()) throw foreign(quoted(origin));
}

function foreign(who: string): BlanketError {
  return new BlanketError(
    "ORIGIN_FOREIGN",
    `cross-origin requests from ${who} are blocked because this API runs commands; use the CLI, curl or a page served by this node.`,
  );
}

/** The name or address in a Host header, without the port or brackets. */
function hostOf(host: string): string | undefined {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([^:/?#@[\]\s]+))(?::\d{1,5})?$/.exec(host);
  return match?.[1] ?? match?.[2];
}

function trustedNames(hostNames: readonly string[]): readonly string[] {
  return ["localhost", ...hostNames, hostname(), shortHostName()].map(canonicalName);
}

function mdnsName(): string {
  return canonicalName(`${shortHostName()}.local`);
}

function shortHostName(): string {
  return hostname().replace(/\..*/, "");
}

function canonicalName(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}
