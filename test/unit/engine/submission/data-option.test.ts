/**
 * Goal: a task gets exact versions of its data sets, and keeps them until a user asks for others.
 * Method: whole engines in virtual time.
 */
import { describe, expect, it } from "vitest";

import { loadType } from "../../../../src/config/task-type/load-type.ts";
import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { parseUserFields } from "../../../../src/contract/rest/user-fields.ts";
import { dataFeature, supportedFeatures } from "../../../../src/core/features.ts";
import { putData } from "../../../support/data-sets.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const later = { notBefore: 2 ** 42 };
const invalid = { code: "FIELD_INVALID", details: { field: "data" } };
const unknown = { code: "DATA_UNKNOWN" };
const exceeded = { code: "SCOPE_EXCEEDED", details: { field: "data" } };
const reader = 'command = "read"\ndata = ["cats"]\n';

const using = (...data: readonly string[]) => parseUserFields({ data });

/** Has `cats@1` and `dogs@1`. */
async function start(...[names = ["rabbit"], ...rest]: Parameters<typeof startGroupCluster>) {
  const cluster = await startGroupCluster(names, ...rest);
  let count = 0;
  const put = (name: string) =>
    cluster.at((control) => putData(control, name, { file: String((count += 1)) }));
  await put("cats");
  await put("dogs");
  const dataOf = async (group) => {
    await cluster.ended(group);
    const members = await cluster.members(group);
    return Object.fromEntries(members.map((each) => [each.step ?? each.item, each.data.join()]));
  };
  return {
    ...cluster,
    put,
    dataOf,
    remove: (name: string, version: number) =>
      cluster.at((control) => control.removeData({ owner: "test" }, { name, version })),
    edit: ({ id }, edit) => cluster.at((control) => control.edit(id, edit)),
    done: async (fields) => cluster.ended(await cluster.submit(fields)),
    /** Returns the labels of the commands that the retry has started. */
    async repeated(group, options = {}) {
      const before = cluster.runs.length;
      await cluster.ended(await cluster.retryWith(group, options));
      return cluster.labels().slice(before).toSorted();
    },
  };
}

describe("a task", () => {
  it("merges its data with the type's by path, and so does an edit", async () => {
    const { apply, submit, edit, put } = await start();
    await apply("job", reader);
    const dataOf = async (...data) => (await submit({ type: "job", ...using(...data) })).data;
    expect(await dataOf("dogs:cats")).toEqual(["dogs@1:cats"]);
    expect(await dataOf("", "dogs")).toEqual(["dogs@1"]);
    expect(await submit({ type: "job", ...using("") })).toMatchObject({ data: [], requires: [] });
    await expect(dataOf("cast")).rejects.toMatchObject(unknown);

    const task = await submit({ type: "job", ...later, ...using("dogs") });
    await put("cats");
    await put("dogs");
    expect((await edit(task, using("dogs"))).data).toEqual(["cats@1", "dogs@2"]);
    await expect(edit(task, using("dogs:cats/inner"))).rejects.toMatchObject(invalid);
    expect((await edit(task, using("", "cats"))).data).toEqual(["cats@2"]);
    expect(await edit(task, { data: null })).toMatchObject({ data: [], requires: [] });
  });

  it("keeps its versions in a retry and under its key, unless they are gone", async () => {
    const { submit, done, put, remove, retry, retryWith, ended } = await start();
    const fields = { key: "once", ...using("cats", "dogs") };
    const task = await done(fields);
    await put("cats");
    await put("dogs");
    expect(await submit(fields)).toMatchObject({ id: task.id });
    expect((await ended(await retry(task))).data).toEqual(["cats@1", "dogs@1"]);
    await remove("cats", 1);
    await expect(retry(task)).rejects.toMatchObject(unknown);
    await expect(retryWith(task, { isDryRun: true })).rejects.toMatchObject(unknown);
    expect((await retryWith(task, { edit: using("cats") })).data).toEqual(["dogs@1", "cats@2"]);
  });

  it("follows the data of a new submitted file, and keeps the other versions", async () => {
    const { apply, submit, upload, edit, put } = await start();
    await apply("bash_task", 'command = "a"');
    const file = async (data) => [
      await upload(".blanket/type.toml", `command = "a"\ndata = ${JSON.stringify(data)}`),
    ];
    const files = await file(["cats", "dogs:old"]);
    const task = await submit({ type: "./job.toml", files, ...later, ...using("dogs:own") });
    await put("cats");
    await put("dogs");
    const edited = await edit(task, { files: await file(["cats", "dogs:new"]) });
    expect(edited.data).toEqual(["cats@1", "dogs@1:own", "dogs@2:new"]);
  });

  it("is refused if its driver or its files leave no place for the data", async () => {
    const { submit, upload, edit } = await start();
    const file = await upload("in", "text");
    const withFile = (path, use, more = {}) =>
      submit({ ...later, files: [{ ...file, path }], ...using(use), ...more });
    for (const [path, use] of [
      ["cats", "cats"],
      ["cats/one", "cats"],
      ["in", "cats:in/cats"],
      ["in", "cats:inputs/cats"],
      ["in", "cats:blanket.output"],
    ])
      await expect(withFile(path, use)).rejects.toMatchObject(invalid);
    await withFile("cats", "cats", { cwd: "/srv" });
    const task = await withFile("in/catsup", "cats:in/cats");
    const files = [{ ...file, path: "in/cats" }];
    await expect(edit(task, { files })).rejects.toMatchObject(invalid);
    for (const driver of ["slurm", "my-plugin"]) {
      await expect(submit({ driver, ...using("cats") })).rejects.toMatchObject(invalid);
      await expect(edit(task, { driver })).rejects.toMatchObject(invalid);
    }
    expect(await edit(task, { image: "alpine" })).toMatchObject({ data: ["cats@1:in/cats"] });
  });

  it("says that it is not for external workers", async () => {
    const { submit } = await start();
    const { reason } = await submit({ tags: ["outside"], ...using("cats") });
    expect(reason).toContain("external workers, which get no data sets");
  });
});

it("repeats the successful members of an array only for other data", async () => {
  const { job, script, put, remove, retry, repeated, dataOf } = await start();
  script["sweep/2"] = { exits: [1] };
  const array = await job("sweep", { ...range(2), ...using("cats") });
  await dataOf(array);
  await put("cats");
  expect(await repeated(array)).toEqual(["sweep/2"]);
  expect(await dataOf(array)).toEqual({ 1: "cats@1", 2: "cats@1" });
  await remove("cats", 1);
  await expect(retry(array)).rejects.toMatchObject(unknown);
  expect(await repeated(array, { edit: using("cats") })).toEqual(["sweep/1", "sweep/2"]);
  expect(await dataOf(array)).toEqual({ 1: "cats@2", 2: "cats@2" });
});

describe("a workflow", () => {
  it("gives its data to each step that does not replace it", async () => {
    const { apply, workflow, dataOf, members } = await start();
    await apply("job", reader);
    await apply("inner", 'steps.x = { command = "x", data = ["cats"] }');
    const run = await workflow(`data = ["dogs"]\n[steps]
a = { command = "a" }
b = { command = "b", data = ["cats:dogs"] }
c = { command = "c", data = [] }
d = { type = "job" }
e = { type = "job", data = [] }
f = { type = "inner" }`);
    expect(await dataOf(run)).toEqual({
      a: "dogs@1",
      b: "cats@1:dogs",
      c: "",
      d: "cats@1,dogs@1",
      e: "",
      f: "dogs@1",
    });
    const nested = (await members(run)).find(({ step }) => step === "f");
    expect(await dataOf(nested)).toEqual({ x: "cats@1,dogs@1" });
    expect(run.group.data).toEqual(["dogs@1", "cats@1:dogs", "cats@1"]);
  });

  it("keeps its versions until a retry names one, which repeats only its readers", async () => {
    const { apply, workflow, script, put, remove, repeated, retry, dataOf } = await start();
    await apply("job", reader);
    await apply("inner", 'steps.x = { command = "x", data = ["cats"] }\nsteps.y.command = "y"');
    script["fails"] = { exits: [1] };
    const steps = `[steps]
a = { command = "a" }
b = { type = "job" }
c = { type = "inner" }
d = { command = "fails", data = ["cats:other"] }\n`;
    const run = await workflow(steps);
    await dataOf(run);
    await put("cats");
    expect(await repeated(run)).toEqual(["fails"]);
    expect(await dataOf(run)).toMatchObject({ b: "cats@1", d: "cats@1:other" });

    // An explicit version in one step is no choice for the others.
    await apply("flow", `${steps}e = { command = "e", data = ["cats@2"] }`);
    expect(await repeated(run)).toEqual(["e", "fails"]);
    expect(await repeated(run)).toEqual(["fails"]);

    expect(await repeated(run, { edit: using("cats") })).toEqual(["fails", "read", "x"]);
    await put("cats");
    expect(await repeated(run)).toEqual(["fails"]);
    expect(await dataOf(run)).toMatchObject({ a: "", b: "cats@2", d: "cats@1:other" });
    await remove("cats", 1);
    await expect(retry(run)).rejects.toMatchObject(unknown);
    expect(await repeated(run, { edit: using("cats:other") })).toEqual(["fails"]);
  });

  it("merges a retry's data with that of its submission", async () => {
    const { workflow, put, repeated, dataOf } = await start();
    const run = await workflow('steps.a.command = "a"', using("cats", "dogs"));
    await dataOf(run);
    await put("cats");
    await put("dogs");
    await repeated(run, { edit: using("dogs") });
    expect(await dataOf(run)).toEqual({ a: "cats@1,dogs@2" });
    await repeated(run, { edit: { data: null } });
    expect(await dataOf(run)).toEqual({ a: "" });
  });
});

it("gives each run of a schedule the newest version", async () => {
  const { apply, at, put, find, list, pass } = await start();
  const schedule = (use) => `${reader}[[schedule]]\nwhen = "@every 1m"\ndata = ["${use}"]`;
  const update = { name: "job", toml: schedule("birds") };
  const { warnings } = await at((control) => control.applyType(update, "test"));
  expect(warnings).toEqual([expect.stringContaining("no data set birds")]);
  const { task, ...rest } = parseSchedule({
    when: "@daily",
    task: { type: "job", data: ["birds"] },
  });
  const settings = { ...rest, definition: { ...rest.definition, task: { ...task, files: [] } } };
  const added = at((control) => control.setSchedule("nightly", settings, "test"));
  await expect(added).rejects.toMatchObject(unknown);
  await apply("job", schedule("dogs"));
  const [first] = await at((control) => control.runSchedule("job", "test"));
  await put("cats");
  await put("dogs");
  await pass(61_000);
  expect((await list({})).at(-1).data).toEqual(["cats@2", "dogs@2"]);
  expect(await find(first)).toMatchObject({ data: ["cats@1", "dogs@1"] });
  expect(await find(first)).not.toMatchObject({ scheduleChanged: true });
  expect((await at((control) => control.schedule("job"))).task.data).toEqual(["dogs"]);
});

it("fails a task that would read an older version than a task before it has put", async () => {
  const { apply, at, submit, job, ended, members, script, started, retryWith } = await start();
  script["publish"] = { runMs: 5_000 };
  const putBy = ({ id }, text) =>
    at((control) => putData(control, "cats", { text }, { actor: { owner: "test", task: id } }));
  await apply(
    "flow",
    'steps.a = { command = "publish", data = ["cats"] }\nsteps.b = { command = "read", needs = ["a"], data = ["cats"] }',
  );
  const run = await submit({ type: "flow" });
  await started("publish");
  const [first] = await members(run);
  const after = [{ task: first.id, on: "success" }];
  const [dependent, exact] = [
    await job("next", { after, ...using("cats") }),
    await job("exact", { after, ...using("cats@1") }),
  ];
  const unrelated = await job("other", { notBefore: 1, ...using("cats") });
  await putBy(first, "new");
  const failed = { state: "ERROR", reason: expect.stringMatching(/cats@1.* has put cats@2/) };
  expect(await ended(dependent)).toMatchObject(failed);
  expect(await ended(exact)).toMatchObject({ state: "SUCCESS" });
  expect(await ended(unrelated)).toMatchObject({ state: "SUCCESS" });
  await ended(run);
  expect(await members(run)).toMatchObject([{ state: "SUCCESS" }, failed]);
  expect(await ended(await retryWith(run, { edit: using("cats") }))).toMatchObject({
    state: "SUCCESS",
  });
});

it.each(["cats:1", "cats:v3", "cats:latest"])("refuses %s, which looks like a version", (text) => {
  expect(() => using(text)).toThrow(/names a path/);
  expect(using(text.replace(":", ":./")).data).toHaveLength(1);
});

it("keeps the versions that a schedule needs through its type or a step", async () => {
  const { apply, at, put } = await start();
  await apply("job", reader);
  await apply(
    "flow",
    'steps.a.type = "job"\nsteps.b = { command = "b", data = ["dogs@1"] }\n[[schedule]]\nwhen = "@yearly"',
  );
  await put("cats");
  await put("dogs");
  const remove = (name, version?) =>
    at((control) => control.removeData({ owner: "test" }, { name, version }));
  const inUse = { code: "DATA_IN_USE", details: { schedule: "flow" } };
  await expect(remove("cats")).rejects.toMatchObject(inUse);
  await expect(remove("dogs", 1)).rejects.toMatchObject(inUse);
  expect([await remove("cats", 2), await remove("dogs", 2)]).toEqual([[2], [2]]);
});

it("lets a restricted token have only the data that its types name", async () => {
  const { apply, at, done, put, script, retryWith, ended } = await start();
  script["read"] = { exits: [1] };
  await apply("job", reader);
  await apply("flow", 'steps.a.type = "job"');
  const retried = ({ id }, edit = {}) =>
    at((control) =>
      control.restrictedTo(["job", "flow"]).retry(id, "studio", false, undefined, { edit }),
    );
  const [task, run] = [await done({ type: "job" }), await done({ type: "flow" })];
  await put("cats");
  expect(await retried(task)).toMatchObject({ data: ["cats@1"] });
  expect(await ended(await retried(run))).toMatchObject({ group: { data: ["cats@1"] } });
  for (const edit of [using("cats"), using(""), { data: null }])
    await expect(retried(task, edit)).rejects.toMatchObject(exceeded);
  for (const type of ["job", "flow"]) {
    const other = await done({ type, ...using("dogs") });
    await expect(retried(other)).rejects.toMatchObject(exceeded);
  }
  await ended(await retryWith(run, { edit: using("dogs:cats") }));
  await expect(retried(run)).rejects.toMatchObject(exceeded);
});

it("applies a type with data only if every node knows the key", async () => {
  const features = supportedFeatures.filter((feature) => feature !== dataFeature);
  const cluster = await startGroupCluster(["rabbit", "otter"]);
  const { apply, machines, pass } = cluster;
  machines.otter.killDaemon();
  machines.otter.install(features);
  await cluster.start("otter");
  await pass(5_000);
  for (const toml of [
    reader,
    'steps.a = { type = "plain", data = [] }',
    'command = "a"\n[[schedule]]\nwhen = "@yearly"\ndata = []',
  ])
    await expect(apply("job", toml)).rejects.toMatchObject({ code: "FEATURE_UNSUPPORTED" });
});

it.each([
  ['command = "a"\ndata = ["./images"]', "data"],
  ['command = "a"\ndata = ["cats", "dogs:cats"]', "data"],
  ['steps.a = { command = "a", data = ["cats@new"] }', "steps.a.data"],
  ['command = "a"\n[[schedule]]\nwhen = "@daily"\ndata = ["cats:/srv"]', "schedule[0].data"],
])("finds the mistake in %j", (toml, key) => {
  expect(loadType("job", Buffer.from(toml)).problems).toMatchObject([{ key }]);
});
