import { isLoopback } from "../../core/membership/addresses.ts";

/** Where nodes reach each other, taken from a multiaddr over TCP. */
export interface PeerAddress {
  /** An IP address without brackets, or a name. */
  readonly host: string;
  readonly port: number;
}

/** Host and port of a multiaddr such as `/ip4/192.168.1.20/tcp/8774`. */
export function peerAddressOf(multiaddr: string): PeerAddress {
  const [, , host = "", , port = ""] = multiaddr.split("/");
  return { host, port: Number(port) };
}

/** An address as people write it: `192.168.1.20:8774`, `[::1]:8774`. */
export function showPeerAddress({ host, port }: PeerAddress): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

export function isLoopbackAddress(multiaddr: string): boolean {
  return isLoopback(peerAddressOf(multiaddr).host);
}

/** Those of some multiaddrs that other machines may reach; all of them where there are none. */
export function reachableAddresses(multiaddrs: readonly string[]): readonly string[] {
  const reachable = multiaddrs.filter((each) => !isLoopbackAddress(each));
  return reachable.length === 0 ? multiaddrs : reachable;
}
