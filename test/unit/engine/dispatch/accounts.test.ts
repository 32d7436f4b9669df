import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { createFakeAccounts } from "../../../doubles/accounts.ts";
import { createQueueDriver } from "../../../doubles/queue-driver.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const ada = { owner: "ada", person: { account: "ada" } };
const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [] };

/** Only the nodes in `homes` have ada's account. */
async function startLab(...first: string[]) {
  const homes = new Set(first);
  const accountsOf = (node: string) => createFakeAccounts(() => homes.has(node));
  const byName = Object.fromEntries(trio.map((node) => [node, { accounts: accountsOf(node) }]));
  const lab = await startGroupCluster(trio, { hasAccounts: true }, byName);
  const nodesOf = (label: string) =>
    [...new Set(lab.runsOf(label).map(({ node }) => node))].toSorted();
  return { ...lab, homes, nodesOf };
}

test("a task waits for its account, says so, and then starts its first attempt", async () => {
  const lab = await startLab();
  const job = await lab.job("job", ada);
  await lab.pass(10_000);
  const why = await lab.at((control) => control.why(job.id));
  expect(why.task).toMatchObject({ state: "WAITING", cause: "no-node" });
  for (const text of [why.summary, ...why.nodes.map(({ reason }) => reason)])
    expect(text).toContain("no listed account ada");
  await lab.restartAll();
  lab.homes.add("badger");
  expect(await lab.ended(job)).toMatchObject({ state: "SUCCESS", node: "badger", attempt: 1 });
});

test("a task that runs as task_user needs no account", async () => {
  const lab = await startLab();
  const job = await lab.job("job", { person: { account: "ada", asTaskUser: true } });
  expect(await lab.ended(job)).toMatchObject({ state: "SUCCESS" });
});

test.for([
  ["an array", range(12)],
  ["a gang", { gang: 2 }],
  ["a task for each node", { array: { items: { kind: "nodes" } } }],
])("%s uses only the nodes with the account", async ([, fields]) => {
  const lab = await startLab("rabbit", "badger");
  lab.script["job"] = { runMs: 3_000 };
  expect(await lab.ended(await lab.job("job", { ...ada, ...fields }))).toMatchObject({
    state: "SUCCESS",
  });
  expect(lab.nodesOf("job")).toEqual(["badger", "rabbit"]);
});

test("a schedule for every node leaves out those without the account", async () => {
  const lab = await startLab("otter");
  const definition = { ...scheduleDefaults, when: "@every 10s", nodes: "all", task };
  await lab.at((control) => control.setSchedule("tick", { definition, ...ada }, "test"));
  await lab.pass(25_000);
  const runs = await lab.list({});
  expect(runs.map(({ state, node }) => `${state} ${node}`)).toEqual([
    "SUCCESS otter",
    "SUCCESS otter",
  ]);
});

test("a task without an account keeps no permit from others", async () => {
  const lab = await startLab();
  await lab.apply("single", 'command = "true"\n[concurrency]\nlimit = 1');
  await lab.job("stuck", { type: "single", ...ada });
  expect(await lab.ended(await lab.job("next", { type: "single" }))).toMatchObject({
    state: "SUCCESS",
  });
});

test("a node without the account preempts nothing", async () => {
  const lab = await startLab();
  lab.script["filler"] = { runMs: 30_000 };
  const filler = await lab.job("filler", { ...range(6), preemptible: true });
  await lab.pass(3_000);
  await lab.job("stuck", ada);
  await lab.ended(filler);
  expect(lab.runs).toHaveLength(6);
});

test("a task goes elsewhere once its account is removed", async () => {
  const lab = await startLab("rabbit", "otter");
  await lab.ended(await lab.job("first", ada));
  lab.homes.delete("rabbit");
  expect(await lab.ended(await lab.job("job", ada))).toMatchObject({
    state: "SUCCESS",
    node: "otter",
  });
});

const drivers = (clock) => ["container", "plug"].map((name) => createQueueDriver(name).open(clock));
const boxed = 'command = "true"\n[container]\nimage = "debian"';
const refused = (field: string) => ({ code: "FIELD_INVALID", details: { field } });

test("a person's task, step, schedule or edit cannot have Docker", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, drivers });
  await lab.apply("boxed", `${boxed}\nruntime = "docker"`);
  await lab.apply("inner", '[steps.a]\ntype = "boxed"');
  const { id } = await lab.submit({ type: "boxed", driver: "local", tags: ["none"], ...ada });
  const definition = { ...scheduleDefaults, when: "@daily", task: { ...task, type: "boxed" } };
  const acts = [
    () => lab.submit({ type: "boxed", ...ada }),
    () => lab.workflow('[steps.b]\ntype = "inner"', ada),
    () => lab.at((control) => control.setSchedule("job", { definition, ...ada }, "test")),
    () => lab.at((control) => control.edit(id, { driver: "container" })),
  ];
  for (const act of acts) await expect(act()).rejects.toMatchObject(refused("driver"));
});

test("a person's container needs Apptainer, on a node that runs it as them", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, drivers });
  await lab.apply("boxed", boxed);
  const edited = await lab.submit({ tags: ["none"], ...ada });
  await lab.at((control) => control.edit(edited.id, { image: "mine", tags: [] }));
  const own = await lab.submit({ image: "mine", cwd: "/home/ada", ...ada });
  for (const job of [edited, own, await lab.submit({ type: "boxed", ...ada })]) {
    expect(await lab.find(job)).toMatchObject({
      driver: "apptainer",
      cause: "no-node",
      reason: expect.stringContaining("install Apptainer"),
      requires: expect.arrayContaining(["person-images"]),
    });
  }
});

test("the task user gets no image of a caller's choice from Apptainer either", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, drivers });
  await lab.apply("boxed", `${boxed}\nruntime = "apptainer"`);
  const withSecrets = { type: "boxed", person: { account: "ada", asTaskUser: true } } as const;
  await expect(lab.submit(withSecrets)).rejects.toMatchObject(refused("driver"));
  for (const fields of [withSecrets, { type: "boxed" }])
    await expect(lab.submit({ ...fields, image: "mine" })).rejects.toMatchObject(refused("image"));
});

test("only a type configures a driver that runs as root", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, drivers });
  await lab.apply("boxed", boxed);
  await lab.apply("loose", 'command = "true"\ndriver = "plug"');
  await lab.apply("strict", 'command = "true"\ndriver = "plug"\nstrict_environment = true');
  const options = { image: "mine", driverOptions: { mounts: "/home/ada/open" }, cwd: "/home/ada" };
  for (const [field, value] of Object.entries(options))
    await expect(lab.submit({ type: "boxed", [field]: value })).rejects.toMatchObject(
      refused(field),
    );
  for (const fields of [{ driver: "plug" }, { type: "loose" }])
    await expect(lab.submit(fields)).rejects.toMatchObject(refused("driver"));
  for (const type of ["boxed", "strict"]) await lab.submit({ type });
});

test("a task with its own image, from before the conversion, fails at its start", async () => {
  const lab = await startGroupCluster(["rabbit"], { drivers });
  const job = await lab.submit({ image: "mine", tags: ["none"] });
  lab.machines["rabbit"].hasAccounts = true;
  await lab.restartAll();
  await lab.at((control) => control.edit(job.id, { tags: [] }));
  expect(await lab.ended(job)).toMatchObject({
    state: "ERROR",
    reason: expect.stringContaining("cannot set image"),
  });
});

test("an external worker gets no task of a person", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, slots: 0 });
  const [worker] = await lab.at((control) => control.addExternalWorkers([], 1, 60_000));
  const job = await lab.job("job", ada);
  await lab.pass(1_000);
  const { id } = await lab.job("shared");
  const claim = await lab.at((control) => control.claimTask(worker.id, AbortSignal.abort()));
  expect(claim.task.id).toBe(id);
  expect(await lab.find(job)).toMatchObject({ state: "WAITING", cause: "no-node" });
});
