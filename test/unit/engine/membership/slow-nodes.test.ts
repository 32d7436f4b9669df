/**
 * Goal: slow nodes harm no healthy one, and still notice failures and admit new members.
 * Method: whole engines in virtual time, some of which run only for a moment every two seconds.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

async function starve(cluster, names, seconds) {
  for (let turn = 0; turn < seconds / 2; turn += 1) {
    for (const name of names) cluster.machines[name].freezeDaemon();
    await cluster.pass(1_750 + ((turn * 137) % 460));
    for (const name of names) cluster.machines[name].thawDaemon();
    await cluster.pass(20);
  }
}

async function statesOn(cluster, name) {
  const nodes = await cluster.ask(name, (control) => control.nodes());
  return Object.fromEntries(nodes.map((node) => [node.name, node.state]));
}

it("two slow nodes do not get a healthy one declared dead", async () => {
  const cluster = await startVirtualCluster({ a: {}, b: {}, c: {}, d: {}, e: {} });
  cluster.weather.delayMs = (_from, to) => (["a", "b"].includes(to) ? 2_000 : 1);
  for (let look = 0; look < 30; look += 1) {
    await starve(cluster, ["a", "b"], 2);
    for (const name of ["a", "c"])
      expect(Object.values(await statesOn(cluster, name))).not.toContain("dead");
  }
});

it("nodes that stay slow notice a killed peer at once, and a frozen one later", async () => {
  const cluster = await startVirtualCluster({ a: {}, b: {}, c: {}, killed: {}, frozen: {} });
  await starve(cluster, ["a", "b", "c"], 20);
  cluster.machines.killed.killDaemon();
  cluster.machines.frozen.freezeDaemon();
  await starve(cluster, ["a", "b", "c"], 4);
  expect(await statesOn(cluster, "a")).toMatchObject({ killed: "dead", frozen: "alive" });
  await starve(cluster, ["a", "b", "c"], 200);
  expect(await statesOn(cluster, "a")).toMatchObject({ b: "alive", frozen: "dead" });
});

it("a new node joins slow ones, and takes their waiting task", async () => {
  const late = { isLate: true, tags: ["late"] };
  const cluster = await startVirtualCluster({ a: {}, b: {}, c: {}, late });
  await cluster.submit("a", 0, { tags: ["late"] });
  await starve(cluster, ["a", "b", "c"], 20);
  cluster.machines.late.startDaemon();
  await starve(cluster, ["a", "b", "c"], 120);
  expect(cluster.starts("late")).toBe(1);
});
