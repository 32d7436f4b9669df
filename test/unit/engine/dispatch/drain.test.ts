import { expect, it } from "vitest";

import { watchPreemptions } from "../../../../src/cli/actions/drain-preemptions.ts";
import { taskEvents } from "../../../../src/core/events/task-events.ts";
/** Goal: a drain moves preemptible tasks, and says so. Method: clusters in virtual time. */
import { withPreemption } from "../../../../src/core/task/preemption.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

/** The task runs on otter, and rabbit is asked. */
async function start(fields = {}, behaviour = {}) {
  const cluster = await startGroupCluster(["rabbit", "otter"]);
  const { at, job, pass, script, list } = cluster;
  script.train = { runMs: 3_000_000, ...behaviour };
  await at((control) => control.cordon("rabbit", true));
  const task = await job("train", { preemptible: true, ...fields });
  await pass(2_000);
  await at((control) => control.cordon("rabbit", false));
  const client = {
    nodes: () => at((control) => control.nodes()),
    tasks: ({ ids, states }) => list({ ids, states }),
  };
  const news = await watchPreemptions(client, ["otter"]);
  return { ...cluster, task, news, drain: () => at((control) => control.drain("otter")) };
}

const byDrain = expect.stringContaining("the drain of otter");

it.each([
  ["drain", (control) => control.drain("otter")],
  ["evacuation", async (control) => (await control.evacuate(["otter"]))[0]],
])("moves a task without retries in a %s", async (_, act) => {
  const { at, pass, find, task, news } = await start();
  const node = await at(act);
  expect(await news(node)).toEqual([expect.stringContaining("preempting 1 task")]);
  await pass(5_000);
  expect(await find(task)).toMatchObject({
    state: "RUNNING",
    attempts: [{ cause: "preempted", reason: byDrain }, { node: "rabbit" }],
  });
  expect(await news(node)).toEqual([expect.stringContaining("moved to rabbit")]);
  expect(await news(node)).toEqual([]);
});

it.each([
  ["at a cordon", true, (control) => control.cordon("otter", true)],
  ["that has not agreed", false, (control) => control.drain("otter")],
])("stops no task %s", async (_, preemptible, act) => {
  const { at, pass, find, task } = await start({ preemptible });
  await at(act);
  await pass(5_000);
  expect(await find(task)).toMatchObject({ state: "RUNNING", attempt: 1 });
});

it("lets a task that can run nowhere else wait until `uncordon`", async () => {
  const { at, pass, find, task, news, drain } = await start({ tags: ["otter"] });
  const node = await drain();
  await pass(5_000);
  expect(await find(task)).toMatchObject({ state: "WAITING", reason: byDrain });
  expect((await news(node)).at(-1)).toMatch(/is waiting: .*only otter/);
  expect(await at((control) => control.node("otter"))).toHaveProperty("draining", true);
  await at((control) => control.cordon("otter", false));
  await pass(5_000);
  expect(await find(task)).toMatchObject({ state: "RUNNING", attempt: 2 });
  expect(await at((control) => control.node("otter"))).not.toHaveProperty("draining");
});

it.each([0, 1_500])("goes on if the daemon dies after %d ms", async (afterMs) => {
  const { pass, find, task, drain, restartAll } = await start({}, { isDeaf: true });
  await drain();
  await pass(afterMs);
  await restartAll();
  await pass(15_000);
  expect((await find(task)).attempts).toMatchObject([{ reason: byDrain }, { node: "rabbit" }]);
});

it("names the drain while the task stops, and in events", async () => {
  const { pass, find, task, drain, machines } = await start({}, { isDeaf: true });
  const stored = () => machines.otter.disk().get("task", task.id);
  const before = stored();
  await drain();
  await pass(1_500);
  expect(await find(task)).toMatchObject({ cause: "preempting", reason: byDrain });
  // Older nodes require `by`.
  expect(stored().preemption).toMatchObject({ attempt: 1, by: task.id });
  const [event] = taskEvents(before, stored(), 0, String);
  expect(event.preemptedByDrain).toBe("otter");
  expect(event).not.toHaveProperty("preemptedBy");
});

it.each([
  [{}, 600_000, true],
  [{}, 1_000, false],
  [{ cwd: "/srv" }, 600_000, false],
  [{ checkpointPaths: ["ckpt"] }, 600_000, false],
])("advises --checkpoint for %j after %d ms: %s", (spec, at, isAdvised) => {
  expect(reasonOf(spec, { at }).includes("--checkpoint")).toBe(isAdvised);
});

it("says if the grace of a preempted attempt ran out", () => {
  expect(reasonOf({}, { at: 1, isKilled: true })).toContain("--kill-grace");
  expect(reasonOf({}, { at: 1 })).not.toContain("--kill-grace");
});

function reasonOf(spec, outcome) {
  const record = {
    decided: { spec, value: { n: 1 } },
    started: { 1: { at: 0 } },
    preemption: { attempt: 1, by: "0e4f61d2" },
  };
  return withPreemption(record, { kind: "stopped", ...outcome }).reason;
}
