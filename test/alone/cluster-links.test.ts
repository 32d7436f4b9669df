/**
 * Goal: slow and long links cost a cluster neither voters nor members.
 * Method: three nodes on hosts of their own, with `tc tbf` for the rate and the cable for delay and
 * loss. Skipped where no namespaces can be made.
 */
import { setTimeout as pause } from "node:timers/promises";

import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import { createCli, launcher } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { type HostCluster, startHostCluster } from "../support/hosts/host-cluster.ts";
import { needsNamespaces } from "../support/needs.ts";
import { freePort, startTestNode, type TestNode } from "../support/node.ts";

const names = ["rabbit", "otter", "badger"] as const;
const megabyte = 1_000_000;

describe("three hosts", () => {
  needsNamespaces();
  let cluster: HostCluster<typeof names>;
  /** The path of a large result that only rabbit has. */
  let result: string;

  beforeAll(async () => {
    cluster = await startHostCluster(names, ["--slots", "0"]);
    const [rabbit, otter] = cluster.nodes;
    await rabbit.request("POST", "/worker/", { tags: ["bash", "unix"] });
    const command = `head -c ${100 * megabyte} /dev/zero > large`;
    const { id } = await rabbit.submit({
      type: "bash_task",
      environment: { DEFAULT_COMMAND: command },
    });
    await otter.reaches(id, "SUCCESS");
    result = `/results/${id}/large`;
  });
  afterEach(() => cluster.network.have());
  afterAll(() => cluster?.dispose());

  it.each([1, 6])("keep messages quick beside %i downloads at 10 Mbit/s", async (count) => {
    const [[rabbit, otter], [host]] = [cluster.nodes, cluster.hosts];
    host.run("tc qdisc add dev eth0 root tbf rate 10mbit burst 32kb latency 5s");
    onTestFinished(() => void host.run("tc qdisc del dev eth0 root"));

    const startedAt = performance.now();
    let isDone = false;
    const downloads = Promise.all(
      Array.from({ length: count }, () => download(otter, result, (9 * megabyte) / count)),
    ).finally(() => (isDone = true));
    const roundTrips: number[] = [];
    for (const isOver = () => isDone; !isOver(); await pause(100)) {
      roundTrips.push(await timeLookup(otter));
      expect(await submitWaiting(rabbit)).toBe(3);
    }
    await downloads;

    const seconds = (performance.now() - startedAt) / 1_000;
    const sorted = roundTrips.toSorted((a, b) => a - b).map(Math.round);
    console.log(`${(72 / seconds).toFixed(1)} Mbit/s, round trips in ms: ${sorted.join(" ")}`);
    // The slowest ones measure how busy the test's machine is.
    expect(sorted[Math.floor(0.8 * sorted.length)]).toBeLessThan(200);
    expect(72 / seconds).toBeGreaterThan(6);
  });

  it("fill a link with a round trip of 100 ms", async () => {
    const [, otter] = cluster.nodes;
    await cluster.network.have({ kind: "delay", ms: 50 });
    await untilRoundTrips(cluster.nodes, 100);
    const startedAt = performance.now();
    await download(otter, result, 20 * megabyte);
    const seconds = (performance.now() - startedAt) / 1_000;
    console.log(`${(20 / seconds).toFixed(1)} MB/s`);
    // The first window, if it never grew, would need a minute.
    expect(seconds).toBeLessThan(40);
  });

  it.each([300, 800])("keep three voters and all members at %i ms with packet loss", async (ms) => {
    const { network, nodes } = cluster;
    await network.have({ kind: "delay", ms: ms / 2 }, { kind: "loss", percent: 1 });
    await untilRoundTrips(nodes, ms);
    for (const until = performance.now() + 45_000; performance.now() < until;) {
      expect(await Promise.all(nodes.map(submitWaiting))).toEqual([3, 3, 3]);
      const seen = (await Promise.all(nodes.map(membersOf))).flat();
      expect(seen.filter(({ state }) => state !== "alive" && state !== "suspect")).toEqual([]);
    }
  });

  it("warn of a task with one voter in REST, in a batch and on the command line", async () => {
    const [[rabbit], [, , host]] = [cluster.nodes, cluster.hosts];
    await cluster.network.have({ kind: "unplugged", host });
    const isDead = async () => (await membersOf(rabbit)).some(({ state }) => state === "dead");
    await eventually("badger is dead", isDead, 90_000);
    const warning = "1 voter instead of 3 (badger is unreachable)";
    const task = { type: "echo_task", tags: ["nobody"] };
    for (const body of [task, [task, task]]) {
      expect(await (await rabbit.request("POST", "/task/", body)).text()).toContain(warning);
    }
    const cli = createCli(rabbit.url);
    expect((await cli.blanket("run", "--tags", "nobody", "--", "true")).err).toContain(warning);
    const list = cli.start(["submit", "--from", "-"]);
    list.child.stdin?.end(JSON.stringify([task, task]));
    expect((await list.ended).err.split(warning)).toHaveLength(2);
  });

  it("serve both families at [::]", async () => {
    const [host] = cluster.hosts;
    const port = await freePort();
    await host.open(port);
    const program = ["nsenter", ...host.enter, launcher];
    const node = await startTestNode({ program, port, args: ["--listen", "[::]:8784"] });
    onTestFinished(() => node.dispose());
    const connect =
      "import socket\nfor host in '127.0.0.1', '::1': socket.create_connection((host, 8784))";
    expect(() => host.run("python3 -", connect)).not.toThrow();
  });
});

async function download(node: TestNode, path: string, bytes: number): Promise<void> {
  const response = await fetch(node.url + path, { headers: { range: `bytes=0-${bytes - 1}` } });
  expect((await response.arrayBuffer()).byteLength).toBe(bytes);
}

/** A node asks all its peers before it reports a task as unknown. */
async function timeLookup(node: TestNode): Promise<number> {
  const startedAt = performance.now();
  expect((await node.request("GET", "/task/00000000")).status).toBe(404);
  return performance.now() - startedAt;
}

/** Returns the number of voters that the task starts with. */
async function submitWaiting(node: TestNode): Promise<number> {
  return (await node.submit({ type: "echo_task", tags: ["nobody"] })).voters.length;
}

async function membersOf(node: TestNode): Promise<readonly NodeView[]> {
  return (await (await node.request("GET", "/node/")).json()) as readonly NodeView[];
}

async function untilRoundTrips(nodes: readonly TestNode[], ms: number): Promise<void> {
  const isMeasured = async () => {
    const seen = (await Promise.all(nodes.map(membersOf))).flat();
    return seen.every(({ rttMs }) => rttMs === null || rttMs >= ms);
  };
  await eventually(`every node has measured ${ms} ms`, isMeasured, 60_000);
}
