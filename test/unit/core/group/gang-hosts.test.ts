import { expect, test } from "vitest";

import { chooseHosts } from "../../../../src/core/gang/hosts.ts";

const node = (hosts: string, connected?: string, connectedFrom?: string) => ({
  announced: hosts.split(" ").map((host) => `/ip4/${host}/tcp/8774`),
  connected,
  connectedFrom,
});
const self = (hosts: string) => ({ ...node(hosts), isSelf: true });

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
    "the own end of the connection, although another address looks closer",
    [self("172.20.5.1 10.1.2.10"), node("172.20.5.20", "172.20.5.20", "10.1.2.10")],
    ["10.1.2.10", "172.20.5.20"],
  ],
  [
    "the VPN between two homes that have the same subnet",
    [self("192.168.1.10 100.64.0.1"), node("192.168.1.20 100.99.7.2", "100.99.7.2", "100.64.0.1")],
    ["100.64.0.1", "100.99.7.2"],
  ],
  [
    "each node's best address if no connection is direct",
    [self("10.1.2.10 172.17.0.1"), node("172.20.5.20 172.18.0.1")],
    ["10.1.2.10", "172.20.5.20"],
  ],
  [
    "the bridge of a host whose container is the other node",
    [self("10.1.2.10 172.17.0.1"), node("172.17.0.2", "172.17.0.2", "172.17.0.1")],
    ["172.17.0.1", "172.17.0.2"],
  ],
  [
    "no bridge that only connects two nodes of one machine",
    [
      self("10.1.2.10 172.17.0.1"),
      node("10.1.2.10 172.17.0.1", "172.17.0.1", "172.17.0.1"),
      node("172.20.5.20"),
    ],
    ["10.1.2.10", "10.1.2.10", "172.20.5.20"],
  ],
  [
    "one address for two nodes of a machine, if one listens only there",
    [node("10.1.2.10 172.17.0.1"), node("10.1.2.10")],
    ["10.1.2.10", "10.1.2.10"],
  ],
  [
    "the advertised name, not the own end of the connection",
    [self("a.example.org"), node("192.0.2.7", "192.0.2.7", "10.0.0.1")],
    ["a.example.org", "192.0.2.7"],
  ],
  [
    "loopback if there is nothing else",
    [node("127.0.0.2"), { announced: [] }],
    ["127.0.0.2", "127.0.0.1"],
  ],
])("a gang gets %s", (_what, nodes, hosts) => {
  expect(chooseHosts(nodes)).toEqual(hosts);
});
