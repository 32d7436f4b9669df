/**
 * Goal: with no `[retention]`, what a person submits stays, and unattended work expires.
 * Method: whole engines in virtual time. Clocks are set months ahead.
 */
import { expect, test } from "vitest";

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
