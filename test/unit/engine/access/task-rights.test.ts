/**
 * Goal: all work of a limited token keeps its limits. Method: nodes in virtual time.
 * @module-tag smoke
 */
import { expect, it } from "vitest";

import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const limits = { own: true, maxPriority: 0 };
const task = (name, fields = {}) => ({
  type: "plain",
  environment: { LABEL: name },
  tags: [],
  files: [],
  ...fields,
});

async function start(names = ["rabbit"], member = {}) {
  const cluster = await startGroupCluster(names, { slots: 8, ...member });
  const { at, script, started } = cluster;
  /** Acts as the holder of a token or of a task's credential, like the REST routes. */
  const as = (token, act) =>
    at((control) => {
      const bearer = control.bearerOf(token);
      return act(control.actingAs(bearer, control), bearer.name);
    });
  const create = async (name, fields = limits) =>
    (await at((control) => control.createAccessToken({ scope: "submit", name, ...fields }, "x")))
      .token;
  const submitAs = async (token, submission) =>
    (await as(token, (api, by) => api.submit(submission, by))).task;
  const credentialOf = async (label) => (await started(label)).environment.BLANKET_SUBMITTER_TOKEN;
  const bearerOf = (token) => at(async (control) => control.bearerOf(token));
  const callerOf = async (label) => bearerOf((await credentialOf(label)) ?? "");
  const hold = (...labels) => labels.forEach((label) => (script[label] = { runMs: 1e9 }));
  return { ...cluster, as, create, submitAs, credentialOf, bearerOf, callerOf, hold };
}

function schedule(submission) {
  const { definition } = parseSchedule({ when: "@every 2s", task: { type: "plain" } });
  return { definition: { ...definition, task: submission } };
}

it("passes the limits to members, steps, cleanups, schedules and descendants", async () => {
  const { as, create, submitAs, credentialOf, callerOf, hold, apply, script, at, ...rest } =
    await start();
  hold("parent", "child", "grandchild", "sweep", "tick");
  script.fail = { exits: [1] };
  await apply("tidy", 'command = "fail"\n[cleanup]\ncommand = "sweep"');
  await apply("flow", '[steps.x]\ntype = "tidy"');
  const token = await create("course", { ...limits, user: "student" });
  const parent = await submitAs(token, task("parent"));
  const child = await submitAs(await credentialOf("parent"), task("child", range(1)));
  const grandchild = await submitAs(await credentialOf("child/1"), task("grandchild"));
  const last = await credentialOf("grandchild");
  await submitAs(last, task("", { type: "flow", environment: {}, ...range(1) }));
  await as(last, (api, by) => api.setSchedule("kid", schedule(task("tick")), by));
  // A restart also shows that the credentials need no state.
  await rest.restartAll();
  for (const label of ["parent", "child/1", "grandchild", "sweep/1", "tick"])
    expect(await callerOf(label)).toMatchObject({
      name: "course",
      owner: "student",
      scope: "submit",
      ...limits,
    });
  await expect(submitAs(last, task("x", { priority: 1 }))).rejects.toMatchObject({
    code: "SCOPE_EXCEEDED",
  });
  const work = await at((control) => control.removeAccessToken("course"));
  expect(work.schedules).toEqual(["kid"]);
  expect(work.tasks).toEqual(expect.arrayContaining([parent.id, child.id, grandchild.id]));
  expect(await callerOf("parent")).toBeUndefined();
  await expect(at(async (control) => control.bearerOfTask(parent.id))).rejects.toMatchObject({
    code: "TOKEN_INVALID",
  });
});

it("ends a credential with its attempt, but not with the token's expiry", async () => {
  const { create, submitAs, credentialOf, bearerOf, hold, at, age, runs } = await start();
  hold("a");
  const token = await create("course", { ...limits, lifeMs: 5_000 });
  const { id } = await submitAs(token, task("a", { timeoutMs: 0 }));
  const credential = await credentialOf("a");
  const weak = runs[0].environment.BLANKET_TASK_TOKEN;
  expect(await bearerOf(weak.replace("_task_", "_submitter_"))).toBeUndefined();
  await age(0.5);
  expect([await bearerOf(token), await bearerOf(credential)]).toMatchObject([
    undefined,
    { task: id },
  ]);
  await at((control) => control.cancel(id));
  expect(await bearerOf(credential)).toBeUndefined();
  const guess = token.replace(/.{8}$/, "00000000");
  const issued = await at(async (control) => [token, credential, guess].map(control.wasIssued));
  expect(issued).toEqual([true, true, false]);
});

it("lets an edit or a retry narrow the rights, and never widen them", async () => {
  const { as, create, submitAs, callerOf, hold, job, at, ended, retry } = await start();
  hold("renamed", "edited", "retried", "reopened");
  const [student, tutor] = [await create("student"), await create("tutor", { maxPriority: 5 })];
  const far = { tags: ["far"] };
  const [renamed, edited] = [await job("renamed", far), await job("x", far)];
  await as(tutor, (api) => api.edit(renamed.id, { name: "other" }));
  await as(tutor, (api) => api.edit(edited.id, { environment: { LABEL: "edited" } }));
  for (const { id } of [renamed, edited]) await at((control) => control.edit(id, { tags: [] }));
  expect(await callerOf("renamed")).toBeUndefined();
  expect(await callerOf("edited")).toMatchObject({ name: "tutor", maxPriority: 5 });

  const first = await ended(await submitAs(student, task("x")));
  const copy = await ended(await retry(first));
  const edit = { environment: { LABEL: "retried" } };
  await as(tutor, (api, by) => api.retry(copy.id, by, false, undefined, { edit }));
  expect(await callerOf("retried")).toMatchObject({ owner: "student", ...limits });

  const array = await ended(await job("x", range(1)));
  const changes = { edit: { environment: { LABEL: "reopened" } } };
  await as(tutor, (api, by) => api.retry(array.id, by, false, undefined, changes));
  expect(await callerOf("reopened/1")).toMatchObject({ maxPriority: 5 });
});

it("gives a limited token's crontab task a slot, however it has that driver", async () => {
  const { as, create, submitAs, apply, list, pass, job } = await start();
  const token = await create("student");
  const [cron, far] = [{ driver: "crontab" }, { tags: ["far"] }];
  await apply("cron", 'command = "x"\ndriver = "crontab"');
  await apply("flow", '[steps.x]\ntype = "cron"');
  const { warnings } = await as(token, (api, by) => api.submit(task("flag", cron), by));
  expect(warnings).toEqual([expect.stringContaining("takes a slot")]);
  await submitAs(token, task("array", { ...cron, ...range(1) }));
  for (const type of ["cron", "flow"]) await submitAs(token, task("", { type }));
  const { id } = await submitAs(token, task("edit", far));
  await as(token, (api) => api.edit(id, cron));
  const done = await submitAs(token, task("retry"));
  await as(token, (api, by) => api.setSchedule("cron", schedule(task("tick", cron)), by));
  await as(token, (api, by) => api.runSchedule("cron", by));
  await pass(3_000);
  await as(token, (api, by) => api.retry(done.id, by, false, undefined, { edit: cron }));
  const drivers = (await list({ members: true })).flatMap(({ driver }) => driver ?? []);
  expect(drivers.length).toBeGreaterThanOrEqual(9);
  expect(new Set(drivers)).toEqual(new Set(["local"]));
  expect(await job("admin", cron)).toMatchObject(cron);
});

it("lets a confined task submit its own work, unless its token has types", async () => {
  const { create, submitAs, credentialOf, callerOf, hold, at } = await start(["rabbit"], {
    confinesTasks: true,
  });
  hold("root", "child", "ci", "kiosk", "hook");
  await at((control) => control.submit(task("root", { owner: "root" }), "local"));
  await at((control) => control.submit(task("hook"), "hook push"));
  await submitAs(await credentialOf("root"), task("child"));
  await submitAs(await create("ci", { scope: "admin" }), task("ci", range(1)));
  await submitAs(await create("kiosk", { types: ["plain"] }), task("kiosk", range(1)));
  const own = { scope: "submit", own: true };
  expect(await callerOf("child")).toMatchObject({ name: "local", owner: "root", ...own });
  expect(await callerOf("ci/1")).toMatchObject({ name: "ci", ...own });
  expect([await credentialOf("kiosk/1"), await credentialOf("hook")]).toEqual([
    undefined,
    undefined,
  ]);
  await at((control) => control.removeAccessToken("ci"));
  await create("ci", {});
  expect(await callerOf("ci/1")).toBeUndefined();
  await create("student");
  expect(await at(async (control) => control.status().unconfined)).toBeUndefined();
});

it("names the unconfined nodes once a token has limits", async () => {
  const { create, at } = await start(["rabbit", "otter"]);
  const unconfined = () => at(async (control) => control.status().unconfined);
  expect(await unconfined()).toBeUndefined();
  await create("student");
  expect(await unconfined()).toEqual(["otter", "rabbit"]);
});
