import { expect, test } from "vitest";

import { chooseHosts } from "../../../../src/core/gang/hosts.ts";

const node = (hosts: string, connected?: string) => ({
  announced: hosts.split(" ").map((host) => `/ip4/${host}/tcp/8774`),
  connected,
});

test.each([
  [
    "the address of the connection, and the own one in its network",
    [node("172.17.0.1 10.0.0.1 127.0.0.1"), node("172.17.0.2 10.0.0.2", "10.0.0.2")],
    ["10.0.0.1", "10.0.0.2"],
  ],
  [
    "no address that every machine has",
    [node("172.17.0.1 10.0.0.1"), node("172.17.0.1 10.0.0.2")],
    ["10.0.0.1", "10.0.0.2"],
  ],
  [
    "no loopback address, although the connection uses it",
    [node("10.0.0.1 127.0.0.1", "127.0.0.1"), node("10.0.0.2", "10.0.0.2")],
    ["10.0.0.1", "10.0.0.2"],
  ],
  [
    "the advertised name, not the address of a NAT",
    [node("a.example.org", "192.0.2.1"), node("b.example.org")],
    ["a.example.org", "b.example.org"],
  ],
  [
    "IPv4 if every machine has both families",
    [node("10.0.0.1 fd00:1:2:3::1"), node("10.0.0.2 fd00:1:2:3::2", "fd00:1:2:3::2")],
    ["10.0.0.1", "10.0.0.2"],
  ],
  [
    "IPv4 on one machine with several IPv6 addresses",
    [node("10.0.0.1 fd00::1 fd00::2"), node("10.0.0.1 fd00::1 fd00::2")],
    ["10.0.0.1", "10.0.0.1"],
  ],
  [
    "IPv6 if only a bridge has IPv4",
    [node("172.17.0.1 fd00::1"), node("172.17.0.1 fd00::2", "fd00::2")],
    ["fd00::1", "fd00::2"],
  ],
  [
    "loopback if there is nothing else",
    [node("127.0.0.2"), { announced: [] }],
    ["127.0.0.2", "127.0.0.1"],
  ],
])("a gang gets %s", (_what, nodes, hosts) => {
  expect(chooseHosts(nodes)).toEqual(hosts);
});
