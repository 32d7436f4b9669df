/**
 * Goal: nodes with default settings find each other on IPv6 alone, through any member of a join
 * token, and after all of them have moved.
 * Method: three hosts without a route to the outside, and with an /etc/hosts of their own.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, it, onTestFinished } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import { launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { type Equip, startNodeOn } from "../support/hosts/host-cluster.ts";
import { type Host, startHostNetwork } from "../support/hosts/network.ts";
import { untilWhole } from "../support/hosts/views.ts";
import { needsNamespaces } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";

it("a cluster forms on IPv6, and finds itself by name on IPv4", { tags: "smoke" }, async () => {
  needsNamespaces();
  const hostsFile = join(await tempDirectory(), "hosts");
  writeFileSync(hostsFile, "");
  const withHostsFile = ["unshare", "-m", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"'];
  const equip: Equip = ({ enter }) => ({
    program: ["nsenter", ...enter, ...withHostsFile, hostsFile, launcher],
  });
  const network = await startHostNetwork(["rabbit", "otter", "badger"]);
  const { hosts } = network;
  const nodes: TestNode[] = [];
  onTestFinished(async () => {
    await network.dispose();
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  async function start(host: Host, ...args: readonly string[]): Promise<TestNode> {
    const node = await startNodeOn(host, ["--slots", "0", ...args], equip);
    nodes.push(node);
    return node;
  }
  for (const [index, host] of hosts.entries()) {
    host.run("ip addr flush dev eth0");
    host.run(`ip addr add fd77::${index + 1}/64 dev eth0 nodad`);
  }
  hosts[0].run("ip addr add fd77::dead/64 dev eth0 nodad preferred_lft 0");
  // Badger cannot reach rabbit, whose token it gets.
  hosts[2].run("ip route add blackhole fd77::1/128");

  const rabbit = await start(hosts[0]);
  await start(hosts[1], "--join", await tokenOf(rabbit));
  const [own] = await eventually("otter has caught up", async () => {
    const seen = (await (await rabbit.request("GET", "/node/")).json()) as readonly NodeView[];
    return seen.length === 2 && seen.every(({ syncing }) => !syncing) && seen;
  });
  expect(own?.addresses.map((each) => each.split("/")[2])).toEqual(["fd77::1", "127.0.0.1", "::1"]);
  await start(hosts[2], "--join", await tokenOf(rabbit));
  expect(await untilWhole(nodes, 60_000)).toHaveLength(3);

  await Promise.all(nodes.map((node) => node.kill("SIGTERM")));
  for (const host of hosts) {
    host.run("tee /proc/sys/net/ipv6/conf/all/disable_ipv6", "1");
    host.run(`ip addr add ${host.address}/24 dev eth0`);
  }
  // One name that resolves is enough.
  writeFileSync(hostsFile, `127.0.1.1 rabbit\n${hosts[1].address} otter\n`);
  nodes.splice(0, 3, ...(await Promise.all(nodes.map((node) => node.restart(["--slots", "0"])))));
  expect(await untilWhole(nodes, 60_000)).toHaveLength(3);
});

async function tokenOf(node: TestNode): Promise<string> {
  const answer = await node.request("POST", "/cluster/join-token");
  return ((await answer.json()) as { readonly token: string }).token;
}
