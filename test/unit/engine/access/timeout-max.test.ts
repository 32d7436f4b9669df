/**
 * Goal: `timeout_max` bounds all work of callers who are not admins. Method: nodes in virtual time.
 * @module-tag smoke
 */
import { expect, it } from "vitest";

import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { reportName } from "../../../../src/core/pack/report.ts";
import { submittedFilePath } from "../../../../src/core/spec/submitted-file.ts";
import { storeFeatures } from "../../../support/address-book.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const limit = { timeoutMsMax: 3_000 };
const refusal = { code: "SCOPE_EXCEEDED", details: { field: "timeout", timeoutMax: 3 } };
const atLimit = { state: "TIMEDOUT", timeout: 3, reason: expect.stringContaining("timeout_max") };
const far = { tags: ["far"] };
const taskOf = (fields) => ({ type: "long", environment: {}, tags: [], files: [], ...fields });
const refused = (request) => expect(request).rejects.toMatchObject(refusal);

async function start(nodes = { rabbit: limit }, limits = { own: true, maxPriority: 0 }) {
  const cluster = await startGroupCluster(Object.keys(nodes), { slots: 8 }, nodes);
  const { at, apply, script } = cluster;
  script.hang = { runMs: 1e9 };
  await apply("long", 'command = "hang"\ntimeout = 0');
  function holderOf(token) {
    const as = (act) => at((control) => act(control.actingAs(control.bearerOf(token), control)));
    const ask = (fields = {}) => as((api) => api.submit(taskOf(fields), "x"));
    return {
      as,
      ask,
      submit: async (fields) => (await ask(fields)).task,
      edit: ({ id }, edit) => as((api) => api.edit(id, edit)),
      retry: ({ id }, edit = {}) => as((api) => api.retry(id, "x", false, undefined, { edit })),
      schedule(name, when, fields = {}) {
        const { definition } = parseSchedule({ when, task: { type: "long" } });
        const settings = { definition: { ...definition, task: taskOf(fields) } };
        return as((api) => api.setSchedule(name, settings, "x"));
      },
    };
  }
  const caller = async (name, fields = { scope: "submit", ...limits }) =>
    holderOf((await at((control) => control.createAccessToken({ name, ...fields }, "x"))).token);
  const ada = await caller("ada");
  return { ...cluster, holderOf, caller, ada, admin: await caller("pat", { scope: "admin" }) };
}

it.each([{ own: true }, { types: ["long", "day", "brief"] }, {}])(
  "binds a token with %j",
  async (limits) => {
    const { ada, admin, apply, ended } = await start(undefined, limits);
    await apply("day", 'command = "hang"\ntimeout = "1d"');
    await apply("brief", 'command = "hang"\ntimeout = 1');
    for (const fields of [{}, { type: "day", timeoutMs: 0 }]) {
      const { task, warnings } = await ada.ask(fields);
      expect(warnings).toEqual([]);
      expect(await ended(task)).toMatchObject(atLimit);
    }
    expect(await ada.ask({ type: "brief" })).toMatchObject({ task: { timeout: 1 }, warnings: [] });
    expect(await ada.ask({ timeoutMs: 3_000 })).toMatchObject({ warnings: [] });
    await refused(ada.ask({ timeoutMs: 3_001 }));
    await refused(ada.ask({ type: "day" }));
    await refused(ada.schedule("daily", "@daily", { type: "day" }));
    expect(await ada.submit({ type: "day", timeoutMs: 2_000 })).toMatchObject({ timeout: 2 });
    expect(await ada.submit({ preemptible: true })).toMatchObject({ timeout: 0 });
    expect(await admin.submit()).toMatchObject({ timeout: 0 });
    expect((await ended(await ada.submit(range(1)))).state).toBe("ERROR");
  },
);

it("binds nested steps, gangs, cleanups, children, and a type that changes later", async () => {
  const { ada, apply, holderOf, started, runsOf, find, pass } = await start();
  await apply("tidy", 'command = "hang"\ntimeout = 0\n[cleanup]\ncommand = "hang"\ntimeout = 0');
  await apply("inner", '[steps.a]\ntype = "tidy"\ntimeout = "1d"\n[steps.b]\ncommand = "hang"');
  await apply("outer", '[steps.x]\ntype = "inner"');
  await refused(ada.ask({ type: "outer" }));
  await apply("inner", '[steps.a]\ntype = "tidy"\n[steps.b]\ncommand = "hang"');
  await apply("brief", 'command = "hang"\ntimeout = 1');
  const waiting = await ada.submit({ type: "brief", ...far });
  await apply("brief", 'command = "hang"\ntimeout = 0');
  await ada.edit(waiting, { tags: [] });
  await holderOf((await started("hang")).environment.BLANKET_SUBMITTER_TOKEN).submit();
  await ada.submit({ type: "outer", ...range(1) });
  await ada.submit({ gang: 1 });
  await pass(12_000);
  expect(runsOf("hang")).toHaveLength(6);
  for (const run of runsOf("hang")) expect(await find(run)).toMatchObject(atLimit);
});

it("refuses edits and retries that ask for more", async () => {
  const { ada, ended, started } = await start();
  const task = await ada.submit({ preemptible: true, timeoutMs: 9_000, ...far });
  await refused(ada.edit(task, { preemptible: false }));
  await ada.edit(task, { timeoutMs: 0 });
  await ada.edit(task, { preemptible: false, tags: [] });
  await started("hang");
  await refused(ada.edit(task, { timeoutMs: 9_000 }));
  await refused(ada.edit(task, { timeoutMs: 0 }));
  await ada.edit(task, { name: "other" });
  expect(await ended(task)).toMatchObject(atLimit);
  for (const done of [task, await ended(await ada.submit(range(1)))]) {
    await refused(ada.retry(done, { timeoutMs: 9_000 }));
    await refused(ada.retry(done, { timeoutMs: 0 }));
    expect(await ada.retry(done)).toMatchObject({ timeout: 3 });
  }
});

it("keeps an admin's extension through the owner's edits, but not their retry", async () => {
  const { ada, admin, ended, started, pass, find, members } = await start();
  const task = await ada.submit(far);
  await admin.edit(task, { timeoutMs: 5_000 });
  await ada.edit(task, { tags: [], environment: { A: "b" } });
  await started("hang");
  await pass(4_000);
  await admin.edit(task, { timeoutMs: 9_000 });
  await ada.edit(task, { name: "other", timeoutMs: 9_000 });
  await ada.edit(task, { timeoutMs: 8_000 });
  await pass(3_000);
  expect(await find(task)).toMatchObject({ state: "RUNNING", timeout: 8, timeoutMax: 9 });
  await refused(ada.retry(await ended(task)));
  expect(await admin.retry(task)).toMatchObject({ timeout: 8 });
  const array = await ended(await ada.submit(range(1)));
  await admin.retry(array, { timeoutMs: 0 });
  await pass(5_000);
  expect((await members(array)).at(-1)).toMatchObject({ state: "RUNNING", timeout: 0 });
});

it("binds earlier schedules and retries, from the setting of another node", async () => {
  const cluster = await start({ rabbit: {}, otter: { ...limit, isLate: true } });
  const { ada, admin, at, ended, started, script, apply, runsOf } = cluster;
  script.bad = { exits: [1] };
  await apply("flow", '[steps.a]\ncommand = "good"\n[steps.b]\ncommand = "bad"');
  const run = await ended(await ada.submit({ type: "flow" }));
  await ada.schedule("old", "@every 20s", { timeoutMs: 9_000 });
  await cluster.start("otter");
  await cluster.sees("rabbit", "otter", "alive");
  expect(await ended(await started("hang"))).toMatchObject(atLimit);
  expect(await admin.as((api) => api.runSchedule("old", "x"))).toMatchObject([{ timeout: 3 }]);
  await refused(ada.schedule("new", "@daily", { timeoutMs: 9_000 }));
  expect((await ada.schedule("new", "@daily")).warnings).toEqual([]);
  script.bad = script.hang;
  await ended(await ada.retry(run));
  expect(await ended(runsOf("bad")[1])).toMatchObject(atLimit);
  expect(runsOf("good")).toHaveLength(1);
  const { timeoutMax } = await at((control) => control.status());
  expect(timeoutMax).toEqual({ seconds: 3, differing: ["rabbit"], older: [] });
});

it("names a member that last ran a release which is too old", async () => {
  const { machines, at, ...cluster } = await start({ rabbit: limit, otter: limit });
  for (const machine of Object.values(machines)) machine.killDaemon();
  storeFeatures(machines.rabbit, machines.otter, []);
  await cluster.start("rabbit");
  const { timeoutMax } = await at((control) => control.status());
  expect(timeoutMax).toMatchObject({ differing: [], older: ["otter"] });
});

it("lets a colleague preempt an exempt task of the highest priority", async () => {
  const { ada, caller, ended, started } = await start({ rabbit: { ...limit, slots: 1 } });
  await ada.submit({ preemptible: true, priority: 0 });
  await started("hang");
  const ben = await caller("ben");
  expect(await ended(await ben.submit())).toMatchObject(atLimit);
});

it("stops a pack as a whole", async () => {
  const { ada, ended, started, machines, at } = await start();
  const array = await ada.submit({ environment: { LABEL: "hang" }, ...range(3, { pack: 3 }) });
  const pack = await started("hang");
  machines.rabbit.files().append(pack.id, reportName, '[1,2,3]\n0\n["s",1,0,0]\n1\n');
  expect((await ended(pack)).reason).toContain("timeout_max");
  expect((await ended(array)).state).toBe("ERROR");
  const { members } = await at((control) => control.members(array.id, {}));
  expect(members.map(({ state }) => state)).toEqual(["SUCCESS", "TIMEDOUT", "SKIPPED"]);
});

it("takes the timeouts in a submitted file as the caller's own", async () => {
  const { ada, admin, apply, upload, ended, started } = await start();
  await apply("bash_task", 'command = "true"');
  const filesOf = async (toml) => ({ files: [await upload(submittedFilePath, toml)] });
  const file = async (toml) => ({ type: "./own.toml", ...(await filesOf(toml)) });
  const command = 'command = "ok"\n';
  const step = `[steps.a]\n${command}`;
  const long = "timeout = 9\n";
  for (const toml of [
    command + long,
    step + long,
    long + step,
    `[steps.a]\ntype = "long"\n${long}`,
  ]) {
    const fields = await file(toml);
    await refused(ada.ask(fields));
    await refused(ada.schedule("own", "@daily", fields));
    for (const way of [{ preemptible: true }, { timeoutMs: 1_000 }])
      expect((await ada.ask({ ...fields, ...way })).warnings).toEqual([]);
    await admin.ask(fields);
  }
  await refused(ada.ask(await file(`${command}preemptible = true\n[cleanup]\n${command}${long}`)));
  await expect(ada.ask(await file(`${command}kill_grace = "9d"`))).rejects.toMatchObject({
    code: "SCOPE_EXCEEDED",
  });
  for (const toml of [
    `${step}timeout = 1`,
    `${step}${long}preemptible = true`,
    `[steps.a]\nwait_for = "ok"\n${long}`,
  ])
    expect((await ada.ask(await file(toml))).warnings).toEqual([]);
  const waiting = await ada.submit({ ...(await file(command)), ...far });
  await refused(ada.edit(waiting, await filesOf(command + long)));
  await ada.edit(waiting, await filesOf(`${command}${long}preemptible = true`));
  await refused(ada.edit(waiting, { preemptible: false }));
  const { task, warnings } = await ada.ask(
    await file('[steps.a]\ncommand = "hang"\ntimeout = 0\narray = "1-1"'),
  );
  expect(warnings).toEqual([]);
  expect(await ended(await started("hang/1"))).toMatchObject(atLimit);
  await refused(ada.retry(await ended(task), await filesOf(step + long)));
});
