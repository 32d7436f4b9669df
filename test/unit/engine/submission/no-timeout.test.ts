/** Goal: only a timeout that someone wrote stops a task. Method: nodes in virtual time. */
import { expect, test } from "vitest";

import { baselineFeatures } from "../../../../src/core/features.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const hourMs = 3_600_000;

test("a task, a member and a step outlast an hour", { tags: "smoke" }, async () => {
  const cluster = await startGroupCluster(["rabbit"], { slots: 4 });
  cluster.script["slow"] = { runMs: hourMs + 60_000 };
  const tasks = [
    await cluster.job("slow"),
    await cluster.job("slow", range(1)),
    await cluster.workflow('steps.a.command = "slow"'),
  ];
  await cluster.pass(hourMs + 60_000);
  for (const task of tasks) expect(await cluster.ended(task)).toMatchObject({ state: "SUCCESS" });
});

test.each([
  ['steps.a.wait_for = "x"', 3_600],
  ['steps.a = { wait_for = "x", timeout = 0 }', 0],
  ['timeout = 0\nsteps.a.wait_for = "x"', 0],
  ['timeout = "2h"\nsteps.a.wait_for = "x"', 7_200],
  ['steps.a.command = "x"', 0],
])("the step of %j has a timeout of %i s", async (toml, timeout) => {
  const cluster = await startGroupCluster(["rabbit"]);
  await cluster.workflow(toml);
  expect(await cluster.find(await cluster.started("x"))).toMatchObject({ timeout });
});

test.each([{ interactive: true }, {}])("a task with %j has its type's timeout", async (fields) => {
  const cluster = await startGroupCluster(["rabbit"]);
  await cluster.apply("own", 'command = "x"');
  const task = await cluster.submit({ type: "own", tags: ["far"], ...fields });
  expect(task.timeout).toBe(0);
  await cluster.apply("own", 'command = "x"\ntimeout = 60');
  expect(await cluster.find(task)).toMatchObject({ timeout: 60 });
});

test("a spec says that it has no timeout while an older node may return", async () => {
  const cluster = await startGroupCluster();
  const { otter } = cluster.machines;
  otter.killDaemon();
  otter.install(baselineFeatures);
  await cluster.start("otter");
  await cluster.apply("own", 'command = "x"');
  otter.killDaemon();
  await cluster.sees("rabbit", "otter", "dead");
  const task = await cluster.submit({ type: "own", tags: ["far"] });
  await cluster.apply("own", 'command = "x"\ntimeout = "1h"');
  expect(await cluster.find(task)).toMatchObject({ timeout: 0 });
});

test("an edit cannot stop a member or a step by a timeout that has passed", async () => {
  const cluster = await startGroupCluster();
  cluster.script["slow"] = { runMs: 60_000 };
  await cluster.job("slow", range(1));
  await cluster.workflow('steps.a.command = "slow"');
  await cluster.pass(30_000);
  expect(cluster.runs).toHaveLength(2);
  for (const run of cluster.runs) {
    const edit = (timeoutMs) => cluster.at((control) => control.edit(run.id, { timeoutMs }));
    await expect(edit(2_000)).rejects.toMatchObject({ code: "FIELD_INVALID" });
    expect(await edit(hourMs)).toMatchObject({ state: "RUNNING", timeout: 3_600 });
  }
});
