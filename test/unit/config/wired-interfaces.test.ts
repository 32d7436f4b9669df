/**
 * Goal: a node announces the card that can hear a magic packet, and no other interface.
 * Method: directories in the form of /sys/class/net.
 */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, it } from "vitest";

import { wiredInterfaces } from "../../../src/config/wired-interfaces.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const cidr = "192.168.1.20/24";
const virtual = (address, more = {}) => ({ type: 1, ifindex: 2, iflink: 2, address, ...more });
const card = (address, more = {}) => virtual(address, { "device/vendor": "0x8086", ...more });
const devices = {
  enp5s0: card("a"),
  enp6s0: card("shared", { "bonding_slave/perm_hwaddr": "b" }),
  wlp3s0: card("w", { "phy80211/name": "phy0" }),
  ib0: card("i", { type: 32 }),
  zt0: virtual("z"),
  veth1: virtual("v", { iflink: 9 }),
  docker0: virtual("d"),
  br0: virtual("r"),
  bond0: virtual("shared"),
  vlan7: virtual("l", { iflink: 3 }),
};
const lower = { docker0: ["veth1"], br0: ["enp5s0", "veth1"], bond0: ["enp6s0"], vlan7: ["br0"] };

async function find(name, family = "IPv4") {
  const directory = await tempDirectory();
  for (const [device, files] of Object.entries(devices)) {
    for (const [file, text] of Object.entries(files)) {
      const path = join(directory, device, file);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, `${text}\n`);
    }
    for (const below of lower[device] ?? [])
      symlinkSync(`../${below}`, join(directory, device, `lower_${below}`));
  }
  return wiredInterfaces({ [name]: [{ family, cidr }] }, directory);
}

it.each([
  ["enp5s0", "a"],
  ["enp5s0:1", "a"],
  ["br0", "a"],
  ["vlan7", "a"],
  ["bond0", "b"],
  ["veth1", "v"],
])("an address on %s is that of the card %s", async (name, mac) => {
  expect(await find(name)).toEqual([{ mac, cidr }]);
});

it.each(["wlp3s0", "ib0", "zt0", "docker0", "gone0"])("%s cannot wake a machine", async (name) => {
  expect(await find(name)).toEqual([]);
});

it("a card without an IPv4 address has no subnet to broadcast on", async () => {
  expect(await find("enp5s0", "IPv6")).toEqual([]);
});
