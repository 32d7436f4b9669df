/**
 * Goal: a node does not call files gone before it has heard from every node that may have them.
 * Method: whole engines in virtual time. One node learns of a task before it learns of a member.
 */
import { expect, it } from "vitest";

import type { Voice } from "../../../sim/network/voice.ts";
import { startCopyCluster } from "../../../support/copy-cluster.ts";
import { startGroupCluster, trio } from "../../../support/group-cluster.ts";

const withoutGossip: Voice = (frame) =>
  frame.kind === "member" && "rumours" in frame.message
    ? { ...frame, message: { ...frame.message, rumours: [] } }
    : frame;

it("waits for a voter that it has not heard of", async () => {
  const badger = { isLate: true, joins: ["rabbit"] };
  const lab = await startGroupCluster(trio, {}, { rabbit: { voice: withoutGossip }, badger });
  await lab.apply("flow", '[steps.one]\ncommand = "true"');
  await lab.start("badger");
  await lab.pass(10_000);
  const { id } = await lab.submit({ type: "flow", notBefore: Date.UTC(2100, 0) }, "badger");
  await lab.pass(10_000);
  lab.machines.rabbit.killDaemon();
  await lab.sees("otter", "rabbit", "dead");
  await lab.at((control) => control.removeNode("rabbit"), "otter");
  const known = await lab.at((control) => control.nodes(), "otter");
  expect(known.map(({ name }) => name)).not.toContain("badger");

  const steps = () => lab.at((control) => control.steps(id), "otter");
  await expect(steps()).rejects.toMatchObject({ code: "NODE_AWAY" });

  badger.joins.push("otter");
  lab.machines.badger.killDaemon();
  await lab.start("badger");
  await lab.sees("otter", "badger", "alive");
  expect(await steps()).toMatchObject([{ name: "one" }]);
});

it("finds results that were evacuated while it was off", async () => {
  const cluster = await startCopyCluster();
  const id = await cluster.run("badger", [0]);
  await cluster.reaches("stoat", id, "SUCCESS");
  cluster.machines.stoat.killDaemon();
  await cluster.sees("badger", "stoat", "dead");
  await cluster.ask("badger", (control) => control.evacuate(["badger"]));
  await cluster.copies("rabbit", id, 2, "all");
  await cluster.remove("badger", "rabbit");

  cluster.machines.stoat.startDaemon();
  const listsBadger = async () =>
    (await cluster.ask("stoat", (control) => control.nodes())).some(
      ({ name }) => name === "badger",
    );
  while (!cluster.machines.stoat.isServing() || (await listsBadger())) await cluster.pass(1);
  await expect(cluster.report("stoat", id)).rejects.toMatchObject({ code: "NODE_SYNCING" });
  await cluster.pass(10_000);
  expect(await cluster.report("stoat", id)).toBe("report 1");
});
