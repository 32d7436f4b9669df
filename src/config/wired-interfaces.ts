import { existsSync, readdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";

import { orUndefined } from "../core/errors.ts";
import type { WiredInterface } from "../core/membership/member.ts";

/** Keeps the node's description small. */
const interfacesMax = 4;
/** ARPHRD_ETHER. Wi-Fi has it too, but not loopback, WireGuard or InfiniBand. */
const ethernetType = "1";

/** The Ethernet cards through which this machine has an IPv4 address. */
export function wiredInterfaces(
  all = networkInterfaces(),
  directory = "/sys/class/net",
): readonly WiredInterface[] {
  return Object.entries(all)
    .flatMap(([label, addresses = []]) => {
      // An alias, such as eth0:1, is not a device.
      const [name = label] = label.split(":");
      const cidr = addresses.find(({ family }) => family === "IPv4")?.cidr;
      return cidr ? cardsOf(join(directory, name)).map((mac) => ({ mac, cidr })) : [];
    })
    .slice(0, interfacesMax);
}

/** A bridge, bond or VLAN has the IP address, but it is a card below it that hears the packet. */
function cardsOf(device: string, isBelow = false): readonly string[] {
  const read = (name: string) => orUndefined(() => readFileSync(join(device, name), "utf8").trim());
  const names = orUndefined(() => readdirSync(device)) ?? [];
  const lower = names.filter((name) => name.startsWith("lower_"));
  if (lower.length > 0) return lower.flatMap((name) => cardsOf(join(device, name), true));
  if (read("type") !== ethernetType || names.includes("phy80211")) return [];
  // The host of a system container can start it on a packet. Docker's bridge has such cables too.
  const isVirtualCable = !isBelow && read("iflink") !== read("ifindex");
  const mac = read("bonding_slave/perm_hwaddr") ?? read("address");
  return mac && (existsSync(join(device, "device")) || isVirtualCable) ? [mac] : [];
}
