import { readFileSync } from "node:fs";
import { SocketAddress } from "node:net";
import { networkInterfaces } from "node:os";

import { orUndefined } from "../core/errors.ts";
import type { OwnAddress } from "../core/membership/addresses.ts";

/** IFA_F_TEMPORARY (the privacy addresses of RFC 8981), DADFAILED, DEPRECATED and TENTATIVE. */
const unstableFlags = 0x01 | 0x08 | 0x20 | 0x40;
const noHardwareAddress = "00:00:00:00:00:00";

/** This machine's addresses as they are now, in the kernel's order. */
export function readOwnAddresses(
  interfaces = orUndefined(networkInterfaces) ?? {},
  readTable = readKernelTable,
): readonly OwnAddress[] {
  const routed = defaultRouteInterfaces(readTable("route"));
  const unstable = unstableHosts(readTable("if_inet6"));
  return Object.entries(interfaces).flatMap(([label, addresses = []]) => {
    // An alias, such as eth0:1, is not a device.
    const [interfaceName = label] = label.split(":");
    return addresses.map(({ address, mac, internal }) => ({
      host: address,
      interfaceName,
      hasDefaultRoute: routed.includes(interfaceName),
      isTunnel: mac === noHardwareAddress && !internal,
      isUnstable: unstable.includes(address),
    }));
  });
}

/** A sandbox can hide these files. The ranking is then a little worse. */
function readKernelTable(name: "route" | "if_inet6"): string {
  return orUndefined(() => readFileSync(`/proc/net/${name}`, "utf8")) ?? "";
}

function defaultRouteInterfaces(table: string): readonly string[] {
  return [...table.matchAll(/^(\S+)\t00000000\t/gm)].map(([, name = ""]) => name);
}

/** Node.js does not report the flags of an IPv6 address. */
function unstableHosts(table: string): readonly string[] {
  return table.split("\n").flatMap((line) => {
    const [digits = "", , , , flags = "0"] = line.split(/\s+/);
    if ((Number.parseInt(flags, 16) & unstableFlags) === 0) return [];
    const address = digits.replaceAll(/.{4}(?!$)/g, "$&:");
    return new SocketAddress({ address, family: "ipv6" }).address;
  });
}
