import { expect, test } from "vitest";

import { renderPools } from "../../../../src/cli/pools/render.ts";
import { allWaiting, grantsNothing, isDefinedByType } from "../../../../src/present/pool.ts";
import { mostAtOnce, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

type Cluster = Awaited<ReturnType<typeof startGroupCluster>>;

async function withType(table: string, names = trio, keys = ""): Promise<Cluster> {
  const cluster = await startGroupCluster(names);
  await cluster.apply("db", `command = "true"\n${keys}\n[concurrency]\n${table}`);
  return cluster;
}

async function jobs(cluster: Cluster, name: string, count: number, fields: object = {}) {
  const tasks = [];
  for (let index = 0; index < count; index += 1) {
    tasks.push(await cluster.job(name, { type: "db", ...fields }));
    // Tasks of the same millisecond are ordered by id.
    await cluster.pass(2);
  }
  return tasks;
}

async function allEnd(cluster: Cluster, tasks: readonly { id: string }[]): Promise<void> {
  for (const task of tasks) expect((await cluster.ended(task)).state).toBe("SUCCESS");
}

const poolOf = (cluster: Cluster, name = "db", node?: string) =>
  cluster.at(async (control) => control.pool(name), node);

const emptied = (cluster: Cluster, node?: string) =>
  cluster.until(
    "the permits return",
    async () => (await poolOf(cluster, "db", node)).holders.length === 0,
  );

function setLink(cluster: Cluster, node: string, change: "cut" | "mend"): string {
  const others = trio.filter((name) => name !== node);
  for (const other of others) {
    cluster.weather[change](node, other);
    cluster.weather[change](other, node);
  }
  return others[0];
}

test("a limit holds across nodes, in priority and age order, and why names the holders", async () => {
  const cluster = await withType("limit = 2");
  cluster.script["first"] = { runMs: 3_000 };
  const first = await jobs(cluster, "first", 2);
  await cluster.until("both start", async () => cluster.runs.length === 2);
  const rest = [
    ...(await jobs(cluster, "low", 6)),
    ...(await jobs(cluster, "high", 2, { priority: 1 })),
  ];
  const why = await cluster.at((control) => control.why(rest[0].id));
  expect(why.summary).toContain("2 of 2");
  expect(why.holders?.map(({ id }) => id)).toEqual(first.map(({ id }) => id));
  expect(await poolOf(cluster)).toMatchObject({ limit: 2, waiting: 8, types: ["db"], held: null });
  await allEnd(cluster, rest);
  expect(mostAtOnce(cluster.runs)).toBe(2);
  expect(cluster.labels().slice(2, 5)).toEqual(["high", "high", "low"]);
  await emptied(cluster);
});

test("per gives each value a limit of its own, and an unset variable has its default", async () => {
  const declared = 'environment.default = [{ name = "C", value = "a" }]';
  const cluster = await withType('limit = 1\nper = "C"', trio, declared);
  Object.assign(cluster.script, { a: { runMs: 1_000 }, b: { runMs: 1_000 } });
  await allEnd(cluster, [
    ...(await jobs(cluster, "a", 2)),
    ...(await jobs(cluster, "a", 2, { environment: { LABEL: "a", C: "a" } })),
    ...(await jobs(cluster, "b", 3, { environment: { LABEL: "b", C: "b" } })),
  ]);
  expect(["a", "b"].map((name) => mostAtOnce(cluster.runsOf(name)))).toEqual([1, 1]);
  expect(mostAtOnce(cluster.runs)).toBe(2);
});

test("a rate holds in every period, also after the workers were busy", async () => {
  const cluster = await withType('rate = "2/5s"', ["rabbit"]);
  cluster.script["busy"] = { runMs: 12_000 };
  await cluster.job("busy");
  await cluster.job("busy");
  await allEnd(cluster, await jobs(cluster, "call", 6));
  const starts = cluster.runsOf("call").map(({ startedAt }) => startedAt);
  const gaps = starts.slice(2).map((at, index) => at - starts[index]);
  expect(Math.min(...gaps)).toBeGreaterThanOrEqual(5_000);
  expect(Math.max(...gaps)).toBeLessThan(5_500);
});

test("a rate holds when all clocks have just been set forward", async () => {
  const cluster = await withType('rate = "2/5s"');
  await allEnd(cluster, await jobs(cluster, "first", 1));
  await cluster.pass(10_000);
  for (const name of trio) cluster.machines[name].clock.set(3_600_000);
  await allEnd(cluster, await jobs(cluster, "call", 4));
  const starts = cluster.runsOf("call").map(({ startedAt }) => startedAt);
  expect(starts[2] - starts[0]).toBeGreaterThanOrEqual(5_000);
});

test.each([20_000, 3_600_000])("a voter that is %i ms ahead keeps to the rate", async (aheadMs) => {
  const cluster = await startGroupCluster(["rabbit", "otter"]);
  await cluster.apply("db", 'command = "true"\n[concurrency]\nrate = "1/1500ms"');
  cluster.machines["rabbit"].clock.set(aheadMs);
  await cluster.pass(20_000);
  await jobs(cluster, "call", 8);
  await cluster.until("the first starts", async () => cluster.runs.length > 0);
  await cluster.pass(7_000);
  expect(cluster.runs).toHaveLength(5);
});

test("pool set applies to waiting tasks and to unused permits, until it is reset", async () => {
  const cluster = await withType("limit = 20", ["rabbit"]);
  cluster.script["early"] = { runMs: 2_000 };
  const tasks = [...(await jobs(cluster, "early", 2)), ...(await jobs(cluster, "late", 6))];
  await cluster.until("all have permits", async () => (await poolOf(cluster)).holders.length === 8);
  const { pool } = await cluster.at((control) => control.setPoolLimit("db", 1));
  expect(pool).toMatchObject({ limit: 1, declaredLimit: 20, overridden: true });
  await allEnd(cluster, tasks);
  expect(mostAtOnce(cluster.runsOf("late"))).toBe(1);
  expect((await cluster.at((control) => control.definitions())).pools).toEqual([
    { name: "db", limit: 1 },
  ]);
  const reset = await cluster.at((control) => control.resetPoolLimit("db"));
  expect(reset).toMatchObject({ limit: 20, overridden: false });
});

test("a pool counts the tasks of a paused type, and says if it grants nothing", async () => {
  const cluster = await withType("limit = 1", ["rabbit"]);
  await cluster.at((control) => control.setTypePaused("db", true, "test"));
  await jobs(cluster, "paused", 5);
  const paused = await poolOf(cluster);
  expect(paused).toMatchObject({ waiting: 0, pausedTypes: [{ type: "db", waiting: 5 }] });
  expect([allWaiting(paused), grantsNothing(paused)]).toEqual([5, false]);

  await cluster.apply("free", 'command = "true"');
  await cluster.at((control) => control.setPoolLimit("adhoc", 1));
  cluster.script["long"] = { runMs: 60_000 };
  await jobs(cluster, "long", 3, { type: "free", pool: "adhoc" });
  await cluster.until("one starts", async () => cluster.runs.length === 1);
  expect(isDefinedByType(await poolOf(cluster, "adhoc"))).toBe(false);
  const closed = await cluster.at((control) => control.resetPoolLimit("adhoc"));
  expect([allWaiting(closed), grantsNothing(closed)]).toEqual([2, true]);
  const list = renderPools([paused, closed], { colour: false, now: 0 });
  expect(list).toMatch(/db .* 5 +\[paused: .*\nadhoc .* 2 +\[closed: .*pool set adhoc/);
});

test("of two types in one pool, the smaller limit holds while its task runs", async () => {
  const cluster = await withType("limit = 3");
  await cluster.apply("alone", 'command = "true"\n[concurrency]\npool = "db"\nlimit = 1');
  Object.assign(cluster.script, { wide: { runMs: 1_000 }, alone: { runMs: 1_000 } });
  await allEnd(cluster, [
    ...(await jobs(cluster, "wide", 3)),
    ...(await jobs(cluster, "alone", 1, { type: "alone" })),
    ...(await jobs(cluster, "wide", 3)),
  ]);
  expect(cluster.labels()[3]).toBe("alone");
  expect(mostAtOnce(cluster.runs.slice(2, 5))).toBe(1);
  expect(mostAtOnce(cluster.runs)).toBe(3);
});

test("the option pool joins an existing pool, and cannot leave a type's own", async () => {
  const cluster = await withType("limit = 1", ["rabbit"]);
  const refused = (fields: object, code: string) =>
    expect(cluster.job("x", fields)).rejects.toMatchObject({ code });
  await refused({ pool: "nowhere" }, "POOL_UNKNOWN");
  await refused({ type: "db", pool: "other" }, "FIELD_INVALID");
  const submission = { type: "plain", environment: {}, tags: [], files: [], pool: "db" };
  await expect(
    cluster.at((control) => control.restrictedTo(["plain"]).submit(submission, "token")),
  ).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
  cluster.script["own"] = { runMs: 60_000 };
  const [, second] = await jobs(cluster, "own", 2);
  const guest = await cluster.job("guest", { pool: "db" });
  await cluster.pass(2_000);
  expect(await cluster.find(guest)).toMatchObject({ state: "WAITING", pool: "db" });
  const hidden = await cluster.at((control) => control.restrictedTo(["plain"]).why(guest.id));
  expect(hidden.holders).toBeUndefined();
  const leave = ({ id }) => cluster.at((control) => control.edit(id, { pool: null }));
  await expect(leave(second)).rejects.toMatchObject({ code: "FIELD_INVALID" });
  expect(await leave(guest)).toMatchObject({ pool: null, requires: [] });
  await allEnd(cluster, [guest]);
  expect((await poolOf(cluster)).waiting).toBe(1);
});

test("arrays, steps, attempts, retries and schedules all take permits", async () => {
  const cluster = await withType("limit = 1", trio, 'retry = { attempts = 2, delay = "0s" }');
  cluster.script["item/2"] = { exits: [1, 0] };
  const array = await cluster.job("item", { type: "db", ...range(4) });
  const table = 'concurrency = { pool = "db", limit = 1 }';
  const flow = await cluster.workflow(
    `[steps.a]\ncommand = "a"\narray = "1-3"\n${table}\n[steps.b]\ntype = "plain"\n${table}\n[steps.c]\ntype = "db"`,
  );
  await allEnd(cluster, [array, flow]);
  const [once] = await jobs(cluster, "once", 1);
  await allEnd(cluster, [once]);
  expect(await cluster.retry(once)).toMatchObject({ pool: "db" });
  const task = { type: "plain", environment: {}, tags: [], files: [], pool: "db" };
  const definition = { when: "@every 1h", timezone: "UTC", task, overlap: "skip", catchUp: "none" };
  const settings = { definition: { ...definition, catchUpWindowMs: 0, jitterMs: 0, keepRuns: 5 } };
  await cluster.at((control) => control.setSchedule("tick", settings, "test", {}));
  await allEnd(cluster, await cluster.at((control) => control.runSchedule("tick", "test")));
  expect(cluster.runs).toHaveLength(13);
  expect(mostAtOnce(cluster.runs)).toBe(1);
});

test("a permit goes to no task that cannot run, and is taken from one whose node stays busy", async () => {
  const cluster = await withType("limit = 1");
  cluster.script["busy"] = { runMs: 40_000 };
  await cluster.job("busy", { tags: ["otter"] });
  await cluster.job("busy", { tags: ["otter"] });
  const [lost] = await jobs(cluster, "lost", 1, { tags: ["nowhere"] });
  const pinned = await jobs(cluster, "pinned", 1, { tags: ["otter"] });
  await allEnd(cluster, await jobs(cluster, "free", 3));
  expect(cluster.runsOf("pinned")).toEqual([]);
  expect((await cluster.find(lost)).reason).toContain("nowhere");
  await allEnd(cluster, pinned);
});

test.each([
  ["hold", "HELD"],
  ["skip", "SKIPPED"],
])(
  "an attempt with on_lost %s keeps its permit while its node is cut off",
  async (onLost, state) => {
    const cluster = await withType("limit = 1");
    cluster.script["long"] = { runMs: 70_000 };
    const [long] = await jobs(cluster, "long", 1, { onLost });
    const { node } = await cluster.started("long");
    const next = await jobs(cluster, "next", 1);
    await cluster.pass(1_000);
    const other = setLink(cluster, node, "cut");
    await cluster.pass(60_000);
    expect((await poolOf(cluster, "db", other)).holders).toMatchObject([{ id: long.id, state }]);
    setLink(cluster, node, "mend");
    await allEnd(cluster, next);
    expect(mostAtOnce(cluster.runs)).toBe(1);
  },
);

test("a skipped attempt that died with its machine returns its permit when the node is back", async () => {
  const cluster = await withType("limit = 1");
  cluster.script["long"] = { runMs: 600_000 };
  const [long] = await jobs(cluster, "long", 1, { onLost: "skip" });
  const { node } = await cluster.started("long");
  await cluster.pass(1_000);
  cluster.machines[node].cutPower();
  expect((await cluster.ended(long)).state).toBe("SKIPPED");
  cluster.machines[node].restorePower();
  await cluster.start(node);
  await emptied(cluster);
});

test("giving up a held task returns its permit", async () => {
  const cluster = await withType("limit = 1");
  cluster.script["long"] = { runMs: 600_000 };
  const [long] = await jobs(cluster, "long", 1);
  const { node } = await cluster.started("long");
  const next = await jobs(cluster, "next", 1);
  await cluster.pass(1_000);
  cluster.machines[node].cutPower();
  await cluster.until("it is held", async () => (await cluster.find(long)).state === "HELD");
  await cluster.at((control) => control.cancel(long.id, true));
  await allEnd(cluster, next);
});

test("a paused type starts nowhere, also after a restart, and names the nodes that were not told", async () => {
  const cluster = await startGroupCluster();
  const set = (type: string, paused: boolean) =>
    cluster.at((control) => control.setTypePaused(type, paused, "test"));
  await expect(set("plian", true)).rejects.toMatchObject({ code: "TYPE_NOT_FOUND" });
  expect(await set("plain", true)).toMatchObject({ changed: true, unconfirmed: [] });
  const tasks = [await cluster.job("a", {}, "otter"), await cluster.job("b", range(2))];
  await cluster.restartAll();
  expect(cluster.runs).toEqual([]);
  for (const task of tasks)
    expect((await cluster.find(task)).reason).toContain("resume type plain");
  cluster.machines["badger"].cutPower();
  expect(await set("plain", true)).toMatchObject({ changed: false, unconfirmed: ["badger"] });
  await set("plain", false);
  await allEnd(cluster, tasks);
});
