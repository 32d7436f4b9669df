/** Data sets on nodes that leave, are lost or sleep. Whole engines in virtual time. */
import { expect, test } from "vitest";

import { sleep } from "../../../../src/core/sleep.ts";
import { createSimPower } from "../../../sim/host/sim-power.ts";
import { putData } from "../../../support/data-sets.ts";
import { startHomeCluster } from "../../../support/home-cluster.ts";

const actor = { owner: "test" };
const data = [{ name: "cats", path: "cats" }];
const put = async (cluster, node: string, name = "cats", contents = { a: name }) =>
  (await cluster.at((control) => putData(control, name, contents), node)).version;
const view = (cluster, name = "cats") => cluster.at((control) => control.dataSet(actor, { name }));
const keptBy = (cluster, keepers: readonly string[], name = "cats") =>
  cluster.until(`${keepers.join()} keep ${name}`, async () => {
    return (await view(cluster, name)).versions[0].keepers.join() === keepers.join();
  });
const read = (cluster, name = "cats") =>
  cluster.at(async (control) => {
    const { content } = await control.dataFile(actor, { name }, "a");
    return Buffer.concat(await Array.fromAsync(content)).toString();
  });

/** Puts a version that only this node has room for. */
async function putOnlyOn(cluster, node: string) {
  const others = Object.values(cluster.machines).filter((each) => each.name !== node);
  for (const machine of others) machine.setFreeBytes(0);
  expect((await put(cluster, node)).keepers).toEqual([node]);
  return () => others.forEach((machine) => machine.setFreeBytes(2 ** 39));
}

test("an evacuation waits for room for the versions that the node keeps", async () => {
  const cluster = await startHomeCluster({ rabbit: {}, otter: {} });
  const makeRoom = await putOnlyOn(cluster, "otter");
  const preview = () => cluster.at((control) => control.previewRemoval(["otter"]));
  const progress = () => cluster.at((control) => control.evacuationProgress("otter"));
  expect((await preview()).dataLost).toEqual({ count: 1, versions: ["cats@1"] });
  await cluster.at((control) => control.evacuate(["otter"]));
  await cluster.pass(20_000);
  expect(await progress()).toMatchObject({
    isSafe: false,
    data: 1,
    problem: expect.stringMatching(/cats@1.*rabbit/),
  });
  makeRoom();
  await cluster.until("otter is safe", async () => (await progress()).isSafe);
  expect((await preview()).dataLost).toBeUndefined();
  await cluster.turnOff("otter");
  await cluster.at((control) => control.removeNode("otter"));
  expect(await read(cluster)).toBe("cats");
});

test("a version gets a second keeper again after the removal of one", async () => {
  const cluster = await startHomeCluster({ rabbit: {}, otter: {}, badger: {} });
  const gone = (await put(cluster, "rabbit")).keepers.find((node) => node !== "rabbit");
  await cluster.turnOff(gone);
  expect((await cluster.at((control) => control.removeNode(gone))).dataLost).toBeUndefined();
  await keptBy(
    cluster,
    ["badger", "otter", "rabbit"].filter((node) => node !== gone),
  );
});

test("a recovery keeps what the survivor has, even as a spare copy, and names the rest", async () => {
  const cluster = await startHomeCluster({
    rabbit: {},
    otter: {},
    badger: {},
    vole: { isLate: true },
  });
  cluster.machines["rabbit"].setFreeBytes(2 ** 38);
  await cluster.pass(10_000);
  for (const name of ["cats", "dogs"])
    expect((await put(cluster, "otter", name)).keepers).toEqual(["badger", "otter"]);
  await cluster.ended(await cluster.job("reads", { data, tags: ["rabbit"] }));
  for (const node of ["otter", "badger"]) await cluster.turnOff(node);
  const plan = await cluster.at((control) => control.recover(["otter", "badger"], false));
  expect(plan).toMatchObject({ remaining: 0, dataLost: { count: 1, versions: ["dogs@1"] } });
  await keptBy(cluster, ["rabbit"]);
  expect(await read(cluster)).toBe("cats");
  expect(await cluster.at(async (control) => control.dataSets(actor))).toMatchObject([
    { name: "cats", problems: [] },
    { name: "dogs", problems: [{ version: 1, cause: "lost" }] },
  ]);
  await cluster.start("vole");
  await keptBy(cluster, ["rabbit", "vole"]);
});

test("a data directory under a new identity uses its trees, and keeps them", async () => {
  const cluster = await startHomeCluster({ rabbit: {} });
  const machine = cluster.machines["rabbit"];
  await put(cluster, "rabbit");
  const old = machine.nodeId();
  await cluster.stop("rabbit");
  machine.loseKey();
  await cluster.start("rabbit");
  expect(await read(cluster)).toBe("cats");
  expect(await cluster.ended(await cluster.job("reads", { data }))).toMatchObject({
    state: "SUCCESS",
  });
  const plan = await cluster.at((control) => control.recover([old], false));
  expect(plan.dataLost).toBeUndefined();
  await keptBy(cluster, ["rabbit"]);
  expect((await view(cluster)).problems).toEqual([]);
});

/** The node takes 8 s to send each file. */
function slowDown(machine): void {
  const store = machine.data();
  const clock = machine.clock.of({ enter: (act) => act() });
  const { read: readFile } = store;
  store.read = async function* (...args) {
    await sleep(clock, 8_000);
    yield* readFile(...args);
  };
}

/** Each is large enough to be sent at once. */
const many = (count: number) =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => [index, Buffer.alloc(270_000, index)]),
  );

test("a temporary node keeps no version, and stays while it fetches one", async () => {
  const borrowing = { temporary: { idleTimeoutMs: 10_000 } };
  const cluster = await startHomeCluster({ rabbit: {}, spot: { isLate: true, borrowing } });
  await put(cluster, "rabbit", "cats", many(5));
  slowDown(cluster.machines["rabbit"]);
  const task = await cluster.job("reads", { data, tags: ["spot"] });
  await cluster.start("spot");
  let departure;
  void cluster.machines["spot"].temporary().departed.then((result) => (departure = result));
  expect(await cluster.ended(task)).toMatchObject({ state: "SUCCESS", node: "spot" });
  expect((await put(cluster, "spot", "dogs")).keepers).toEqual(["rabbit"]);
  expect((await view(cluster)).versions[0].keepers).toEqual(["rabbit"]);
  await cluster.until("spot departs", async () => departure);
  expect(departure.unsent).toBeUndefined();
});

async function startWithDesk() {
  const woken = new Set<string>();
  const awake = new Set<string>();
  const powerOf = (name: string) => ({
    ...createSimPower(name, (to) => void woken.add(to)),
    async inhibitSleep() {
      awake.add(name);
      return { isHeld: () => awake.has(name), release: () => void awake.delete(name) };
    },
  });
  const desk = { sleeps: true, wakeOnLan: true, power: powerOf("desk") };
  const cluster = await startHomeCluster({ server: { power: powerOf("server") }, desk });
  await cluster.pass(5_000);
  const wakeOf = async (name: string) =>
    (await cluster.at((control) => control.node(name))).wakeOnLan.state;
  return { ...cluster, woken, awake, wakeOf };
}

test("a machine that is woken for a task stays awake while it fetches the data", async () => {
  const home = await startWithDesk();
  await home.turnOff("desk");
  await put(home, "server", "cats", many(16));
  slowDown(home.machines["server"]);
  const task = await home.job("reads", { data, tags: ["desk"] });
  await home.until("desk is woken", async () => home.woken.has("desk"));
  await home.turnOn("desk");
  for (let step = 0; step < 16; step += 1) {
    await home.pass(20_000);
    expect([home.awake.has("desk"), await home.wakeOf("desk")]).toEqual([true, "ready"]);
  }
  expect(await home.ended(task)).toMatchObject({ state: "SUCCESS" });
  await home.until("desk may sleep", async () => home.awake.size === 0);
});

test("the only machine with the data of a waiting task is woken", async () => {
  const home = await startWithDesk();
  const makeRoom = await putOnlyOn(home, "desk");
  await home.pass(1_000);
  expect(home.awake).toContain("desk");
  await home.turnOff("desk");
  makeRoom();
  await home.pass(60_000);
  expect(home.woken.size).toBe(0);
  const task = await home.job("reads", { data, tags: ["server"] });
  await home.until("desk is woken", async () => home.woken.has("desk"));
  await home.turnOn("desk");
  expect(await home.ended(task)).toMatchObject({ state: "SUCCESS", node: "server" });
  await home.pass(5_000);
  expect([home.awake.has("desk"), await home.wakeOf("desk")]).toEqual([true, "ready"]);
});
