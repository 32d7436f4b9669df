import type { Power } from "../../../src/ports/power.ts";

/** The machine's name serves as its hardware address, and `subnet` as its IP address. */
export function createSimPower(
  name: string,
  onPacket: (target: string) => void,
  subnet = "home",
): Power {
  return {
    wiredInterfaces: () => [{ mac: name, cidr: subnet }],
    isOnSubnetOf: ({ cidr }) => cidr === subnet,
    sendMagicPacket: async ({ mac }) => onPacket(mac),
  };
}
