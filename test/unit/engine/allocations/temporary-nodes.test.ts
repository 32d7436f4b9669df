/** Whole engines in virtual time, of which some are temporary. */
import { expect, test } from "vitest";

import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const minute = 60_000;
const login = { slots: 0 };
const temporary = (settings = {}) => ({
  isLate: true,
  slots: 2,
  borrowing: { temporary: { idleTimeoutMs: minute, ...settings } },
});

type Cluster = VirtualCluster<string>;

/** Stops the daemon when it departs, as `blanket node` does. */
async function join(cluster: Cluster, name: string) {
  await cluster.start(name);
  const machine = cluster.machines[name];
  let departure;
  void machine.temporary().departed.then((result) => {
    departure = result;
    machine.stopDaemon(false);
  });
  return () => cluster.until(`${name} departs`, async () => departure);
}

const names = async (cluster: Cluster) =>
  (await cluster.ask("rabbit", (control) => control.nodes())).map(({ name }) => name);
const removed = (cluster: Cluster, name: string) =>
  cluster.until(`${name} is removed`, async () => !(await names(cluster)).includes(name));
const costOf = (cluster: Cluster, name: string) =>
  cluster.ask("rabbit", (control) => control.previewRemoval([name]));

test("it is never a voter, and does not count towards three", async () => {
  const cluster = await startVirtualCluster({ rabbit: login, otter: login, spot: temporary() });
  await join(cluster, "spot");
  await cluster.pass(10_000);
  const stuck = { tags: ["nowhere"] };
  await cluster.submit("rabbit", 0, stuck);
  await cluster.submit("spot", 0, stuck);
  await cluster.submit("spot", 0, { ...stuck, key: "once" });
  await cluster.ask("spot", (control) => control.setSecret("KEY", "x", "test"));
  const rerun = await cluster.submit("spot", 30_000, { type: "again" });
  await cluster.reaches("rabbit", rerun.id, "RUNNING");
  await cluster.pass(10_000);
  expect(await costOf(cluster, "spot")).toMatchObject({ votes: 0, strandedRecords: 0 });
  const both = await cluster.ask("rabbit", (control) =>
    control.previewRemoval(["rabbit", "otter"]),
  );
  expect(both.stranded).toBe(4);
});

test("it hands over files as tasks end, and removes itself when idle", async () => {
  const cluster = await startVirtualCluster({ rabbit: login, spot: temporary() });
  const departs = await join(cluster, "spot");
  const { id } = await cluster.submit("rabbit", 1_000);
  await cluster.reaches("rabbit", id, "SUCCESS");
  await cluster.pass(1_000);
  expect(await costOf(cluster, "spot")).toMatchObject({ filesLost: 0 });
  await cluster.ask("rabbit", (control) => control.cordon("spot", false));
  expect(await departs()).toEqual({ reason: "it was idle for 1m" });
  await removed(cluster, "spot");
  const task = await cluster.ask("rabbit", (control) => control.find(id));
  expect(task).toMatchObject({ state: "SUCCESS", node: "spot" });
});

test("it takes only tasks that end within its wall time, and says why", async () => {
  const spot = temporary({ wallTimeMs: 100_000, idleTimeoutMs: 10 * minute });
  const cluster = await startVirtualCluster({ rabbit: login, spot });
  const departs = await join(cluster, "spot");
  const early = await cluster.submit("rabbit", 5_000);
  expect(await cluster.reaches("rabbit", early.id, "RUNNING")).toHaveProperty("nodeClosesAt");
  await cluster.pass(10_000);
  const endless = await cluster.submit("rabbit", 0);
  const long = await cluster.submit("rabbit", 0, { timeoutMs: 95_000 });
  const short = await cluster.submit("rabbit", 0, { timeoutMs: minute });
  await cluster.reaches("rabbit", short.id, "SUCCESS");
  const why = (id: string) => cluster.ask("rabbit", (control) => control.why(id));
  expect((await why(endless.id)).summary).toMatch(
    /^spot has .* left, and takes no task without a timeout/,
  );
  expect((await why(long.id)).nodes[1].reason).toMatch(/timeout is 1m 35s/);
  await cluster.ask("rabbit", (control) => control.edit(long.id, { timeoutMs: 5_000 }));
  await cluster.reaches("rabbit", long.id, "SUCCESS");
  expect(await departs()).toEqual({ reason: "its wall time is nearly over" });
  expect(cluster.starts("spot")).toBe(3);
});

test("on TERM its running tasks follow on_lost, and their logs are handed over", async () => {
  const cluster = await startVirtualCluster({ rabbit: login, spot: temporary() });
  const departs = await join(cluster, "spot");
  const held = await cluster.submit("rabbit", 10 * minute);
  const rerun = await cluster.submit("rabbit", 10 * minute, { type: "again" });
  for (const { id } of [held, rerun]) await cluster.reaches("rabbit", id, "RUNNING");
  await cluster.ask("spot", async () => cluster.machines.spot.temporary().terminate());
  expect(await departs()).toEqual({ reason: "it was asked to stop" });
  await cluster.reaches("rabbit", held.id, "LOST");
  await cluster.reaches("rabbit", rerun.id, "WAITING");
});

test("on TERM its tasks get TERM at once, and can save a checkpoint until KILL", async () => {
  const cluster = await startVirtualCluster({
    rabbit: login,
    spot: temporary({ graceMs: minute }),
  });
  const departs = await join(cluster, "spot");
  const polite = await cluster.submit("rabbit", 10 * minute);
  const environment = environmentOf(10 * minute, [0], true);
  const slow = await cluster.submit("rabbit", 0, { environment });
  for (const { id } of [polite, slow]) await cluster.reaches("rabbit", id, "RUNNING");
  const find = ({ id }) => cluster.ask("rabbit", (control) => control.find(id));
  const lost = { state: "LOST", reason: expect.stringContaining("it was asked to stop") };
  await cluster.ask("spot", async () => cluster.machines.spot.temporary().terminate());
  await cluster.pass(2_000);
  expect(await find(polite)).toMatchObject({ ...lost, signal: "SIGTERM" });
  await cluster.pass(55_000);
  await cluster.ask("spot", (control) => control.checkpoint(slow.id, "saved"));
  expect(await departs()).toEqual({ reason: "it was asked to stop" });
  expect(await find(slow)).toMatchObject({ ...lost, signal: "SIGKILL", checkpoint: "saved" });
});

test("a task that fails while the node stops is lost, and a cancelled one is not", async () => {
  const cluster = await startVirtualCluster({
    rabbit: login,
    spot: temporary({ graceMs: minute }),
  });
  await join(cluster, "spot");
  const submit = (runMs: number) =>
    cluster.submit("rabbit", 0, { environment: environmentOf(runMs, [1], true) });
  const [failing, cancelled] = [await submit(20_000), await submit(10 * minute)];
  for (const { id } of [failing, cancelled]) await cluster.reaches("rabbit", id, "RUNNING");
  await cluster.ask("spot", async () => cluster.machines.spot.temporary().terminate());
  await cluster.ask("rabbit", (control) => control.cancel(cancelled.id));
  expect((await cluster.reaches("rabbit", cancelled.id, "STOPPED")).reason).toBe(
    "it was cancelled",
  );
  expect((await cluster.reaches("rabbit", failing.id, "LOST")).reason).toContain("asked to stop");
});

test("a task that still runs at the end of the wall time is told so", async () => {
  const spot = temporary({ wallTimeMs: 10 * minute });
  const cluster = await startVirtualCluster({ rabbit: login, spot });
  await join(cluster, "spot");
  const { id } = await cluster.submit("rabbit", 10 * minute, { timeoutMs: 8 * minute });
  await cluster.reaches("rabbit", id, "RUNNING");
  for (const { clock } of Object.values(cluster.machines)) clock.set(9 * minute);
  expect(await cluster.reaches("rabbit", id, "LOST")).toMatchObject({
    signal: "SIGTERM",
    reason: expect.stringContaining("wall time"),
  });
});

test("one that is killed is removed, and its task is lost", async () => {
  const cluster = await startVirtualCluster({ rabbit: login, spot: temporary() });
  await join(cluster, "spot");
  const { id } = await cluster.submit("rabbit", 60 * minute);
  await cluster.reaches("rabbit", id, "RUNNING");
  cluster.machines.spot.cutPower();
  await cluster.reaches("rabbit", id, "HELD");
  await cluster.pass(4 * minute);
  expect(await names(cluster)).toContain("spot");
  await removed(cluster, "spot");
  await cluster.reaches("rabbit", id, "LOST");
});

test("it reports what it could not hand over", async () => {
  const cluster = await startVirtualCluster({ rabbit: login, spot: temporary() });
  const departs = await join(cluster, "spot");
  const { id } = await cluster.submit("rabbit", 2_000);
  await cluster.reaches("rabbit", id, "RUNNING");
  cluster.machines.rabbit.killDaemon();
  await cluster.ask("spot", async () => cluster.machines.spot.temporary().terminate());
  expect((await departs()).unsent).toMatch(/running tasks: 1/);
});

test("it is not idle while a task that it could run waits for its turn", async () => {
  const spot = temporary({ idleTimeoutMs: 100 });
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {}, spot });
  for (let count = 0; count < 3; count += 1) await cluster.submit("rabbit", 60 * minute);
  await cluster.pass(2_000);
  const waiting = [];
  for (let count = 0; count < 4; count += 1) waiting.push(await cluster.submit("rabbit", 0));
  const departs = await join(cluster, "spot");
  await departs();
  expect(cluster.starts("spot")).toBe(waiting.length);
});
