/**
 * Goal: a cluster whose cables are cut, or bad, works on as far as it can, and is whole again by
 * itself once they are mended.
 * Method: five nodes on hosts of their own, for all tests of this file. Skipped where no namespaces
 * can be made.
 *
 * BLANKET_CUT_S is for how many seconds the hosts are cut off from each other: 30, and 120 to hold
 * them to what is promised for longer cuts.
 */
import { setTimeout as pause } from "node:timers/promises";

import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import { type HostCluster, startHostCluster } from "../support/hosts/host-cluster.ts";
import { cut, parted } from "../support/hosts/network.ts";
import { untilAllEnded, untilWhole, viewOf } from "../support/hosts/views.ts";
import { createWitness, type Witness } from "../support/hosts/witness.ts";
import { expectPromisesKept, submitMany } from "../support/hosts/workload.ts";
import { needsNamespaces } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";

const names = ["rabbit", "otter", "badger", "fox", "hare"] as const;
const cutMs = Number(process.env["BLANKET_CUT_S"] ?? 30) * 1_000;
/** Silence is told from death within 30 s; the rest is for machines that are busy. */
const noticedWithinMs = 90_000;
const healedWithinMs = 120_000;
const endedWithinMs = 240_000;
const killsMsMax = 20 * 60_000;

describe("five hosts", () => {
  needsNamespaces();
  let witness: Witness;
  let cluster: HostCluster<typeof names>;

  beforeAll(async () => {
    witness = createWitness();
    cluster = await startHostCluster(names, ["--slots", "2", "--types", witness.types]);
  });
  afterEach(() => cluster.network.have());
  afterAll(async () => {
    await cluster?.dispose();
    witness.dispose();
  });

  it("are one cluster again after each was alone", async () => {
    const { network, hosts, nodes } = cluster;
    await network.have(...parted(...hosts.map((host) => [host])));
    await pause(cutMs);
    for (const node of nodes) await untilSeen(node, 1);
    await network.have();
    const healedAt = performance.now();
    expect(new Set(await untilWhole(nodes, healedWithinMs))).toEqual(new Set(names));
    const seconds = Math.round((performance.now() - healedAt) / 100) / 10;
    console.log(`one cluster again ${seconds} s after ${cutMs / 1_000} s alone`);
  });

  it("work on both sides of a cut, and hold tasks that need both", { tags: "smoke" }, async () => {
    const { network, hosts, nodes } = cluster;
    const across = await submitWaiting(nodes, 10);
    await eventually("both sides know these tasks", async () => {
      const views = await Promise.all(nodes.map((node) => viewOf(node)));
      return views.every((view) => across.every(({ id }) => view.has(id)));
    });
    await network.have(...parted(hosts.slice(0, 3), hosts.slice(3)));
    await Promise.all(nodes.map((node, index) => untilSeen(node, index < 3 ? 3 : 2)));

    const [many, few] = [nodes.slice(0, 3), nodes.slice(3)];
    const [byMany, byFew] = await Promise.all([submitMany(many, 12), submitMany(few, 12)]);
    for (const [side, there] of [
      [nodes[0], names.slice(0, 3)],
      [nodes[4], names.slice(3)],
    ] as const) {
      await eventually("it holds what has most of its voters on the other side", async () => {
        const view = await viewOf(side);
        return across.every(({ id }) => isHeldRightly(view.get(id), there));
      });
    }
    const keyed = { type: "hold", key: "on both sides" };
    const sent = [nodes[0], nodes[4]].map((node) => node.request("POST", "/task/", keyed));
    const answers = await Promise.all(sent);
    // Only where most of those are who decide about keys.
    expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([201, 202]));
    const kept = (await answers.find(({ status }) => status === 202)?.json()) as TaskView;
    expect(kept).toMatchObject({
      state: "HELD",
      reason: expect.stringMatching(/^its key cannot be decided now: /),
    });
    await Promise.all([untilSucceeded(nodes[0], byMany), untilSucceeded(nodes[4], byFew)]);

    await network.have();
    await untilWhole(nodes, healedWithinMs);
    await nodes[4].request("POST", "/worker/", { tags: ["later", "bash"], count: 2 });
    const view = await untilAllEnded(nodes, endedWithinMs);
    const accepted = [...across.map(({ id }) => id), ...byMany, ...byFew, kept.id];
    expectPromisesKept(accepted, view, witness);
    expect([...view.values()].filter(({ key }) => key === keyed.key)).toHaveLength(1);
  });

  it("double nothing where packets are lost, late, or go one way alone", async () => {
    const { network, hosts, nodes } = cluster;
    const before = await submitMany(nodes, 30, 5);
    await network.have(
      cut(hosts[0], hosts[1]),
      { kind: "loss", percent: 20 },
      { kind: "delay", ms: 200 },
    );
    const during = await submitMany(nodes, 30);
    await pause(cutMs);
    await network.have();
    await untilWhole(nodes, healedWithinMs);
    const view = await untilAllEnded(nodes, endedWithinMs);
    expectPromisesKept([...before, ...during], view, witness);
  });

  it("are five everywhere after one was killed twenty times", { timeout: killsMsMax }, async () => {
    const { hosts, nodes } = cluster;
    for (let time = 0; time < 20; time += 1) {
      await nodes[2].kill("SIGKILL");
      await cluster.restart(hosts[2]);
    }
    expect(new Set(await untilWhole(nodes, healedWithinMs))).toEqual(new Set(names));
  });
});

/** Tasks for a worker that nobody has yet. */
function submitWaiting(nodes: readonly TestNode[], count: number): Promise<readonly TaskView[]> {
  const task = { type: "hold", tags: ["later"] };
  const all = Array.from({ length: count }, (_, number) => nodes[number % nodes.length]);
  return Promise.all(all.flatMap((node) => node?.submit(task) ?? []));
}

/** Whether a waiting task is shown as it should be on the side of these nodes. */
function isHeldRightly(task: TaskView | undefined, there: readonly string[]): boolean {
  if (task === undefined) return false;
  const away = task.voters.filter((voter) => !there.includes(voter));
  // One that was just submitted may have a single voter still.
  if (away.length * 2 < task.voters.length) return task.state === "WAITING";
  return task.state === "HELD" && away.every((voter) => task.reason?.includes(voter));
}

async function untilSucceeded(node: TestNode, ids: readonly string[]): Promise<void> {
  await eventually(
    `${node.url} tells that new tasks have succeeded`,
    async () => {
      const view = await viewOf(node);
      return ids.every((id) => view.get(id)?.state === "SUCCESS");
    },
    endedWithinMs,
  );
}

/** Waits until the node takes all but that many for dead, itself being one of them. */
async function untilSeen(node: TestNode, count: number): Promise<void> {
  await eventually(
    `${node.url} sees that ${count} are left`,
    async () => {
      const shown = (await (await node.request("GET", "/node/")).json()) as readonly NodeView[];
      return shown.filter(({ state }) => state !== "dead").length === count;
    },
    noticedWithinMs,
  );
}
