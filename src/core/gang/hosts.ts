// Which of its addresses each node of a gang gets in `BLANKET_HOSTS`.

export interface NodeAddresses {
  /** The multiaddrs that the node announces. */
  readonly announced: readonly string[];
  /** The host at the other end of this node's connection to it, if it has one. */
  readonly connected?: string | undefined;
}

/**
 * A machine announces every interface, including loopback and container bridges. This prefers an
 * address that is known to work, and then one in the same network as the other nodes. It uses IPv6
 * only if it must, because many programs listen only on IPv4.
 */
export function chooseHosts(nodes: readonly NodeAddresses[]): readonly string[] {
  const all = nodes.map(routableHosts);
  const isIpv4Enough = all.every((own) => hasOwnIpv4(own, all));
  const candidates = all.map((hosts, rank) => {
    const usable = isIpv4Enough ? hosts.filter(isIpv4) : hosts;
    const connected = nodes[rank]?.connected;
    return connected !== undefined && usable.includes(connected) ? [connected] : usable;
  });
  return candidates.map((own, rank) => {
    const others = candidates.filter((_, other) => other !== rank).flat();
    // Machines often have the same address on a bridge, so an equal address proves nothing.
    const closeness = (host: string): number =>
      Math.max(0, ...others.map((other) => (other === host ? 0 : sharedParts(host, other))));
    return own.toSorted((a, b) => closeness(b) - closeness(a))[0] ?? "127.0.0.1";
  });
}

function routableHosts({ announced }: NodeAddresses): readonly string[] {
  const hosts = announced.flatMap((address) => address.split("/")[2] ?? []);
  const routable = hosts.filter((host) => !/^(?:127\.|::1$|fe80:|localhost$)/.test(host));
  return routable.length === 0 ? hosts : routable;
}

/** Nodes with equal addresses are on one machine. Otherwise a shared address is a bridge's. */
function hasOwnIpv4(own: readonly string[], all: readonly (readonly string[])[]): boolean {
  const elsewhere = new Set(all.filter((other) => other.join() !== own.join()).flat());
  return own.some((host) => isIpv4(host) && !elsewhere.has(host));
}

/** A host name counts too. */
function isIpv4(host: string): boolean {
  return !host.includes(":");
}

function sharedParts(a: string, b: string): number {
  const [first, second] = [a.split(/[.:]/), b.split(/[.:]/)];
  return first.findIndex((part, index) => part !== second[index]);
}
