import { BlanketError } from "../core/errors.ts";
import { withoutCredentials } from "./base-url.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the forward proxy that the environment names for a node, or undefined to connect
 * directly. Lower-case variables win, as in curl. This machine is never reached through a proxy.
 *
 * @throws COMMAND_INVALID if the proxy's address is invalid
 */
export function proxyFor(node: URL, environment: Environment): string | undefined {
  const lower = `${node.protocol.slice(0, -1)}_proxy`;
  const name = environment[lower] ? lower : lower.toUpperCase();
  const given = environment[name];
  if (!given) return undefined;
  const host = node.hostname.replace(/^\[(.*)\]$/, "$1").replace(/\.$/, "");
  if (/^(?:(?:.+\.)?localhost|127(?:\.\d+){3}|0\.0\.0\.0|::1?|::ffff:7f..:\w+)$/.test(host)) {
    return undefined;
  }
  const port = node.port || (node.protocol === "https:" ? "443" : "80");
  const exempt = (environment["no_proxy"] || environment["NO_PROXY"] || "").toLowerCase();
  if (exempt.split(/[\s,]+/).some((entry) => matches(entry, host, port))) return undefined;
  const proxy = URL.parse(given.includes("://") ? given : `http://${given}`);
  if (proxy !== null && /^https?:$/.test(proxy.protocol) && proxy.pathname === "/") {
    return proxy.href;
  }
  throw new BlanketError(
    "COMMAND_INVALID",
    `${name} is ${JSON.stringify(withoutCredentials(given))}, which is not an HTTP proxy; use http://HOST:PORT, or add ${host} to NO_PROXY.`,
    { variable: name },
  );
}

/** An entry is `*`, a domain with its subdomains, an address or a CIDR range. A port may follow. */
function matches(entry: string, host: string, port: string): boolean {
  if (entry === "*") return true;
  const [, name = entry, onlyPort = port] =
    /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]*):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== port) return false;
  const { BlockList, isIP } = process.getBuiltinModule("node:net");
  const version = isIP(host);
  if (version === 0) {
    const domain = name.replace(/^\*?\./, "").replace(/\.$/, "");
    return host === domain || host.endsWith(`.${domain}`);
  }
  const [family, bitsMax] = version === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  const [, address = "", bits = bitsMax] = /^([^/]+)(?:\/(\d+))?$/.exec(name) ?? [];
  if (isIP(address) !== version || Number(bits) > bitsMax) return false;
  const range = new BlockList();
  range.addSubnet(address, Number(bits), family);
  return range.check(host, family);
}
