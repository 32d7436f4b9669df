/**
 * Goal: a schedule keeps its failures and its last runs, and a run says if it is outdated.
 * Method: one whole engine in virtual time. Its clock is set days ahead.
 */
import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const flow = '[steps.a]\ncommand = "a"\neach = ["x", "y"]';

async function start() {
  const cluster = await startGroupCluster(["rabbit"]);
  const { at, pass } = cluster;
  return {
    ...cluster,
    count: (filter = {}) => at((control) => control.count(filter)),
    schedule(more = {}, fields = {}) {
      const task = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], ...more };
      const definition = {
        ...scheduleDefaults,
        when: "0 0 29 2 *",
        overlap: "allow",
        task,
        ...fields,
      };
      return at((control) => control.setSchedule("job", { definition }, "test"));
    },
    async run(times: number) {
      for (let done = 0; done < times; done += 1)
        await at((control) => control.runSchedule("job", "test"));
      await pass(20_000);
    },
  };
}

test("successes push out failures only under a chosen limit", async () => {
  const { schedule, script, run, count, pass } = await start();
  await schedule();
  script.job = { exits: [1, 1, 1, 1, 1] };
  await run(5);
  script.job = {};
  await run(105);
  expect(await count({ states: ["ERROR"] })).toBe(5);
  expect(await count()).toBe(105);
  await schedule({}, { keepRunsChosen: true });
  await pass(5_000);
  expect(await count()).toBe(101);
});

test("ten runs keep their members and files through a restart, until the schedule goes", async () => {
  const { apply, schedule, run, count, age, at, machines, start: restart } = await start();
  await apply("flow", flow);
  await schedule({ type: "flow" });
  await run(12);
  const files = () => machines.rabbit.files().ids();
  expect(await files()).toHaveLength(24);
  machines.rabbit.killDaemon();
  await restart("rabbit");
  await age(30);
  expect(await count()).toBe(10);
  expect(await count({ members: true })).toBe(30);
  expect(await files()).toHaveLength(20);
  await at((control) => control.removeSchedule("job"));
  await age(31);
  expect(await count({ members: true })).toBe(3);
  const [last] = await at((control) => control.list({}, { limit: 9, offset: 0 }));
  expect(last).toMatchObject({ state: "SUCCESS", kept: { rule: "removal" } });
});

test("a schedule shows the same runs once their records are only on disk", async () => {
  const { schedule, script, run, at, machines, start: restart } = await start();
  await schedule();
  script.job = { exits: [1], runMs: 2_000 };
  await run(2);
  const { recentRuns, lastFailure } = await at((control) => control.schedule("job"));
  expect(recentRuns).toHaveLength(2);
  expect(lastFailure).toMatchObject({
    state: "ERROR",
    node: "rabbit",
    duration: expect.closeTo(2, 0),
  });
  machines.rabbit.killDaemon();
  await restart("rabbit");
  expect(await at((control) => control.schedules())).toMatchObject([{ recentRuns, lastFailure }]);
});

test("an @always schedule keeps its last ten runs", async () => {
  const { schedule, pass, at, age, count } = await start();
  await schedule({}, { when: "@always" });
  while ((await count()) < 12) await pass(60_000);
  await at((control) =>
    control.editSchedule("job", async (definition) => ({ definition, paused: true }), "test"),
  );
  await pass(5_000);
  await age(30);
  expect(await count()).toBe(10);
});

test("a chosen retention applies, even if it equals the default", async () => {
  const { apply, schedule, run, count, age } = await start();
  await apply("brief", 'command = "a"\n[retention]\nsuccess = "7d"');
  await schedule({ type: "brief" });
  await run(3);
  await age(8);
  expect(await count()).toBe(1);
});

test.each(["plain", "flow"])("a retry of a %s run says that its schedule changed", async (type) => {
  const { apply, schedule, script, pass, list, at, ended, run } = await start();
  await apply("flow", '[steps.a]\ncommand = "a"');
  script.job = { exits: [1, 1, 1] };
  await schedule({ type }, { when: "@every 10s" });
  await pass(15_000);
  await schedule({ type });
  const [first] = await list({});
  expect(first.scheduleChanged).toBeUndefined();
  await schedule({ type, environment: { LABEL: "fixed" } });
  const retried = await at((control) => control.retry(first.id, "test"));
  expect(retried.scheduleChanged).toBe(true);
  expect(await ended(retried)).toMatchObject({ state: "ERROR", scheduleChanged: true });
  await run(1);
  expect((await list({})).at(-1).scheduleChanged).toBeUndefined();
  await schedule({ type });
  expect((await list({})).at(-1).scheduleChanged).toBe(true);
});
