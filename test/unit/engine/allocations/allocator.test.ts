/** The allocator on whole engines in virtual time. Its jobs run in the login node's own slots. */
import { expect, test } from "vitest";

import { borrowedNodeName } from "../../../../src/core/allocation/allocation.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const hour = 3_600_000;
const big = { tags: ["big"], timeoutMs: 60_000 };

async function start({ slots = 4, runMs = hour / 2, exitCode = 0, type = "plain" } = {}) {
  const job = { type, environment: environmentOf(runMs, [exitCode], false) };
  const offer = { name: "short", driver: "slurm", nodesMax: 3, wallTimeMs: hour, slots: 2 };
  const allocations = [{ ...offer, tags: ["big"], capacity: {}, job }];
  const borrowing = { name: "", temporary: { idleTimeoutMs: hour } };
  const cluster = await startVirtualCluster({
    rabbit: { slots, tags: ["node:rabbit"], borrowing: { allocations } },
    otter: { slots: 0 },
    spot: { isLate: true, tags: ["big"], slots: 2, borrowing },
  });
  const jobs = async () =>
    (await cluster.ask("rabbit", (control) => control.list({}, { limit: 100 }))).filter(
      ({ labels }) => labels.allocation === "short",
    );
  const why = async (id: string) =>
    (await cluster.ask("otter", (control) => control.why(id))).summary;
  const join = (id: string) => {
    borrowing.name = borrowedNodeName("short", id);
    return cluster.start("spot");
  };
  return { ...cluster, jobs, why, join };
}

test("it requests nodes for the tasks that they could run, up to the maximum", async () => {
  const cluster = await start();
  await cluster.submit("otter", 0, { ...big, tags: ["huge"] });
  const long = await cluster.submit("otter", 0, { ...big, timeoutMs: hour });
  await cluster.pass(10_000);
  expect(await cluster.jobs()).toEqual([]);
  expect(await cluster.why(long.id)).toMatch(/short takes timeouts up to 58m/);

  for (let count = 0; count < 3; count += 1) await cluster.submit("otter", 0, big);
  await cluster.pass(10_000);
  expect(await cluster.jobs()).toHaveLength(2);
  for (let count = 0; count < 9; count += 1) await cluster.submit("otter", 0, big);
  cluster.machines.rabbit.killDaemon();
  await cluster.start("rabbit");
  await cluster.pass(10_000);
  expect(await cluster.jobs()).toHaveLength(3);
});

test("it cancels a queued job that is no longer needed", async () => {
  const cluster = await start({ slots: 0 });
  const { id } = await cluster.submit("otter", 0, big);
  await cluster.pass(5_000);
  expect(await cluster.why(id)).toMatch(/short has requested 1 node \(no live node accepts/);
  await cluster.ask("otter", (control) => control.cancel(id));
  await cluster.pass(10_000);
  expect(await cluster.jobs()).toMatchObject([{ state: "STOPPED" }]);
});

test("it backs off when jobs fail, and says why", async () => {
  const cluster = await start({ runMs: 100, exitCode: 3 });
  const { id } = await cluster.submit("otter", 0, big);
  await cluster.pass(120_000);
  expect(await cluster.jobs()).toHaveLength(4);
  expect(await cluster.why(id)).toMatch(/tries again in .*ERROR: exit code 3 \(blanket logs /);
});

test("it says why a job cannot be submitted", async () => {
  const cluster = await start({ type: "missing" });
  const { id } = await cluster.submit("otter", 0, big);
  await cluster.pass(5_000);
  expect(await cluster.why(id)).toMatch(/cannot be submitted: .*missing/);
});

test("a node that dies with its job is removed at once", async () => {
  const cluster = await start();
  const { id } = await cluster.submit("otter", 0, big);
  const job = await cluster.until("a job exists", async () => (await cluster.jobs())[0]);
  await cluster.join(job.id);
  await cluster.reaches("otter", id, "SUCCESS");
  await cluster.pass(10_000);
  const nodes = () => cluster.ask("otter", (control) => control.nodes());
  expect((await nodes()).flatMap(({ allocations = [] }) => allocations)).toMatchObject([
    { running: 1, pending: 0, problem: null },
  ]);
  cluster.machines.spot.killDaemon();
  await cluster.ask("otter", (control) => control.cancel(job.id));
  await cluster.until("it is removed", async () => (await nodes()).length === 2);
  expect(await cluster.jobs()).toHaveLength(1);
});

test("a task without a timeout causes a job, and runs on its node", async () => {
  const cluster = await start();
  const { id } = await cluster.submit("otter", 0, { tags: ["big"] });
  await cluster.pass(5_000);
  const [job] = await cluster.jobs();
  await cluster.join(job.id);
  expect(await cluster.reaches("otter", id, "SUCCESS")).toMatchObject({ timeout: 0 });
});
