/**
 * Goal: a node says how it knows the state of each member, and which task types that holds.
 * Method: three whole engines in virtual time, of which one is cut off, killed or loses power.
 */
import { beforeEach, expect, it } from "vitest";

import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;

beforeEach(async () => {
  cluster = await startVirtualCluster({
    rabbit: { types: ["plain"] },
    otter: {},
    badger: { types: ["picky"] },
  });
});

const shown = (name: string) => cluster.ask("rabbit", (control) => control.node(name));

it("shows itself and those that it hears, with their types", async () => {
  expect(await shown("rabbit")).toMatchObject({ evidence: "self", types: { plain: "plain" } });
  expect(await shown("badger")).toMatchObject({ evidence: "heard", types: { picky: "picky" } });
});

it("is told of one that only others reach", async () => {
  cluster.weather.cut("rabbit", "badger");
  cluster.weather.cut("badger", "rabbit");
  await cluster.pass(60_000);
  expect(await shown("badger")).toMatchObject({ state: "alive", evidence: "told" });
});

it.each([
  ["killDaemon", "refused"],
  ["cutPower", "unanswered"],
] as const)("after %s a node is dead: %s", async (end, evidence) => {
  cluster.machines.badger[end]();
  await cluster.pass(60_000);
  expect(await shown("badger")).toMatchObject({ state: "dead", evidence });
});
