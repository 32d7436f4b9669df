/**
 * Goal: a node is never answered what it asked before a restart. It numbers its questions anew, and
 * would take that for the answer to another one.
 * Method: two whole engines in virtual time; otter's disk takes longer than rabbit's restart.
 */
import { expect, it } from "vitest";

import type { Voice } from "../../../sim/network/voice.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it.each([
  { isRestarted: false, told: 1 },
  { isRestarted: true, told: 0 },
])("a slow answer goes out $told times (restarted: $isRestarted)", async (one) => {
  let told = 0;
  const voice: Voice = (message) => {
    if (message.kind === "answer" && message.answer.kind === "done") told += 1;
    return message;
  };
  const cluster = await startVirtualCluster({ rabbit: {}, otter: { voice } });
  const { rabbit, otter } = cluster.machines;
  otter.disk().syncMs = () => 1_500;
  void rabbit.ask((control) => control.cordon("otter", true));
  await cluster.pass(100);
  if (one.isRestarted) rabbit.killDaemon();
  await cluster.start("rabbit");
  await cluster.pass(10_000);
  expect(otter.disk().get("meta", "cordoned")).toBe(1);
  expect(told).toBe(one.told);
});
