// Ranks a machine's addresses. A node announces them in this order, so join tokens, dials and gangs
// need to know nothing about its interfaces.

import { limits } from "../limits.ts";

export interface OwnAddress {
  /** An IP address without brackets. */
  readonly host: string;
  /** Absent if no interface has exactly this address. */
  readonly interfaceName?: string;
  readonly hasDefaultRoute?: boolean;
  /** Its interface has no hardware address, which is true of most VPNs, whatever their name. */
  readonly isTunnel?: boolean;
  /** An IPv6 address that expires soon, or does not work. */
  readonly isUnstable?: boolean;
}

/** Best first. IPv4 precedes IPv6, so that a broken IPv6 route costs nothing. */
const outerKinds = ["lan4", "vpn4", "lan6", "vpn6"] as const;
/** Other machines can rarely reach these, and many have the same ones. */
const innerKinds = ["guest4", "guest6", "link-local", "loopback4", "loopback6"] as const;
const kinds = [...outerKinds, ...innerKinds];
type Kind = (typeof kinds)[number];

/** The interfaces through which a machine reaches its own containers and virtual machines. */
const guestInterfaces = [
  // Docker and nerdctl add the network's id to `br-`. People name a LAN's bridge `br0` or `br-lan`.
  /^(?:docker|nerdctl|podman|veth|br-[\da-f]+$)/,
  // libvirt, LXC, LXD, Incus, Multipass, systemd-nspawn, VirtualBox and VMware.
  /^(?:virbr|lx[cd]br|incusbr|mpqemubr|v[ez]-|vboxnet|vmnet)/,
  // Kubernetes and its network plug-ins.
  /^(?:cni|cbr|kube-|nodelocaldns|flannel|cali|tunl|cilium_|weave|antrea-|ovn-k8s)|\.cali/,
];
/** Some of these have a hardware address. */
const vpnInterface = /^(?:tun|tap|wg|tailscale|zt)/;

/** Whether only programs on the same machine reach an IP address. */
export function isLoopback(address: string): boolean {
  // A socket for both families shows IPv4 callers so.
  const plain = address.replace(/^::ffff:/i, "");
  return plain === "::1" || /^127(?:\.\d{1,3}){3}$/.test(plain);
}

export function isLinkLocal(host: string): boolean {
  return /^(?:169\.254\.\d+\.\d+$|fe[89ab][\da-f]:)/i.test(host);
}

/** A host name counts too. */
export function isIpv4(host: string): boolean {
  return !host.includes(":");
}

/**
 * Puts the addresses that other machines are most likely to reach first. Unstable ones are left out
 * if a stable one can replace them.
 */
export function rankAddresses<T extends OwnAddress>(addresses: readonly T[]): readonly T[] {
  const hasStableIpv6 = addresses.some(
    (each) => !isIpv4(each.host) && !each.isUnstable && isOuter(each),
  );
  const ranked = addresses
    .filter(({ isUnstable }) => !isUnstable || !hasStableIpv6)
    .toSorted(compareAddresses);
  const dialled = takingTurns(ranked.filter(isOuter)).slice(0, limits.peerAddressesMax);
  return [
    ...ranked.filter((each) => dialled.includes(each)),
    ...ranked.filter((each) => !dialled.includes(each)),
  ];
}

/** Peers dial only the first few addresses, so many of one kind must not crowd out another kind. */
function takingTurns<T extends OwnAddress>(ranked: readonly T[]): readonly T[] {
  return [...Map.groupBy(ranked, kindOf).values()]
    .flatMap((ofKind) => ofKind.map((address, turn) => ({ address, turn })))
    .toSorted((a, b) => a.turn - b.turn)
    .map(({ address }) => address);
}

function compareAddresses(a: OwnAddress, b: OwnAddress): number {
  const byKind = kinds.indexOf(kindOf(a)) - kinds.indexOf(kindOf(b));
  return byKind || Number(b.hasDefaultRoute ?? false) - Number(a.hasDefaultRoute ?? false);
}

function isOuter(address: OwnAddress): boolean {
  return kinds.indexOf(kindOf(address)) < outerKinds.length;
}

function kindOf({ host, interfaceName = "", hasDefaultRoute, isTunnel }: OwnAddress): Kind {
  const family = isIpv4(host) ? 4 : 6;
  if (isLoopback(host)) return `loopback${family}`;
  if (isLinkLocal(host)) return "link-local";
  // The default route leads out of the machine, also if that machine is itself a container.
  const isForGuests = !hasDefaultRoute && guestInterfaces.some((name) => name.test(interfaceName));
  if (isForGuests) return `guest${family}`;
  return isTunnel || vpnInterface.test(interfaceName) ? `vpn${family}` : `lan${family}`;
}
