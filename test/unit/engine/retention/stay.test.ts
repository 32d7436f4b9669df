/**
 * Goal: with no `[retention]`, what a person submits stays, and unattended work expires.
 * Method: whole engines in virtual time. Clocks are set months ahead.
 */
import { describe, expect, onTestFinished, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const alone = ["rabbit"];
const plain = { type: "plain", environment: {}, tags: [], files: [] };
const call = { PICKLED_CALL: "gAU=" };

async function start(names: readonly string[] = alone) {
  const cluster = await startGroupCluster(names);
  const { at, ended } = cluster;
  return {
    ...cluster,
    async run(fields = {}, by = "test") {
      return ended((await at((control) => control.submit({ ...plain, ...fields }, by))).task);
    },
    async schedule(name: string, task = {}) {
      const definition = { ...scheduleDefaults, when: "0 0 29 2 *", task: { ...plain, ...task } };
      await at((control) => control.setSchedule(name, { definition }, "test"));
    },
    async runOf(name: string) {
      const [run] = await at((control) => control.runSchedule(name, "test"));
      return ended(run);
    },
    isKnown: async ({ id }, node?: string) =>
      (await at((control) => control.count({ search: id, members: true }), node)) > 0,
  };
}

test("tasks, members, steps, nested runs and cleanups stay on every node", async () => {
  const { script, job, workflow, apply, submit, ended, age, at, pass } = await start(trio);
  script.bad = { exits: [1] };
  await apply("inner", '[steps]\nfit = { command = "fit", each = ["a", "b"] }');
  await apply("tidy", 'command = "bad"\ncleanup = { command = "sweep" }');
  await ended(await job("model"));
  await ended(await job("sweep", range(2)));
  await ended(await workflow('[steps]\na = { command = "a" }\nb = { type = "inner" }'));
  await ended(await submit({ type: "tidy" }));
  await pass(5_000);
  const count = (node: string) => at((control) => control.count({ members: true }), node);
  expect(await count("rabbit")).toBe(11);
  await age(400);
  for (const node of trio) expect(await count(node)).toBe(11);
});

test("each step stays by its own spec, in case a node has it without its run", async () => {
  const { workflow, apply, ended, machines } = await start();
  await apply("inner", '[steps]\nfit = { command = "fit" }');
  await ended(await workflow('[steps]\na = { command = "a" }\nb = { type = "inner" }'));
  const specs = machines.rabbit
    .disk()
    .rows("task")
    .map(([, record]) => record.decided.spec);
  const periods = specs.filter(({ member }) => member).map(({ retention }) => retention?.successMs);
  expect(periods.map((ms) => ms > 1e13)).toEqual([true, true, true]);
});

test("unattended work and calls expire, unless a call is detached", async () => {
  const { run, age, isKnown } = await start();
  const expiring = [
    await run({}, "hook push"),
    await run({}, "queue inbox"),
    await run({ environment: call }),
    await run({ environment: call, ...range(2) }),
    await run({ labels: { snakemake: "0123456789abcdef0123456789abcdef" } }),
  ];
  const staying = [
    await run({ environment: { ...call, PICKLED_DETACHED: "1" } }),
    await run({ labels: { snakemake: "trial" } }),
    await run({}, "hooked"),
  ];
  await age(8);
  for (const task of expiring) expect(await isKnown(task)).toBe(false);
  for (const task of staying) expect(await isKnown(task)).toBe(true);
});

test("a task follows the one that submitted it, through members and generations", async () => {
  const { apply, run, schedule, runOf, members, age, isKnown } = await start();
  await apply("flow", '[steps]\na = { command = "a" }');
  await schedule("nightly", { type: "flow" });
  const [member] = await members(await runOf("nightly"));
  const child = await run({ submittedFrom: member.id });
  const grandchild = await run({ submittedFrom: child.id });
  const ofPerson = await run({ submittedFrom: (await run()).id });
  const ofCall = await run({ submittedFrom: (await run({ environment: call })).id });
  await age(8);
  const known = [];
  for (const task of [child, grandchild, ofPerson, ofCall]) known.push(await isKnown(task));
  expect(known).toEqual([false, false, true, true]);
});

test("a task from inside a server stays", async () => {
  const { at, run, pass, age, isKnown } = await start();
  const definition = { ...scheduleDefaults, when: "@always", task: plain };
  await at((control) => control.setSchedule("notebook", { definition }, "test"));
  await pass(5_000);
  const [server] = await at((control) => control.list({}, { offset: 0, limit: 1 }));
  expect(server.schedule).toBe("notebook");
  const child = await run({ submittedFrom: server.id });
  await at((control) => control.removeSchedule("notebook"));
  await age(8);
  expect(await isKnown(child)).toBe(true);
});

test("a person's retry stays, and that of a schedule's run does not", async () => {
  const { script, run, schedule, runOf, retry, retryWith, ended, members, at, age, isKnown } =
    await start();
  script.bad = { exits: [1] };
  const environment = { ...call, LABEL: "bad" };
  await schedule("nightly");
  const tick = await runOf("nightly");
  const single = await ended(await retry(await run({ environment })));
  const group = await ended(await retry(await run({ environment, ...range(2) })));
  const byRun = await ended(await retryWith(await run({ environment }), { task: tick.id }));
  const ofTick = await ended(await retry(tick));
  // The newest success outlasts the schedule.
  await runOf("nightly");
  await at((control) => control.removeSchedule("nightly"));
  await age(400);
  const known = [];
  for (const task of [single, group, byRun, ofTick]) known.push(await isKnown(task));
  expect(known).toEqual([true, true, false, false]);
  expect(await members(group)).toHaveLength(4);
});

test("a written period applies to its outcome, and an archive takes a task after a week", async () => {
  const { script, apply, run, age, isKnown } = await start();
  script.bad = { exits: [1] };
  await apply("brief", 'command = "true"\n[retention]\nsuccess = "2d"');
  await apply("archived", 'command = "true"\n[retention]\nkeep = "archive"');
  const tasks = [
    await run({ type: "brief" }),
    await run({ type: "brief", environment: { LABEL: "bad" } }),
    await run({ type: "archived" }),
  ];
  await age(8);
  const known = [];
  for (const task of tasks) known.push(await isKnown(task));
  expect(known).toEqual([false, true, false]);
});

test("a removed task takes its cleanup along", async () => {
  const { script, apply, run, at, find, ended, age, isKnown } = await start();
  script.bad = { exits: [1] };
  await apply("tidy", 'command = "bad"\ncleanup = { command = "sweep" }');
  const task = await run({ type: "tidy" });
  const cleanup = await ended((await find(task)).cleanups[0]);
  expect(cleanup.kept.rule).toBe("removal");
  await at((control) => control.remove(task.id));
  expect((await find(cleanup)).kept.rule).toBe("period");
  await age(8);
  expect(await isKnown(cleanup)).toBe(false);
});

test.each([{}, range(2)])(
  "a node that missed the removal of a keyed task takes the key's next one: %j",
  async (fields) => {
    const { script, run, at, age, machines, until, find, ...cluster } = await start(trio);
    const keyed = { key: "model", environment: { LABEL: "fit" }, tags: ["rabbit"], ...fields };
    const first = await run(keyed);
    await cluster.ended(first, "badger");
    machines.badger.killDaemon();
    await age(30);
    await at((control) => control.remove(first.id));
    await age(31);
    script.fit = { exits: [1], runMs: 20_000 };
    const second = await cluster.submit(keyed);
    await cluster.start("badger");
    const { createdAt } = second;
    await until("badger has it", async () => (await find(first, "badger")).createdAt === createdAt);
    for (const node of trio) expect((await cluster.ended(first, node)).state).toBe("ERROR");
  },
);

describe("a schedule", () => {
  const days = (count: number) => count * 86_400_000;

  test("keeps all its runs with a period of forever, unless it has a chosen limit", async () => {
    const { apply, schedule, runOf, age, list, find, at } = await start();
    await apply("report", 'command = "true"\n[retention]\nsuccess = "forever"');
    await schedule("nightly", { type: "report" });
    const first = await runOf("nightly");
    for (let run = 0; run < scheduleDefaults.keepRuns + 1; run += 1) await runOf("nightly");
    await age(400);
    expect(await list({ schedule: "nightly" })).toHaveLength(102);
    expect((await find(first)).kept).toEqual({ rule: "removal", until: null });
    const task = { ...plain, type: "report" };
    const definition = { ...scheduleDefaults, when: "0 0 29 2 *", keepRuns: 2, task };
    await at((control) => control.setSchedule("nightly", { definition }, "test"));
    await age(401);
    expect(await list({ schedule: "nightly" })).toHaveLength(2);
  });

  test("refuses a backfill whose first runs it would delete", async () => {
    const { apply, at, machines } = await start();
    await apply("report", 'command = "true"\n[retention]\nsuccess = "forever"');
    const to = machines.rabbit.clock.now();
    async function backfill(type: string, count: number) {
      const definition = { ...scheduleDefaults, when: "@daily", task: { ...plain, type } };
      await at((control) => control.setSchedule("daily", { definition }, "test"));
      const ticks = { from: to - days(count), to, again: false };
      return (await at((control) => control.backfillSchedule("daily", ticks, true))).queued;
    }
    await expect(backfill("plain", 150)).rejects.toMatchObject({ details: { keepRuns: 100 } });
    expect(await backfill("plain", 90)).not.toEqual([]);
    expect((await backfill("report", 150)).length).toBeGreaterThan(100);
  });

  test("shows which of its runs have a date", async () => {
    const { schedule, runOf, find, at } = await start();
    await schedule("nightly");
    const first = await runOf("nightly");
    expect(first.kept).toEqual({ rule: "last-runs", until: null });
    for (let run = 0; run < limits.lastRunsKept; run += 1) await runOf("nightly");
    const until = new Date(Date.parse(first.finishedAt) + days(7)).toISOString();
    expect((await find(first)).kept).toEqual({ rule: "run-limit", until });
    await at((control) => control.removeSchedule("nightly"));
    expect((await find(first)).kept).toEqual({ rule: "period", until });
  });
});

test("a view has the date of the group, and the week of a key", async () => {
  const { apply, run, members, submit } = await start();
  await apply("brief", 'command = "true"\n[retention]\nsuccess = "1h"');
  const hoursKept = ({ kept, finishedAt }) =>
    (Date.parse(kept.until) - Date.parse(finishedAt)) / 3_600_000;
  expect(hoursKept(await run({ type: "brief" }))).toBe(1);
  const group = await run({ type: "brief", key: "once", ...range(1) });
  expect(hoursKept(group)).toBe(7 * 24);
  expect((await members(group))[0].kept).toEqual(group.kept);
  expect((await run()).kept).toEqual({ rule: "removal", until: null });
  expect((await submit({ tags: ["nowhere"] })).kept).toBeUndefined();
});

describe("above the limit on tasks that stay", () => {
  function limitTo(stayingTasksMax: number): void {
    const before = limits.stayingTasksMax;
    Object.assign(limits, { stayingTasksMax });
    onTestFinished(() => void Object.assign(limits, { stayingTasksMax: before }));
  }

  test("every node deletes the oldest tasks without files, after a week", async () => {
    limitTo(3);
    const { script, run, age, isKnown, at } = await start(trio);
    script.fit = { files: { model: "weights" } };
    const tasks = [
      await run({ environment: { LABEL: "fit" } }),
      await run(range(3)),
      await run(),
      await run(),
      await run(),
    ];
    await age(6);
    expect(await at((control) => control.status())).toMatchObject({ longHistory: 8 });
    await age(8);
    for (const node of trio) {
      const known = [];
      for (const task of tasks) known.push(await isKnown(task, node));
      expect(known).toEqual([true, false, false, true, true]);
      expect(await at((control) => control.count({ members: true }), node)).toBe(3);
    }
    expect((await at((control) => control.status())).longHistory).toBeUndefined();
  });

  test("a group with one file stays whole, and so does whatever is in doubt", async () => {
    limitTo(0);
    const { script, apply, run, job, at, age, ended } = await start();
    script["sweep/2"] = { files: { score: "1" } };
    script.flaky = { exits: [1, 0] };
    script.answer = { result: "A=1" };
    await apply("chosen", 'command = "true"\n[retention]\nsuccess = "forever"');
    await ended(await job("sweep", range(3)));
    await ended(await job("flaky", { retries: 1 }));
    await ended(await job("answer"));
    await run({ type: "chosen" });
    await age(8);
    expect(await at((control) => control.status())).toMatchObject({ longHistory: 7 });
  });
});
