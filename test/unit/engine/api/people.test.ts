import { expect, test } from "vitest";

import { loginOf } from "../../../../src/core/rights/rights.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { startFileCluster } from "../../../support/file-cluster.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const as = (name, control) => control.asPerson(loginOf(name), control);
const task = { type: "own", environment: {}, tags: [], files: [] };
const refused = { code: "SCOPE_EXCEEDED" };

test("an archived task stays private", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true });
  await lab.apply("own", 'command = "true"\n[retention]\nsuccess = "1h"\nkeep = "archive"');
  await lab.submit({ ...task, environment: { LABEL: "canary" }, person: { account: "ada" } });
  await lab.pass(2 * 3_600_000);
  const archived = (name, filter) =>
    lab.at((control) => as(name, control).archived(filter, { limit: 9 }));
  expect(JSON.stringify(await archived("ada", { search: "canary" }))).toContain("canary");
  expect(await archived("bob", { search: "canary" })).toEqual([]);
  expect(await archived("bob", {})).toMatchObject([{ private: true }]);
  expect(JSON.stringify(await archived("bob", {}))).not.toContain("canary");
});

test("the names of steps are private, also in those of their pools", async () => {
  const lab = await startFileCluster();
  lab.script["slow"] = { runMs: 60_000 };
  await lab.run("ada", '[steps.canary]\ncommand = "slow"\nconcurrency.limit = 1');
  await lab.pass(5_000);
  const page = { limit: 9, offset: 0 };
  const seenBy = (name) =>
    lab.as(name, async (api) => ({
      tasks: JSON.stringify(await api.list({ members: true }, page)).includes("canary"),
      guess: (await api.count({ members: true, step: "canary" })) > 0,
      pools: JSON.stringify(api.pools()).includes("canary"),
    }));
  expect(await seenBy("ada")).toEqual({ tasks: true, guess: true, pools: true });
  expect(await seenBy("bob")).toEqual({ tasks: false, guess: false, pools: false });
  const misspelled = lab.as("bob", (api) => api.pool("./flow.toml.canari@ada"));
  await expect(misspelled).rejects.toMatchObject({
    code: "POOL_UNKNOWN",
    message: expect.not.stringContaining("canary"),
  });
});

test("a task of task_user cannot be changed after its type has lost its secrets", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, slots: 0 });
  await lab.at((control) => control.setSecret("KEY", "correct horse", "test"));
  await lab.apply("own", 'command = "true"\nsecrets = ["KEY"]');
  const submitted = await lab.at((control) => as("ada", control).submit(task, "local"));
  await lab.apply(
    "own",
    'command = "$LINE"\n[[environment.default]]\nname = "LINE"\nvalue = "true"',
  );
  const edit = { environment: { LINE: "id" } };
  await expect(
    lab.at((control) => as("ada", control).edit(submitted.task.id, edit)),
  ).rejects.toMatchObject(refused);
});

test("of two people who create one schedule at once, the second changes nothing", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true });
  function create(name, control) {
    const own = { ...task, type: "plain", environment: { LABEL: name } };
    const definition = { ...scheduleDefaults, when: "@every 1h", task: own };
    return as(name, control).setSchedule("nightly", { definition }, "local");
  }
  const results = await lab.at((control) =>
    Promise.allSettled([create("ada", control), create("bob", control)]),
  );
  expect(results).toMatchObject([{ status: "fulfilled" }, { reason: refused }]);
  expect(await lab.at((control) => control.schedule("nightly"))).toMatchObject({
    account: "ada",
    task: { environment: { LABEL: "ada" } },
  });
});

test("a person who is no longer listed cannot use secrets", async () => {
  const accounts = { find: async () => undefined };
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true, accounts });
  await lab.at((control) => control.setSecret("KEY", "correct horse", "test"));
  await lab.apply("own", 'command = "true"\nsecrets = ["KEY"]');
  await expect(
    lab.at((control) => as("ada", control).submit(task, "laptop")),
  ).rejects.toMatchObject(refused);
});

test("the results of a sweep reach neither a colleague nor a token for another type", async () => {
  const lab = await startGroupCluster(["rabbit"], { hasAccounts: true });
  lab.script["grid/1"] = { result: "loss=canary" };
  const { id } = await lab.ended(
    await lab.job("grid", { ...range(1), person: { account: "ada" } }),
  );
  const listed = (name) =>
    lab.at((control) => as(name, control).list({ parent: id }, { limit: 9, offset: 0 }));
  expect(await listed("ada")).toMatchObject([{ result: { loss: "canary" } }]);
  expect(await listed("bob")).toMatchObject([{ result: null }]);
  const members = (type) =>
    lab.at((control) => control.restrictedTo([type]).members(id, { results: true }));
  expect(await members("plain")).toMatchObject({ members: [{ result: { loss: "canary" } }] });
  await expect(members("other")).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
});
