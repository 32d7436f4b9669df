/**
 * Goal: nodes of two versions are one cluster, and each can be replaced by the other version while
 * tasks come in: nothing is lost, nothing runs twice, and all nodes tell the same.
 * Method: an earlier state of this project is built from the history, and run beside the one of
 * now, on the data directories that the other version has left. Each node takes tasks for each. The
 * tasks write down themselves when they run. Needs a clone with its history.
 */
import { expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { startTestCluster } from "../support/cluster.ts";
import { untilAllEnded, untilWhole } from "../support/hosts/views.ts";
import { createWitness } from "../support/hosts/witness.ts";
import { expectPromisesKept, submitMany } from "../support/hosts/workload.ts";
import type { TestNode } from "../support/node.ts";
import { current, release } from "./support/builds.ts";

const names = ["rabbit", "otter", "badger"] as const;
/** What each version has to understand of what the other one says, and writes. */
const faults = ["frames_refused", "records_damaged", "records_conflicting"];
const withinMs = 120_000;

test("an upgrade under load, node by node, and one node back", async () => {
  const [old, now] = [[release.launcher], [current.launcher]];
  const witness = createWitness();
  onTestFinished(() => witness.dispose());
  const args = ["--slots", "4", "--types", witness.types];
  const nodes: TestNode[] = [
    ...(await startTestCluster([
      { name: "rabbit", args, program: old },
      { name: "otter", args, program: old },
      { name: "badger", args, program: now },
    ])),
  ];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.dispose()))));

  const accepted = [...(await submitToEach(nodes, "before"))];
  for (const [index, program, signal] of [
    [0, now, "SIGTERM"],
    [1, now, "SIGKILL"],
    [2, old, "SIGKILL"],
    [2, now, "SIGTERM"],
  ] as const) {
    const node = nodes[index] as TestNode;
    const load = submitMany(nodes, 30, 3);
    await expectUnderstood(node);
    await node.kill(signal);
    nodes[index] = await node.restart(args, program);
    await untilWhole(nodes, withinMs);
    accepted.push(...(await load), ...(await submitToEach(nodes, `${index} ${program[0]}`)));
  }

  const view = await untilAllEnded(nodes, withinMs);
  expectPromisesKept(accepted, view, witness);
  for (const node of nodes) await expectUnderstood(node);
});

/** Each takes a task for each, and all take one with the same key. Gives the ids. */
async function submitToEach(nodes: readonly TestNode[], key: string): Promise<readonly string[]> {
  const pairs = nodes.flatMap((node) => names.map((name) => ({ node, tags: [`node:${name}`] })));
  const tasks = await Promise.all(
    pairs.map(({ node, tags }) => node.submit({ type: "hold", tags })),
  );
  const keyed = await Promise.all(nodes.map((node) => node.submit({ type: "hold", key })));
  expect(new Set(keyed.map(({ id }) => id)).size).toBe(1);
  return [...tasks, ...keyed].map(({ id }: TaskView) => id);
}

async function expectUnderstood(node: TestNode): Promise<void> {
  const metrics = await (await node.request("GET", "/metrics")).text();
  const counted = faults.map(
    (name) => metrics.match(new RegExp(`^blanket_${name}_total .*$`, "m"))?.[0],
  );
  expect(counted).toEqual(faults.map((name) => `blanket_${name}_total 0`));
}
