import { expect, it } from "vitest";

import { baselineFeatures, supportedFeatures } from "../../../../src/core/features.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const oldFeatures = baselineFeatures.filter((name) => name !== "hours");

async function install(cluster, name, features) {
  cluster.machines[name].killDaemon();
  cluster.machines[name].install(features);
  await cluster.start(name);
  await cluster.pass(30_000);
}

const statusOf = (cluster) => cluster.ask("rabbit", async (control) => control.status());
async function badgerIn(cluster) {
  const nodes = await cluster.ask("rabbit", (control) => control.nodes());
  return nodes.find(({ name }) => name === "badger");
}

it("a node that lacks one feature of the baseline is unreachable until its upgrade", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { tags: ["old"] } });
  await install(cluster, "badger", oldFeatures);
  expect(await badgerIn(cluster)).toMatchObject({ state: "dead", isRefused: true });
  expect(await statusOf(cluster)).toMatchObject({
    ready: true,
    peers: ["otter"],
    refusedNodes: [{ name: "badger" }],
  });
  const { id } = await cluster.submit("rabbit", 0, { tags: ["old"] });
  await cluster.pass(30_000);
  expect(cluster.machines.badger.disk().get("task", id)).toBeUndefined();

  await install(cluster, "badger", supportedFeatures);
  expect(await badgerIn(cluster)).toMatchObject({ state: "alive" });
  expect(await statusOf(cluster)).not.toHaveProperty("refusedNodes");
  expect(await cluster.ask("rabbit", (control) => control.find(id))).toMatchObject({
    state: "SUCCESS",
    node: "badger",
  });
});

it("a refused node that has stopped is no longer named as running", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  await install(cluster, "badger", oldFeatures);
  cluster.machines.badger.killDaemon();
  await cluster.pass(30_000);
  expect(await badgerIn(cluster)).not.toHaveProperty("isRefused");
  expect(await statusOf(cluster)).not.toHaveProperty("refusedNodes");
});
