import { isIP } from "node:net";

import { BlanketError } from "../../core/errors.ts";

const asMultiaddr =
  /^\/(?<kind>ip4|ip6|dns|dns4|dns6)\/(?<host>[^/]+)\/tcp\/(?<port>\d{1,5})(?:\/p2p\/\w+)?$/;
const asHostAndPort = /^(?:\[(?<ipv6>[^\]]+)\]|(?<host>[^:/[\]]+)):(?<port>\d{1,5})$/;
const hostName = /^(?=.{1,253}$)[\w-]+(?:\.[\w-]+)*\.?$/;

/**
 * Converts `HOST:PORT` or a TCP multiaddr to a multiaddr, or returns undefined. A trailing peer id
 * is dropped, because peers are authenticated by the cluster secret.
 */
export function parsePeerAddress(text: string): string | undefined {
  const { kind, ipv6, host = ipv6, port } = partsOf(text);
  if (host === undefined || Number(port) > 65_535) return undefined;
  const family = isIP(host);
  const isWrittenAsIpv6 = ipv6 !== undefined || kind === "ip6";
  if ((family === 6) !== isWrittenAsIpv6) return undefined;
  if (family !== 0) return `/ip${family}/${host}/tcp/${Number(port)}`;
  if (kind === "ip4" || !hostName.test(host)) return undefined;
  return `/${kind ?? "dns"}/${host}/tcp/${Number(port)}`;
}

function partsOf(text: string): Readonly<Record<string, string | undefined>> {
  return (asMultiaddr.exec(text) ?? asHostAndPort.exec(text))?.groups ?? {};
}

/** Port 0 picks a free port, and `[::]` stands for both families. @throws CONFIG_INVALID */
export function readListenAddresses(texts: readonly string[], named: string): readonly string[] {
  const addresses = texts.map((text) => {
    const address = parsePeerAddress(text.replace(/^localhost:/, "127.0.0.1:"));
    if (address?.startsWith("/ip") === true) return address;
    throw invalid(named, text, "listen address; use IP:PORT, such as 0.0.0.0:8774");
  });
  return addresses.flatMap((address) => withIpv4(address, addresses));
}

/**
 * libp2p opens IPv6 sockets for IPv6 only, so IPv4 needs a socket of its own. An IPv4 address that
 * is listed with the same port takes precedence, because the two could not both be bound.
 */
function withIpv4(address: string, all: readonly string[]): readonly string[] {
  const port = /^\/ip6\/[0:]+\/tcp\/(\d+)$/.exec(address)?.[1];
  if (port === undefined) return [address];
  const isListed = all.some((other) => other.startsWith("/ip4/") && other.endsWith(`/${port}`));
  return isListed ? [address] : [`/ip4/0.0.0.0/tcp/${port}`, address];
}

/** @throws CONFIG_INVALID */
export function readAdvertised(texts: readonly string[], named: string): readonly string[] {
  return texts.map((text) => {
    const address = parsePeerAddress(text);
    if (address !== undefined && !address.endsWith("/tcp/0")) return address;
    throw invalid(named, text, "address to advertise; use HOST:PORT, such as rabbit:8774");
  });
}

function invalid(named: string, text: string, what: string): BlanketError {
  const shown = JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);
  return new BlanketError("CONFIG_INVALID", `${named} is ${shown}, which is not a valid ${what}.`, {
    setting: named,
  });
}
