/**
 * Goal: addresses of nodes are shown as people write them, and those that only one machine reaches
 * are told from the others. Method: examples.
 */
import { expect, test } from "vitest";

import {
  peerAddressOf,
  reachableAddresses,
  showPeerAddress,
} from "../../../../src/contract/config/peer-address.ts";
import { isLoopback } from "../../../../src/core/membership/addresses.ts";

test.each([
  ["/ip4/192.168.1.20/tcp/8774", "192.168.1.20:8774"],
  ["/ip6/fe80::1/tcp/1", "[fe80::1]:1"],
  ["/dns/rabbit.local/tcp/8774", "rabbit.local:8774"],
])("%s is %s", (multiaddr, shown) => {
  expect(showPeerAddress(peerAddressOf(multiaddr))).toBe(shown);
});

test("loopback is told from what others reach", () => {
  for (const address of ["127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1"]) {
    expect([address, isLoopback(address)]).toEqual([address, true]);
  }
  for (const address of ["", "10.0.0.1", "127.0.0.1.example.com", "::ffff:10.0.0.1", "::"]) {
    expect([address, isLoopback(address)]).toEqual([address, false]);
  }
});

test("loopback addresses are left out where there are others", () => {
  const [own, other] = ["/ip4/127.0.0.1/tcp/1", "/ip4/10.0.0.1/tcp/1"];
  expect(reachableAddresses([own, other])).toEqual([other]);
  expect(reachableAddresses([own])).toEqual([own]);
});
