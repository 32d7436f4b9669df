/** Revoking a token names the work that outlives it, and can stop that work. */
import { expect, it } from "vitest";

import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { after, range, startGroupCluster } from "../../../support/group-cluster.ts";

it("names and stops what the token made or changed, and nothing else", async () => {
  const cluster = await startGroupCluster();
  const { at } = cluster;
  const token = await at((control) =>
    control.createAccessToken({ scope: "submit", name: "ci" }, "local"),
  );
  cluster.script["long"] = { runMs: 600_000 };
  const plain = { type: "plain", environment: { LABEL: "long" }, tags: [], files: [] };
  const submit = async (fields = {}) =>
    (await at((control) => control.submit({ ...plain, ...fields }, "ci"))).task;
  function schedule(name: string, by: string, when = "@every 1h") {
    const { definition } = parseSchedule({ when, task: { type: "plain" } });
    const settings = { definition: { ...definition, task: plain } };
    return at((control) => control.setSchedule(name, settings, by));
  }

  await cluster.ended(await submit({ environment: {} }));
  const array = await submit(range(3));
  const dependent = await submit(after("success", array));
  const edited = await cluster.job("edited", { tags: ["far"] });
  await at((control) => control.edit(edited.id, { priority: 1 }, undefined, "ci"));
  const retried = await cluster.job("long", range(2));
  await cluster.pass(5_000);
  await at((control) => control.cancel(retried.id));
  await cluster.ended(retried);
  await at((control) => control.retry(retried.id, "ci"));
  const other = await cluster.job("other", { tags: ["far"] });
  await schedule("made", "ci");
  await schedule("made", "local", "@every 2h");
  await schedule("changed", "local");
  await schedule("changed", "ci", "@every 2h");
  await schedule("other", "local");
  await cluster.pass(5_000);

  const work = {
    schedules: ["changed", "made"],
    tasks: [array.id, dependent.id, edited.id, retried.id],
  };
  expect(await at((control) => control.removeAccessToken("ci"), "otter")).toMatchObject(work);
  expect((await cluster.find(array)).state).toBe("RUNNING");

  const stopped = await at((control) => control.removeAccessToken(token.id, "local"), "badger");
  expect(stopped).toMatchObject({ ...work, taskCount: 4, unstopped: [] });
  await cluster.pass(20_000);
  const unfinished = await cluster.list({
    members: true,
    states: ["WAITING", "BLOCKED", "RUNNING"],
  });
  expect(unfinished.map(({ id }) => id)).toEqual([other.id]);
  const schedules = await at((control) => control.schedules());
  expect(schedules.filter(({ paused }) => paused).map(({ name }) => name)).toEqual(work.schedules);
});

it.each([false, true])("stops a backfill by the token (paused: %s)", async (paused) => {
  const cluster = await startGroupCluster();
  const { at } = cluster;
  await at((control) => control.createAccessToken({ scope: "submit", name: "ci" }, "local"));
  cluster.script["tick"] = { runMs: 30_000 };
  const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [] };
  const { definition } = parseSchedule({ when: "@daily", task: { type: "plain" } });
  const settings = { definition: { ...definition, task }, paused };
  await at((control) => control.setSchedule("report", settings, "local"));
  const to = cluster.machines["rabbit"].clock.now();
  const days = { from: to - 5 * 86_400_000, to, again: false };
  await at((control) => control.backfillSchedule("report", days, false, "ci"));
  await cluster.started("tick");
  await cluster.pass(1_000);

  const stopped = await at((control) => control.removeAccessToken("ci", "local"));
  expect(stopped).toMatchObject({ schedules: ["report"], taskCount: 1, unstopped: [] });
  await cluster.pass(90_000);
  expect(cluster.labels()).toEqual(["tick"]);
});
