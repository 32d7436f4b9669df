// Which of its addresses each node of a gang gets in `BLANKET_HOSTS`.

import { isIpv4, isLinkLocal, isLoopback } from "../membership/addresses.ts";

export interface NodeAddresses {
  /** The multiaddrs that the node announces, best first. */
  readonly announced: readonly string[];
  /** The host at the other end of this node's connection to it, if it has one. */
  readonly connected?: string | undefined;
}

interface GangNode extends NodeAddresses {
  /** The host at this node's own end of that connection. */
  readonly connectedFrom?: string | undefined;
  readonly isSelf?: boolean;
}

/**
 * Prefers an address that a connection already uses, then one on another node's subnet, and then
 * the node's own ranking. It uses IPv6 only if it must, because many programs listen only on IPv4.
 */
export function chooseHosts(nodes: readonly GangNode[]): readonly string[] {
  const all = nodes.map(routableHosts);
  const distinct = all.map((own) => distinctHosts(own, all));
  const isIpv4Enough = distinct.every((hosts) => hosts.some(isIpv4));
  const candidates = nodes.map((node, rank) => {
    const hosts = ifAny(distinct[rank] ?? [], all[rank] ?? []);
    const usable = isIpv4Enough ? hosts.filter(isIpv4) : hosts;
    const ends = connectionEnds(node, nodes);
    const proven = usable.filter((host) => ends.includes(host));
    return ifAny(proven, usable);
  });
  return candidates.map((own, rank) => {
    const elsewhere = candidates.filter((_, other) => !isOneMachine(all[rank], all[other]));
    const subnets = new Set(elsewhere.flat().map(subnetOf));
    return own.find((host) => subnets.has(subnetOf(host))) ?? own[0] ?? "127.0.0.1";
  });
}

function routableHosts({ announced }: NodeAddresses): readonly string[] {
  const hosts = announced.flatMap((address) => address.split("/")[2] ?? []);
  const routable = hosts.filter(
    (host) => host !== "localhost" && !isLoopback(host) && !isLinkLocal(host),
  );
  return ifAny(routable, hosts);
}

/** An address that two machines have, such as 172.17.0.1, leads each of them to itself. */
function distinctHosts(
  own: readonly string[],
  all: readonly (readonly string[])[],
): readonly string[] {
  const elsewhere = new Set(all.filter((other) => !isOneMachine(own, other)).flat());
  return own.filter((host) => !elsewhere.has(host));
}

/** One of two nodes on a machine may listen on only some of its addresses. */
function isOneMachine(a: readonly string[] = [], b: readonly string[] = []): boolean {
  return a.every((host) => b.includes(host)) || b.every((host) => a.includes(host));
}

/** The node's ends of the known connections. One within a machine works at any address. */
function connectionEnds(
  node: GangNode,
  nodes: readonly GangNode[],
): readonly (string | undefined)[] {
  const leavesMachine = ({ connected, connectedFrom }: GangNode) => connected !== connectedFrom;
  if (node.isSelf) return nodes.filter(leavesMachine).map(({ connectedFrom }) => connectedFrom);
  return leavesMachine(node) ? [node.connected] : [];
}

/** Nodes do not announce their netmasks, so this drops the last number, as a /24 does. */
function subnetOf(host: string): string {
  return host.replace(/[.:][\da-f]+$/, "");
}

function ifAny(preferred: readonly string[], others: readonly string[]): readonly string[] {
  return preferred.length > 0 ? preferred : others;
}
