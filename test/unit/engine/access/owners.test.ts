/** Goal: work keeps its owner, and records who changed it. Method: three nodes in virtual time. */
import { expect, it } from "vitest";

import { range, startGroupCluster } from "../../../support/group-cluster.ts";

async function start() {
  const cluster = await startGroupCluster();
  const as = (actor, act, node?) =>
    cluster.at((control) => act(control.actingAs(actor, control)), node);
  return { ...cluster, as };
}

const plain = { type: "plain", environment: {}, tags: [], files: [] };

it("gives nested members, cleanups and retries the owner of the submission", async () => {
  const { as, apply, workflow, job, script, ended, list, restartAll } = await start();
  script.fail = { exits: [1] };
  await apply("tidy", 'command = "fail"\n[cleanup]\ncommand = "sweep"');
  const run = await workflow('[steps.x]\ntype = "tidy"', { owner: "one", ...range(2) });
  for (const task of [run, await job("fail", { owner: "one" })]) {
    await ended(task);
    await ended(await as({ owner: "two" }, (api) => api.retry(task.id, "laptop")));
  }
  await restartAll();
  const all = await list({ members: true }, "otter");
  expect(all.filter(({ cleanupOf }) => cleanupOf)).toHaveLength(4);
  expect(new Set(all.map(({ owner }) => owner))).toEqual(new Set(["one"]));
  expect(await list({ members: true, owners: ["one"] })).toHaveLength(all.length);
  expect(await list({ members: true, owners: ["test", "two"] })).toEqual([]);
  const retried = { action: "retried", by: "two" };
  expect(all.flatMap(({ actions }) => actions)).toMatchObject([retried, retried]);
});

it("records the last caller of each action on every node, and no refused one", async () => {
  const { as, job, find, pass } = await start();
  const { id } = await job("a", { tags: ["nowhere"] });
  await as({ owner: "one" }, (api) => api.edit(id, { name: "b" }));
  await as({ owner: "one" }, (api) => api.pause(id));
  await pass(1_000);
  await as({ owner: "two" }, (api) => api.edit(id, { name: "c" }), "otter");
  await as({ owner: "two" }, (api) => api.cancel(id), "otter");
  await pass(1_000);
  await expect(as({ owner: "one" }, (api) => api.cancel(id))).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
  await pass(1_000);
  const { actions } = await find({ id }, "badger");
  expect(actions.map(({ action, by }) => `${action} ${by}`)).toEqual([
    "paused one",
    "edited two",
    "cancelled two",
  ]);
});

it("takes the submitter of an older task for its owner, and `local` for any local caller", async () => {
  const { as, at } = await start();
  const { task } = await at((control) => control.submit(plain, "local"));
  expect(task.owner).toBe("local");
  expect(await as({ owner: "root", isLocal: true }, (api) => api.count({ mine: true }))).toBe(1);
  expect(await as({ owner: "root" }, (api) => api.count({ mine: true }))).toBe(0);
});

it("holds a token to its priority in submissions, types, edits and retries", async () => {
  const { as, apply, job, ended } = await start();
  const limited = (act) => as({ owner: "one", maxPriority: 0 }, act);
  await apply("urgent", 'command = "x"\npriority = 9');
  const { task } = await limited((api) =>
    api.submit({ ...plain, type: "urgent", tags: ["nowhere"] }, "one"),
  );
  expect(task.priority).toBe(0);
  const { id } = await ended(await job("a", { priority: 1 }));
  for (const act of [
    (api) => api.submit({ ...plain, priority: 1 }, "one"),
    (api) => api.edit(task.id, { priority: 1 }),
    (api) => api.retry(id, "one"),
  ])
    await expect(limited(act)).rejects.toMatchObject({ code: "SCOPE_EXCEEDED" });
  const lowered = await limited((api) =>
    api.retry(id, "one", false, undefined, { edit: { priority: 0 } }),
  );
  expect(lowered.priority).toBe(0);
});

it("lowers the priority of steps, at any depth", async () => {
  const { as, apply, ended, list } = await start();
  await apply("inner", '[steps.a]\ncommand = "x"\npriority = 9');
  await apply("outer", '[steps.b]\ntype = "inner"');
  const { task } = await as({ owner: "one", maxPriority: 1 }, (api) =>
    api.submit({ ...plain, type: "outer" }, "one"),
  );
  await ended(task);
  expect((await list({ members: true })).map(({ priority }) => priority)).toEqual([0, 0, 0]);
});

it("says whose task a key or an ambiguous name has found", async () => {
  const { as, job, find } = await start();
  const submit = (owner) =>
    as({ owner }, (api) => api.submit({ ...plain, name: "a", key: "k" }, owner));
  await submit("one");
  expect((await submit("one")).warnings).toEqual([]);
  expect((await submit("two")).warnings).toEqual([expect.stringContaining("belongs to one")]);
  await job("a", { owner: "two" });
  await expect(find({ id: "a" })).rejects.toThrow(/of two .* of one /);
});

it("gives a name to the caller's own task, and a dependency to their newest", async () => {
  const { as, at, job, pass } = await start();
  const idFor = (owner, name = "nb") => at((control) => control.idFor({ owner }, name));
  const dependencyOf = async (owner) => {
    const after = [{ task: "nb", on: "always" }];
    return (await as({ owner }, (api) => api.submit({ ...plain, after }, owner))).task.after[0].id;
  };
  const ids = [];
  for (const owner of ["one", "two", "two", "three"]) {
    ids.push((await job("nb", { owner })).id);
    await pass(1_000);
  }
  expect([await idFor("one"), await idFor("one", "name:nb")]).toEqual([ids[0], ids[0]]);
  const own = { code: "ID_AMBIGUOUS", details: { candidates: [ids[2], ids[1]] } };
  await expect(idFor("two")).rejects.toMatchObject(own);
  await expect(idFor("four")).rejects.toMatchObject({ details: { candidates: ids.toReversed() } });
  for (const [owner, place] of Object.entries({ one: 0, two: 2, four: 3 }))
    expect(await dependencyOf(owner)).toBe(ids[place]);
  await job("other", { owner: "two", key: "nb" });
  await expect(idFor("one")).rejects.toMatchObject({ code: "ID_AMBIGUOUS" });
});

it("sums up what each owner runs, has waiting and has used", async () => {
  const { at, job, script, ended, pass, restartAll } = await start();
  script.a = { runMs: 18_000, exits: [1, 0] };
  script.b = { runMs: 600_000 };
  await ended(await job("a", { owner: "one", retries: 1 }));
  await restartAll();
  await job("b", { owner: "two", ...range(500) });
  await pass(36_000);
  expect(await at((control) => control.owners())).toEqual([
    { name: "one", running: 0, waiting: 0, cpuHours: expect.closeTo(0.01, 3), gpuHours: 0 },
    { name: "two", running: 6, waiting: 494, cpuHours: expect.closeTo(0.06, 2), gpuHours: 0 },
  ]);
});

it("lists the other owners who edited or retried a task, also in later copies", async () => {
  const { as, job, ended, find } = await start();
  const { id } = await job("a", { owner: "one", tags: ["nowhere"] });
  const edit = (owner, change) => as({ owner }, (api) => api.edit(id, change));
  const retry = async (owner, task) => ended(await as({ owner }, (api) => api.retry(task.id, "t")));
  expect(await edit("one", { name: "b" })).not.toHaveProperty("editors");
  expect(await edit("two", { name: "c" })).toMatchObject({ editors: ["two"], revision: 2 });
  await ended(await edit("two", { tags: [] }));
  expect((await retry("one", await retry("three", { id }))).editors).toEqual(["two", "three"]);
  expect((await find({ id }, "otter")).editors).toEqual(["two"]);
});

it("lists those who retried a group under its own id", async () => {
  const { as, job, workflow, script, ended } = await start();
  script.fail = { exits: [1] };
  const run = await workflow('[steps.x]\ncommand = "fail"', { owner: "one" });
  for (const group of [run, await job("fail", { owner: "one", ...range(2) })]) {
    await ended(group);
    for (const owner of ["two", "one"])
      await ended(await as({ owner }, (api) => api.retry(group.id, "t")));
    expect((await ended(group)).editors).toEqual(["two"]);
  }
});

it("ends a full list of editors with a star", async () => {
  const { as, job, find } = await start();
  const { id } = await job("a", { tags: ["nowhere"] });
  const owners = Array.from({ length: 18 }, (_, index) => `user${index}`);
  for (const owner of owners) await as({ owner }, (api) => api.edit(id, { name: owner }));
  expect((await find({ id })).editors).toEqual([...owners.slice(0, 16), "*"]);
});
