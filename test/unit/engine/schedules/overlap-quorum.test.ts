/**
 * Goal: a run whose voters are away never starts beside a later run of its schedule.
 * Method: whole engines in virtual time. Of two nodes, rabbit votes on the schedule. A run that is
 * started through otter while overlap is allowed has otter as its only voter.
 */
import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { mostAtOnce, startGroupCluster } from "../../../support/group-cluster.ts";

const [second, minute] = [1_000, 60_000];
const pair = ["rabbit", "otter"];

function schedule({ at }, fields, more = {}) {
  const task = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], ...more };
  const definition = { ...scheduleDefaults, when: "@every 10s", task, ...fields };
  return at((control) => control.setSchedule("job", { definition }, "test"));
}

/** The run is due a minute after `lose` has made otter unreachable. */
async function start(lose, overlap = "skip") {
  const cluster = await startGroupCluster(pair);
  const { at, machines, script, pass } = cluster;
  script.job = { runMs: 20 * minute };
  await schedule(cluster, { when: "@yearly", overlap: "allow" }, { tags: ["nowhere"] });
  const [run] = await at((control) => control.runSchedule("job", "test"), "otter");
  const notBefore = machines.otter.clock.now() + minute;
  await at((control) => control.edit(run.id, { notBefore, tags: [] }), "otter");
  await pass(second);
  lose(cluster);
  await pass(20 * second);
  await schedule(cluster, { overlap });
  await pass(3 * minute);
  return { ...cluster, run };
}

const killOtter = ({ machines }) => machines.otter.killDaemon();

test.each(["skip", "queue", "replace"])("%s waits for the voter, and says so", async (overlap) => {
  const cluster = await start(killOtter, overlap);
  const { run, runs, at } = cluster;
  expect(runs).toEqual([]);
  const shown = await at((control) => control.schedule("job"));
  expect(shown).toMatchObject({ cause: "overlap", reason: expect.stringContaining("otter") });
  expect(shown.advice.join()).toContain(`blanket cancel --force ${run.id.slice(0, 8)}`);
  await expect(at((control) => control.runSchedule("job", "test"))).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
    details: { run: run.id },
  });
  await cluster.start("otter");
  await cluster.started("job");
});

test("no run starts while the other side of a partition has started one", async () => {
  const { weather, pass, runs, run } = await start((cluster) => {
    cluster.weather.cut("rabbit", "otter");
    cluster.weather.cut("otter", "rabbit");
  });
  expect(runs).toMatchObject([{ id: run.id, node: "otter" }]);
  weather.clear();
  await pass(minute);
  expect(mostAtOnce(runs)).toBe(1);
});

test.each([
  ["a person gives the run up", (control, { id }) => control.cancel(id, true)],
  ["its voter is removed", (control) => control.removeNode("otter")],
])("the schedule goes on if %s, and recover brings no old run back", async (_case, act) => {
  const { run, runs, at, pass, started, machines } = await start(killOtter);
  await at((control) => act(control, run));
  await started("job");
  await at((control) => control.recover([machines.otter.nodeId()]));
  await pass(minute);
  expect(runs.map(({ id }) => id)).not.toContain(run.id);
});

test("a schedule moves only to voters that have its waiting run", async () => {
  let isLossy = true;
  const hasRun = (message) => JSON.stringify(message).includes('"schedule":{"name":"job"');
  const voice = (message) => (isLossy && hasRun(message) ? undefined : message);
  const cluster = await startGroupCluster(pair, { voice });
  const { at, pass, machines, until } = cluster;
  const voters = async () => (await at((control) => control.schedule("job"))).voters;
  await schedule(cluster, {}, { tags: ["nowhere"] });
  await pass(25 * second);
  await at((control) => control.evacuate([machines.rabbit.nodeId()]));
  await pass(20 * second);
  expect(await voters()).toEqual(["rabbit"]);
  isLossy = false;
  await until("the schedule moves", async () => (await voters()).includes("otter"));
});
