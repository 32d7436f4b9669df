import { readFileSync } from "node:fs";
import { SocketAddress } from "node:net";

import { isLoopbackAddress, peerAddressOf } from "../../contract/config/peer-address.ts";
import { limits } from "../../core/limits.ts";

/**
 * The listen addresses to announce, in the order in which peers dial them. IPv4 comes first, so a
 * broken IPv6 route costs nothing, but leaves IPv6 a place among those that are dialled.
 */
export function toAnnounce(
  listening: readonly string[],
  unstable: () => readonly string[] = unstableHosts,
): readonly string[] {
  const loopback = listening.filter(isLoopbackAddress);
  const outer = listening.filter((each) => !isLoopbackAddress(each));
  const ipv4 = outer.filter((each) => each.startsWith("/ip4/"));
  const ipv6 = outer.filter((each) => each.startsWith("/ip6/"));
  const avoided = ipv6.length > 1 ? unstable() : [];
  const stable = ipv6.filter((each) => !avoided.includes(peerAddressOf(each).host));
  return [
    ...ipv4.toSpliced(limits.peerAddressesMax - 1, 0, ...(stable.length > 0 ? stable : ipv6)),
    ...loopback.toSorted(),
  ];
}

/** IFA_F_TEMPORARY (the privacy addresses of RFC 8981), DADFAILED, DEPRECATED and TENTATIVE. */
const unstableFlags = 0x01 | 0x08 | 0x20 | 0x40;

/** This machine's IPv6 addresses that expire soon, or do not work. Node.js does not report that. */
function unstableHosts(): readonly string[] {
  let table: string;
  try {
    table = readFileSync("/proc/net/if_inet6", "utf8");
  } catch {
    // A sandbox can hide the file. Announcing too much only costs a few dials.
    return [];
  }
  return table.split("\n").flatMap((line) => {
    const [digits = "", , , , flags = "0"] = line.split(/\s+/);
    if ((Number.parseInt(flags, 16) & unstableFlags) === 0) return [];
    const address = digits.replaceAll(/.{4}(?!$)/g, "$&:");
    return new SocketAddress({ address, family: "ipv6" }).address;
  });
}
