/**
 * Goal: after the loss of a quorum, `recover` and forced retries get all work to an end, and repeat
 * nothing that is known to have succeeded.
 * Method: three whole engines in virtual time, of which two lose their power for good.
 */
import { describe, expect, test } from "vitest";

import { after, range, startGroupCluster } from "../../support/group-cluster.ts";

const lost = ["otter", "badger"];

async function start() {
  const cluster = await startGroupCluster();
  const { at, machines, pass, runs, list } = cluster;
  await cluster.apply("db", 'command = "db"\nconcurrency = { limit = 4 }');
  return {
    ...cluster,
    async lose(names = lost) {
      for (const name of names) machines[name].cutPower();
      for (const name of names) await cluster.sees("rabbit", name, "dead");
    },
    async recover(names = lost) {
      const plan = await at((control) => control.recover(names));
      await cluster.until(
        "it is settled",
        async () => (await at((control) => control.recover([]))).remaining === 0,
      );
      return plan;
    },
    forceRetry: ({ id }, options = {}) =>
      at((control) => control.retry(id, "test", true, undefined, options)),
    succeeded: async (group) =>
      (await cluster.members(group, { states: ["SUCCESS"] })).map(({ item }) => item),
    repeated: () =>
      runs.map(({ label }) => label).filter((label, place, all) => all.indexOf(label) < place),
    async expectClean() {
      expect(await list({ states: ["HELD"], members: true })).toEqual([]);
      await pass(5_000);
      expect(await at(async (control) => control.pool("db"))).toMatchObject({
        holders: [],
        waiting: 0,
      });
    },
  };
}

describe("recover", () => {
  test("lets an array, its pool and its dependent go on under their ids", async () => {
    const {
      submit,
      job,
      script,
      pass,
      lose,
      recover,
      ended,
      retry,
      repeated,
      runs,
      at,
      expectClean,
    } = await start();
    script.db = { runMs: 3_000 };
    const array = await submit({ type: "db", ...range(100) });
    const next = await job("next", after("always", array));
    await pass(10_000);
    const cut = runs.filter(
      ({ node, endsAt }) => lost.includes(node) && endsAt > runs.at(-1).startedAt,
    );
    await lose();
    const preview = await at((control) => control.recover(lost, true));
    expect(preview).toMatchObject({
      nodes: lost,
      givenUp: { count: cut.length },
      rerun: { count: 0 },
    });
    expect(await at((control) => control.nodes())).toHaveLength(3);

    expect((await recover()).givenUp).toEqual(preview.givenUp);
    await pass(120_000);
    expect((await ended(next)).state).toBe("SUCCESS");
    expect([(await ended(array)).group.failed, repeated()]).toEqual([cut.length, []]);
    expect((await ended(await retry(array))).state).toBe("SUCCESS");
    expect(repeated().toSorted()).toEqual(cut.map(({ label }) => label).toSorted());
    await expectClean();
  });

  test("reruns what may rerun, and keeps the success of a task that ended here meanwhile", async () => {
    const { apply, submit, job, script, started, lose, recover, ended, labels } = await start();
    await apply("safe", 'command = "safe"\non_lost = "rerun"');
    Object.assign(script, { safe: { runMs: 9_000 }, here: { runMs: 9_000 } });
    const here = await job("here", { tags: ["rabbit"] });
    await started("here");
    await job("here", { tags: ["rabbit"] });
    const safe = await submit({ type: "safe" });
    await started("safe");
    await lose();
    expect(await recover()).toMatchObject({ running: { count: 2 }, rerun: { ids: [safe.id] } });
    expect([(await ended(here)).state, (await ended(safe)).state]).toEqual(["SUCCESS", "SUCCESS"]);
    expect(labels()).toEqual(["here", "here", "safe", "safe"]);
  });

  test("changes nothing if a node is alive, or if another is neither reachable nor named", async () => {
    const { job, at, lose } = await start();
    await job("later", { tags: ["nobody"] });
    const refusal = (names) =>
      at((control) => control.recover(names)).catch(({ message }) => message);
    expect(await refusal(lost)).toContain("otter is still running");
    await lose();
    expect(await refusal(["otter"])).toContain("cannot reach badger");
    expect(await at((control) => control.nodes())).toHaveLength(3);
  });

  test("finishes what `rm node` and `cancel --force` have left", async () => {
    const { submit, script, pass, lose, at, recover, list, expectClean } = await start();
    script.db = { runMs: 3_000 };
    await submit({ type: "db", ...range(100) });
    const [array] = await list({});
    await pass(5_000);
    await lose();
    for (const name of lost) await at((control) => control.removeNode(name));
    await at((control) => control.cancel(array.id, true));
    await pass(5_000);
    await expectClean();
    await recover();
    await pass(5_000);
    expect(await at((control) => control.previewRemoval([]))).toMatchObject({ votes: 0 });
  });
});

describe("a forced retry", () => {
  test("of an array keeps its successful members, and returns the permits", async () => {
    const {
      submit,
      script,
      pass,
      lose,
      at,
      forceRetry,
      succeeded,
      ended,
      runs,
      members,
      expectClean,
    } = await start();
    script.db = { runMs: 1_000 };
    const array = await submit({ type: "db", ...range(100) });
    await pass(10_000);
    await lose();
    for (const name of lost) await at((control) => control.removeNode(name));
    const kept = await succeeded(array);
    const { steps } = await forceRetry(array, { isDryRun: true });
    expect(steps).toMatchObject([{ members: { total: 100, kept: kept.length } }]);
    runs.length = 0;
    const copy = await forceRetry(array);
    expect(await ended(copy)).toMatchObject({ state: "SUCCESS", group: { succeeded: 100 } });
    expect([kept.length > 20, runs.length]).toEqual([true, 100 - kept.length]);
    expect(await members(copy, { states: ["SUCCESS"] })).toHaveLength(100);
    await expect(at((control) => control.remove(array.id, true))).rejects.toThrow(
      "remove that first",
    );
    await expectClean();
  });

  test("of a run keeps its steps, also nested ones, and says which have lost their outputs", async () => {
    const {
      apply,
      workflow,
      script,
      started,
      lose,
      forceRetry,
      ended,
      runs,
      labels,
      machines,
      pass,
    } = await start();
    await apply(
      "inner",
      '[steps]\nfirst = { command = "first" }\nslow = { command = "slow", needs = ["first"] }',
    );
    Object.assign(script, { make: { files: { out: "made" } }, slow: { runMs: 10_000 } });
    const run = await workflow(
      `[steps]
plain = { command = "plain" }
make = { command = "make", outputs = ["out"] }
nested = { type = "inner", needs = ["plain"] }
use = { command = "use", needs = ["make", "nested"] }`,
      {},
    );
    await started("slow");
    await pass(2_000);
    await lose();
    const make = runs.find(({ label }) => label === "make");
    const { outputs } = machines.rabbit.disk().get("task", make.id).decided.value.outcome;
    const isHere = await machines.rabbit.files().hasBlob(outputs.sha256);
    runs.length = 0;
    const copy = await forceRetry(run);
    expect(copy.steps.map(({ why }) => why)).toEqual([
      null,
      isHere ? null : "lost",
      "unfinished",
      "unfinished",
    ]);
    expect((await ended(copy)).state).toBe("SUCCESS");
    expect(labels().filter((label) => label !== "make")).toEqual(["slow", "use"]);
  });

  test.each([
    ["a step", 'command = "make"'],
    ["an array", 'command = "make", array = "1-2"'],
    ["a packed array", 'command = "make", array = "1-2", pack = 2'],
  ])("fails if it kept %s of a run that other nodes had removed", async (_case, make) => {
    const cluster = await start();
    const { at, ended, pass, step, until } = cluster;
    const run = await cluster.workflow(`[steps]
make = { ${make} }
use = { command = "use", needs = ["make"], approve = "Go on?" }`);
    await until("it asks", async () => (await step(run, "use"))?.approval);
    await pass(2_000);
    cluster.machines.rabbit.killDaemon();
    await cluster.sees("otter", "rabbit", "dead");
    await at((control) => control.cancel(run.id));
    await ended(run);
    await at((control) => control.remove(run.id));
    await pass(2_000);
    for (const name of lost) cluster.machines[name].killDaemon();
    await cluster.start("rabbit");
    await pass(60_000);
    const copy = await cluster.forceRetry(run);
    await cluster.start(...lost);
    await pass(30_000);
    await at((control) => control.answer(copy.id, { isApproved: true, by: "ann" }));

    expect((await ended(copy)).state).toBe("ERROR");
    expect((await step(copy, "use")).reason).toContain(`removed with ${run.id.slice(0, 8)}`);
  });

  test("does not depend on a run without members, which may be removed", async () => {
    const { workflow, until, step, lose, forceRetry, at, machines } = await start();
    const run = await workflow('[steps]\nuse = { command = "use", approve = "Go on?" }');
    await until("it asks", async () => (await step(run, "use"))?.approval);
    await lose();
    const copy = await forceRetry(run);
    await at((control) => control.remove(run.id, true));
    const { progress } = machines.rabbit.disk().get("task", copy.id).decided.spec;
    expect(progress).not.toHaveProperty("earlier");
  });

  test.each([
    ["no quorum", lost],
    ["a quorum", ["otter"]],
  ])("is followed by a dependent that has %s", async (_case, names) => {
    const { job, script, started, lose, forceRetry, ended, labels, at } = await start();
    script.first = { runMs: 10_000 };
    for (const name of ["rabbit", "badger"]) await at((control) => control.cordon(name, true));
    const first = await job("first");
    const second = await job("second", after("success", first));
    await started("first");
    await at((control) => control.cordon("rabbit", false));
    await lose(names);
    await forceRetry(first);
    const last = names === lost ? await forceRetry(second) : second;
    expect([(await ended(last)).state, labels()]).toEqual([
      "SUCCESS",
      ["first", "first", "second"],
    ]);
  });
});

test("a failed group is retried after its voters were evacuated and removed", async () => {
  const { job, script, ended, at, until, lose, retry, repeated } = await start();
  script["a/2"] = { exits: [1] };
  const array = await ended(await job("a", range(3)));
  await at((control) => control.evacuate(lost));
  for (const name of lost) {
    await until(
      "it is safe",
      async () => (await at((control) => control.evacuationProgress(name))).isSafe,
    );
  }
  await lose();
  for (const name of lost) await at((control) => control.removeNode(name));
  script["a/2"] = {};
  expect(await ended(await retry(array))).toMatchObject({ id: array.id, state: "SUCCESS" });
  expect(repeated()).toEqual(["a/2"]);
});

test("a dependent's retry takes its inputs from the retry of a dependency that had succeeded", async () => {
  const { job, script, ended, retry, read, runs } = await start();
  script.make = { files: { out: "old" }, result: "OLD=1" };
  script.use = { exits: [1] };
  const make = await job("make", { outputs: ["out"] });
  const use = await ended(await job("use", after("success", make)));
  script.make = { runMs: 2_000, files: { out: "new" }, result: "NEW=1" };
  await retry(make);
  await ended(await retry(use));
  const last = runs.at(-1);
  expect([last.label, await read(last, "inputs/make/out")]).toEqual(["use", "new"]);
  expect(Object.keys(last.environment).filter((name) => name.startsWith("MAKE_"))).toEqual([
    "MAKE_NEW",
  ]);
});
