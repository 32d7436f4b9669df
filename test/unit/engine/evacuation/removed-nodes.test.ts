/**
 * Goal: an operator hears what a removal takes away, and is never told to wait for a removed node.
 * Method: whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { renderWhy } from "../../../../src/cli/present/why.ts";
import { examine, readFacts } from "../../../../src/present/health/examine.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const waitsForNode = /unreachable|\bback\b|try again|will not return/;

test("reasons, why and doctor say that nodes were removed", async () => {
  const { apply, job, script, started, machines, sees, at, find, pass } = await startGroupCluster();
  await apply("db", 'command = "true"\n[concurrency]\nlimit = 1');
  script["held"] = { runMs: 3_600_000 };
  const held = await job("held", { type: "db", tags: ["otter"] });
  await started("held");
  const waiting = await job("waiting", { tags: ["gpu"] });
  await pass(5_000);
  for (const name of ["otter", "badger"]) machines[name].cutPower();
  for (const name of ["otter", "badger"]) await sees("rabbit", name, "dead");

  await at((control) => control.removeNode("otter"));
  for (const task of [held, waiting]) {
    expect((await find(task)).reason).toMatch(/otter was removed.*badger is unreachable/);
  }
  await at((control) => control.removeNode("badger"));
  for (const task of [held, waiting]) {
    const why = await at((control) => control.why(task.id));
    const text = renderWhy(why, { columns: undefined, colour: false, now: 0 });
    expect(text).toContain("2 of its 3 voters were removed");
    expect(text).toContain("blanket recover");
    expect(text).not.toMatch(waitsForNode);
  }
  const facts = await at(async (control) =>
    readFacts({
      ...control,
      taskTypes: async () => [],
      tasks: async () => [],
    }),
  );
  const findings = examine(facts, 0).filter(({ about }) => about === "pools" || about === "votes");
  expect(findings.map(({ about }) => about)).toEqual(expect.arrayContaining(["pools", "votes"]));
  for (const { text } of findings) {
    expect(text).toContain("removed");
    expect(text).not.toMatch(waitsForNode);
  }
  expect(findings.map(({ command }) => command)).toEqual(["blanket recover", "blanket recover"]);
  await expect(at((control) => control.cordon("otter", true))).rejects.toThrow(
    /^otter was removed/,
  );
});

test("a task that is lost with a removed node says so", async () => {
  const { job, script, started, machines, sees, at, ended } = await startGroupCluster();
  script["held"] = { runMs: 3_600_000 };
  const task = await job("held", { tags: ["otter"] });
  await started("held");
  machines.otter.cutPower();
  await sees("rabbit", "otter", "dead");
  await at((control) => control.removeNode("otter"));
  expect(await ended(task)).toMatchObject({ reason: expect.stringMatching(/^otter was removed/) });
});

test("the preview names the schedules that lose their channel or a type", async () => {
  const ops = { kind: "webhook", url: "http://127.0.0.1/", format: "json" };
  const { ask, pass, machines, sees } = await startVirtualCluster({
    rabbit: { types: ["plain"] },
    otter: { types: ["plain", "picky"], channels: { ops } },
    badger: { types: ["plain"], channels: { ops } },
  });
  const yearly = '[[schedule]]\nwhen = "@yearly"';
  const types = {
    quiet: `command = "true"\n${yearly}`,
    loud: `command = "true"\nnotify.to = ["ops"]\n${yearly}`,
    flow: `steps.a = { type = "picky" }\n${yearly}`,
  };
  for (const [name, toml] of Object.entries(types)) {
    await ask("rabbit", (control) => control.applyType({ name, toml }, "test"));
  }
  await pass(5_000);
  const lost = async (...names: string[]) =>
    (await ask("rabbit", (control) => control.previewRemoval(names))).scheduleLosses;
  const picky = { kind: "type", name: "picky", schedules: ["flow"] };
  const both = [picky, { kind: "channel", name: "ops", schedules: ["loud"] }];
  expect(await lost("badger")).toBeUndefined();
  expect(await lost("otter")).toEqual([picky]);
  expect(await lost("otter", "badger")).toEqual(both);

  // A node that is leaving too is no substitute.
  await ask("rabbit", (control) => control.evacuate(["otter", "badger"]));
  await pass(5_000);
  expect(await lost("otter")).toEqual(both);
  machines.otter.killDaemon();
  await sees("rabbit", "otter", "dead");
  expect(await lost("otter")).toEqual(both);
});
