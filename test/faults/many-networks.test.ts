/**
 * Goal: container networks hide no address that works, from a join token, a dial or a gang.
 * Method: two real nodes in network namespaces, with a cable that only one interface of each has.
 */
import { expect, it, onTestFinished } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startNodeOn } from "../support/hosts/host-cluster.ts";
import { type Machine, startMachine } from "../support/hosts/machine.ts";
import { untilWhole } from "../support/hosts/views.ts";
import { needsNamespaces } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";

async function machine(name: string): Promise<Machine> {
  const made = await startMachine(name);
  onTestFinished(() => made.dispose());
  return made;
}

async function startOn(host: Machine, ...args: readonly string[]): Promise<TestNode> {
  const node = await startNodeOn(host, ["--slots", "1", ...args]);
  onTestFinished(() => node.dispose());
  return node;
}

/** Node.js lists only interfaces with a carrier, so each needs its other end. */
function addDeadEnd(host: Machine, name: string, cidr: string): void {
  const end = `end${cidr.split(".").slice(0, 3).join("")}`;
  const commands = [
    `link add ${name} type veth peer name ${end}`,
    `addr add ${cidr} dev ${name}`,
    `link set ${end} up`,
    `link set ${name} up`,
  ];
  host.run("ip -batch -", commands.join("\n"));
}

/** Each machine gets a route to the other's address. */
function connect(name: string, [a, atA]: [Machine, string], [b, atB]: [Machine, string]): void {
  a.run(`ip link add ${name} type veth peer name ${name} netns ${b.pid}`);
  const setUp = (own: string, other: string) =>
    `addr add ${own}/32 dev ${name}\nlink set ${name} up\nroute add ${other} dev ${name}`;
  a.run("ip -batch -", setUp(atA, atB));
  b.run("ip -batch -", setUp(atB, atA));
}

async function tokenOf(node: TestNode): Promise<string> {
  const answer = await node.request("POST", "/cluster/join-token");
  return ((await answer.json()) as { readonly token: string }).token;
}

async function announcedBy(name: string, viewer: TestNode): Promise<readonly string[]> {
  const seen = (await (await viewer.request("GET", "/node/")).json()) as readonly NodeView[];
  const addresses = seen.find((node) => node.name === name)?.addresses ?? [];
  return addresses.map((address) => address.split("/")[2]);
}

async function gangOn(node: TestNode): Promise<readonly string[] | undefined> {
  const { blanket } = createCli(node.url);
  const command = 'echo "$BLANKET_NODE has $BLANKET_INTERFACE in $BLANKET_HOSTS"';
  const ended = await blanket("run", "--nodes", "2", "--gang", "--wait", "--", command);
  expect(ended.code, ended.err).toBe(0);
  const lines = (await blanket("logs", "last")).out.matchAll(/(\w+ has \S+ in) ([\d.,]+)/g);
  return [...lines]
    .map(([, start, hosts]) => `${start} ${hosts.split(",").toSorted().join(",")}`)
    .toSorted();
}

it("a server with nine container networks is joined over its VPN", { tags: "smoke" }, async () => {
  needsNamespaces();
  const [server, desk] = await Promise.all([machine("server"), machine("desk")]);
  addDeadEnd(server, "docker0", "172.17.0.1/16");
  addDeadEnd(desk, "docker0", "172.17.0.1/16");
  for (let net = 18; net <= 25; net += 1)
    addDeadEnd(server, `br-3f9a1c07d2${net}`, `172.${net}.0.1/16`);
  addDeadEnd(server, "vmbr0", "192.168.1.10/24");
  const first = await startOn(server);
  // The VPN comes up after the node.
  connect("tailscale0", [server, "100.64.0.1"], [desk, "100.99.7.2"]);
  const token = await eventually("the VPN has a carrier", async () => {
    const { network } = await (await first.request("GET", "/ops/status/")).json();
    return network.addresses.join().includes("100.64.0.1") && tokenOf(first);
  });

  const second = await startOn(desk, "--join", token);
  expect(await untilWhole([first, second], 20_000)).toHaveLength(2);
  const announced = await announcedBy("server", second);
  expect(announced.slice(0, 3)).toEqual(["192.168.1.10", "100.64.0.1", "172.17.0.1"]);
});

it("a gang across two subnets gets no bridge's address", { tags: "smoke" }, async () => {
  needsNamespaces();
  const [a, b] = await Promise.all([machine("a"), machine("b")]);
  addDeadEnd(a, "docker0", "172.17.0.1/16");
  // No name gives this one away, so only the connection shows that it is the wrong one.
  addDeadEnd(a, "storage", "172.20.9.1/24");
  connect("eth0", [a, "10.1.2.10"], [b, "172.20.5.20"]);
  const first = await startOn(a);
  const nodes = [first, await startOn(b, "--join", await tokenOf(first))];
  await untilWhole(nodes, 20_000);

  const hosts = "10.1.2.10,172.20.5.20";
  for (const node of nodes)
    expect(await gangOn(node)).toEqual([`a has eth0 in ${hosts}`, `b has eth0 in ${hosts}`]);
});
