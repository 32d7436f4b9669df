/** Goal: a node announces the addresses that last, in the order to dial them. Method: examples. */
import { expect, test } from "vitest";

import { toAnnounce } from "../../../../src/adapters/network-libp2p/own-addresses.ts";

const bridges = Array.from({ length: 7 }, (_, index) => `172.${17 + index}.0.1`).join(" ");

test.each([
  ["IPv4 first, loopback last", "::1 fd00::1 127.0.0.1 10.0.0.1", "10.0.0.1 fd00::1 127.0.0.1 ::1"],
  ["no temporary address", "fd00::77 fd00::1", "fd00::1"],
  ["temporary addresses if it has no other", "fd00::77 fd00::78", "fd00::77 fd00::78"],
  ["IPv6 among the first eight", `${bridges} 10.0.0.1 fd00::1`, `${bridges} fd00::1 10.0.0.1`],
])("a node announces %s", (_what, listening, announced) => {
  const addresses = (hosts: string) =>
    hosts.split(" ").map((host) => `/ip${host.includes(":") ? 6 : 4}/${host}/tcp/8774`);
  const own = ["fd00::77", "fd00::78"].map((host) => ({ host, isUnstable: true }));
  expect(toAnnounce(addresses(listening), own)).toEqual(addresses(announced));
});
