/**
 * Goal: packs are refused wherever they could not work by item, and keep their place in a group.
 * Method: whole engines in virtual time. test/e2e/cli/packs.test.ts has the real runner.
 *
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { packHint } from "../../../../src/cli/groups/pack-hint.ts";
import { takePacks } from "../../../../src/core/group/pack-tally.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const step = '[steps.work]\ncommand = "work"\npack = 4\n';
const packed = `${step}array = "1-10"\n`;
const refusal = { code: "FIELD_INVALID", details: { field: "pack" } };

test("what works only by task is refused in a file, at submission, and in a retry", async () => {
  const { workflow, job, ended, retryWith, apply } = await startGroupCluster(["rabbit"]);
  for (const toml of [
    `${packed}creates = "/data/x"`,
    `${packed}cleanup = { command = "tidy" }`,
    `${packed}concurrency = { limit = 2 }`,
    `${step}each = { files = "*.txt" }`,
  ])
    await expect(apply("flow", toml)).rejects.toThrow(/pack cannot be combined with/);
  await apply("tidy", 'command = "work"\ncleanup = { command = "tidy" }');
  for (const toml of [
    `${packed}[steps.next]\ncommand = "next"\neach = { follow = "work" }`,
    packed.replace('command = "work"', 'type = "tidy"'),
  ])
    await expect(workflow(toml)).rejects.toMatchObject(refusal);
  for (const toml of [
    step,
    `${step}gang = 2`,
    packed.replace("4", "1001"),
    packed.replace("4", '"4"'),
  ])
    await expect(apply("flow", toml)).rejects.toThrow(/pack (must be|applies only)/);
  await apply("flow", packed);
  const array = range(3, { pack: 2 });
  const onNodes = { array: { items: { kind: "nodes" }, pack: 2 } } as const;
  for (const fields of [
    { tty: true },
    { oomPolicy: "continue" as const },
    { image: "alpine" },
    { type: "flow" },
    onNodes,
  ])
    await expect(job("work", { ...array, ...fields })).rejects.toMatchObject(refusal);
  const group = await ended(await job("work", array));
  await expect(retryWith(group, { edit: { tty: true } })).rejects.toMatchObject(refusal);
});

test("a packed array requires its feature", async () => {
  const { job } = await startGroupCluster(["rabbit"]);
  expect((await job("work", range(3, { pack: 2 }))).requires).toContain("packs");
});

test("a step whose items have changed repeats its successes only on request", async () => {
  const cluster = await startGroupCluster(["rabbit"]);
  const run = await cluster.ended(await cluster.workflow(`${packed}wait_for = "ready"`));
  await cluster.apply("flow", `${packed.replace("10", "11")}wait_for = "ready"`);
  await expect(cluster.retry(run)).rejects.toMatchObject(refusal);
  await cluster.retryWith(run, { from: ["work"] });
  expect((await cluster.ended(run)).state).toBe("SUCCESS");
  expect(cluster.machines.rabbit.itemRuns).toHaveLength(21);
});

test("a pack whose node is lost fails as a whole, and only it is retried", async () => {
  const { job, script, started, machines, ended, retry, members, pass } = await startGroupCluster();
  script["work"] = { runMs: 5_000 };
  const group = await job("work", { ...range(60, { pack: 10 }), onLost: "skip" });
  await started("work");
  await pass(3_000);
  const lost = (await members(group)).filter(({ node }) => node === "otter").length;
  expect(lost).toBeGreaterThan(0);
  machines.otter.cutPower();
  await pass(60_000);
  expect((await ended(group)).group).toMatchObject({ failed: 10 * lost });
  await retry(group);
  expect((await ended(group)).group).toMatchObject({ succeeded: 60 });
  expect(machines.rabbit.itemRuns.length + machines.badger.itemRuns.length).toBe(60);
});

test("the hint is for large arrays of very short members", async () => {
  const { job, ended, script, members } = await startGroupCluster(["rabbit"]);
  async function hintFor(runMs: number, succeeded: number) {
    script["work"] = { runMs };
    const array = await ended(await job("work", range(12)));
    return packHint(
      { tasks: () => members(array) },
      { ...array, group: { ...array.group, succeeded } },
    );
  }
  expect(await hintFor(2, 1_000)).toContain("--pack auto");
  expect([await hintFor(500, 1_000), await hintFor(2, 12)]).toEqual([undefined, undefined]);
});

test("auto makes larger packs if each has to copy a directory", () => {
  const packs = { active: {}, ended: 16, earlier: 0, itemUs: 100_000 };
  const tally = { total: 100, next: 16, succeeded: 16, failed: 0, cancelled: 0, packs };
  const cut = { size: "auto" as const, slots: 16, room: 1, bytes: 100, earlier: new Map() };
  const sizes = [false, true].map(
    (hasFiles) => takePacks(tally, { ...cut, hasFiles }).packs[0].items,
  );
  expect(sizes).toEqual(["4.", "10."]);
});
