/**
 * Goal: a dependent starts only when its condition is met, and otherwise ends and names the cause.
 * Method: whole engines in virtual time.
 */
import { describe, expect, test } from "vitest";

import { resultFileName } from "../../../../src/core/output/result.ts";
import { after, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { weekly } from "../../../support/retention.ts";

const alone = ["rabbit"];

test.each([
  ["success", [0, 0], "SUCCESS", null],
  ["success", [0, 1], "SKIPPED", /second \(\w{8}\) failed/],
  ["always", [0, 0], "SUCCESS", null],
  ["always", [1, 1], "SUCCESS", null],
  ["failure", [1, 0], "SUCCESS", null],
  ["failure", [0, 0], "SKIPPED", /first \(\w{8}\), second \(\w{8}\) did not fail/],
])("after %s of tasks that exit with %j: %s", async (on, [one, two], state, reason) => {
  const { script, job, ended, find, at, runsOf, pass } = await startGroupCluster(alone);
  script.first = { runMs: 1_000, exits: [one] };
  script.second = { runMs: 5_000, exits: [two] };
  const next = await job("next", after(on, await job("first"), await job("second")));
  expect(next).toMatchObject({ state: "BLOCKED", reason: expect.stringMatching(/first.*second/) });
  await pass(2_000);
  expect((await find(next)).reason).toMatch(/^waiting for second \(\w{8}\)$/);
  const why = await at((control) => control.why(next.id));
  expect(JSON.stringify(why)).toContain("second");

  const end = await ended(next);
  expect(end.state).toBe(state);
  expect(end.reason ?? "").toMatch(reason ?? "");
  const [{ endsAt }] = runsOf("second");
  const waited = runsOf("next").map(({ startedAt }) => startedAt >= endsAt);
  expect(waited).toEqual(state === "SUCCESS" ? [true] : []);
});

test("a chain is skipped as soon as one dependency fails, while another still runs", async () => {
  const { script, job, ended, find, labels } = await startGroupCluster();
  script.slow = { runMs: 600_000 };
  script.bad = { exits: [1] };
  const slow = await job("slow");
  const next = await job("next", after("success", slow, await job("bad")));
  const last = await job("last", after("success", next));
  expect(await ended(last)).toMatchObject({
    state: "SKIPPED",
    reason: expect.stringMatching(/next .* was skipped/),
  });
  expect((await find(slow)).state).toBe("RUNNING");
  expect(labels().toSorted()).toEqual(["bad", "slow"]);
});

test("a task submitted after its dependency failed does not run", async () => {
  const { script, job, ended, labels } = await startGroupCluster();
  script.bad = { exits: [1] };
  const bad = await ended(await job("bad"));
  for (const node of trio) {
    expect((await ended(await job("next", after("success", bad), node))).state).toBe("SKIPPED");
  }
  expect(labels()).toEqual(["bad"]);
});

test("a dependent waits for the retries of its dependency", async () => {
  const { script, job, ended, labels } = await startGroupCluster();
  script.flaky = { exits: [1, 1, 0] };
  const flaky = await job("flaky", { type: "stubborn" });
  const handler = await job("handler", after("failure", flaky));
  expect((await ended(await job("next", after("success", flaky)))).state).toBe("SUCCESS");
  expect((await ended(handler)).state).toBe("SKIPPED");
  expect(labels()).toEqual(["flaky", "flaky", "flaky", "next"]);
});

test("a task that is cancelled as its attempt fails does not start a failure handler", async () => {
  const { script, job, ended, started, at, pass, weather } = await startGroupCluster();
  script.flaky = { runMs: 4_000, exits: [1] };
  const flaky = await job("flaky", { retries: 1, tags: ["badger"] });
  const handler = await job("handler", after("failure", flaky));
  await started("flaky");
  // Its node hears of the cancellation only after the command has exited.
  for (const other of ["rabbit", "otter"]) weather.cut(other, "badger");
  await at((control) => control.cancel(flaky.id));
  await pass(5_000);
  weather.clear();
  expect(await ended(flaky)).toMatchObject({ state: "STOPPED", exitCode: 1 });
  expect((await ended(handler)).state).toBe("SKIPPED");
});

test("an unknown or repeated dependency is refused, and nothing is created", async () => {
  const { job, list } = await startGroupCluster();
  const known = await job("known");
  await expect(job("next", after("success", known, { id: "nightly" }))).rejects.toMatchObject({
    code: "TASK_UNKNOWN",
    message: expect.stringContaining("nightly"),
  });
  await expect(job("next", after("success", known, known))).rejects.toMatchObject({
    code: "FIELD_INVALID",
  });
  expect(await list({ members: true })).toHaveLength(1);
});

test("outputs and results reach a dependent after the node that made them is gone", async () => {
  const { script, job, ended, started, read, machines, at } = await startGroupCluster();
  script.build = { files: { "app.bin": "built", [resultFileName]: "VERSION=7\n" } };
  const build = await job("build", { tags: ["badger"], outputs: ["*.bin"] });
  expect((await ended(build)).result).toEqual({ VERSION: "7" });
  machines.badger.cutPower();
  for (const node of ["rabbit", "otter"]) {
    const { id } = await job(node, { tags: [node], ...after("success", build) });
    const run = await started(node);
    expect(run.environment).toMatchObject({ BUILD_VERSION: "7" });
    expect(await read(run, "inputs/build/app.bin")).toBe("built");
    expect((await at((control) => control.find(id))).after).toMatchObject([{ ended: true }]);
  }
});

test("a dependent of an array waits for every member, and gets their outputs", async () => {
  const { script, job, ended, started, read } = await startGroupCluster();
  for (let index = 1; index <= 6; index += 1) {
    script[`parts/${index}`] = { runMs: 1_000 * index, files: { out: `part ${index}` } };
  }
  const parts = await job("parts", { ...range(6), outputs: ["out"] });
  const join = await job("join", after("success", parts));
  const run = await started("join");
  expect(run.startedAt).toBeGreaterThanOrEqual((await started("parts/6")).endsAt);
  for (let index = 1; index <= 6; index += 1) {
    expect(await read(run, `inputs/parts/${index}/out`)).toBe(`part ${index}`);
  }
  expect((await ended(join)).state).toBe("SUCCESS");
});

test("an array with a dependency creates no member until it is met", async () => {
  const { script, job, ended, members, pass, runsOf } = await startGroupCluster();
  script.good = { runMs: 5_000, files: { [resultFileName]: "N=3\n" } };
  script.bad = { runMs: 5_000, exits: [1] };
  const met = await job("met", { ...range(3), ...after("success", await job("good")) });
  const unmet = await job("unmet", { ...range(3), ...after("success", await job("bad")) });
  await pass(3_000);
  expect([met.state, await members(met)]).toEqual(["BLOCKED", []]);
  expect(await ended(met)).toMatchObject({ state: "SUCCESS", group: { succeeded: 3 } });
  expect(runsOf("met").map(({ environment }) => environment.GOOD_N)).toEqual(["3", "3", "3"]);
  expect(await ended(unmet)).toMatchObject({ state: "SKIPPED", group: { skipped: 3 } });
  expect(await members(unmet)).toEqual([]);
});

describe("the retry of a skipped dependent", () => {
  test.each([
    ["a task", {}],
    ["an array", range(2)],
  ])("follows the retry of %s that it depends on", async (_, fields) => {
    const { script, job, ended, retry, runsOf } = await startGroupCluster();
    script.first = { exits: [1] };
    const first = await job("first", fields);
    const next = await ended(await job("next", after("success", first)));
    expect(next.state).toBe("SKIPPED");
    script.first = { runMs: 3_000 };
    await retry(first);
    const again = await retry(next);
    expect(again.state).toBe("BLOCKED");
    expect((await ended(again)).state).toBe("SUCCESS");
    expect(runsOf("next")[0].startedAt).toBeGreaterThanOrEqual(runsOf("first").at(-1).endsAt);
  });

  test("does not run if the dependency has not been retried", async () => {
    const { script, job, ended, retry, labels } = await startGroupCluster(alone);
    script.first = { exits: [1] };
    const next = await ended(await job("next", after("success", await job("first"))));
    expect((await ended(await retry(next))).state).toBe("SKIPPED");
    expect(labels()).toEqual(["first"]);
  });
});

test("the retry of a failed dependent keeps its inputs after the dependency is removed", async () => {
  const { script, job, ended, retry, at, runs, read } = await startGroupCluster();
  script.build = { files: { out: "built" } };
  script.next = { exits: [1] };
  const build = await job("build", { outputs: ["out"] });
  const next = await ended(await job("next", after("success", build)));
  await at((control) => control.remove(build.id));
  script.next = {};
  expect((await ended(await retry(next))).state).toBe("SUCCESS");
  expect(await read(runs.at(-1), "inputs/build/out")).toBe("built");
});

describe("removing a dependency strands nothing", () => {
  test.each([
    ["a task", {}],
    ["an array", range(3)],
  ])("rm of %s that is running", async (_, fields) => {
    const { script, job, ended, at, pass } = await startGroupCluster();
    script.slow = { runMs: 600_000 };
    const slow = await job("slow", fields);
    const strict = await job("strict", after("success", slow));
    const cleanup = await job("cleanup", after("always", slow));
    await pass(1_000);
    await at((control) => control.remove(slow.id), "otter");
    expect(await ended(strict)).toMatchObject({
      state: "SKIPPED",
      reason: expect.stringContaining("slow"),
    });
    expect((await ended(cleanup)).state).toBe("SUCCESS");
  });

  test("rm of a task that has succeeded, while another is awaited", async () => {
    const { script, job, ended, at, started, read } = await startGroupCluster();
    script.quick = { files: { out: "early" } };
    script.slow = { runMs: 20_000 };
    const quick = await job("quick", { outputs: ["out"] });
    await job("next", after("success", quick, await job("slow")));
    await ended(quick);
    await at((control) => control.remove(quick.id));
    expect(await read(await started("next"), "inputs/quick/out")).toBe("early");
  });

  test("retention, while the dependent is paused or waits for another task", async () => {
    const { script, job, at, age, started, read, ended } = await startGroupCluster(trio, weekly);
    script.quick = { runMs: 2_000, files: { out: "early" } };
    const quick = await job("quick", { outputs: ["out"] });
    const gate = await job("gate", { tags: ["nowhere"] });
    const paused = await job("paused", after("success", quick));
    await at((control) => control.pause(paused.id));
    await job("gated", {
      after: [...after("success", quick).after, ...after("always", gate).after],
    });
    await ended(quick);
    await age(8);
    await at((control) => control.resume(paused.id));
    await at((control) => control.cancel(gate.id));
    for (const label of ["paused", "gated"]) {
      expect(await read(await started(label), "inputs/quick/out")).toBe("early");
    }
  });
});

describe("a dependency's name", () => {
  const named = (task: string) => after("success", { id: task });

  test("means the newest task of that name, even if another node has just accepted it", async () => {
    const { job, pass } = await startGroupCluster([...trio, "heron", "stoat"]);
    for (let day = 1; day <= 5; day += 1) {
      const newest = await job("export", {}, "rabbit");
      const next = await job("next", named("export"), "stoat");
      expect(next.after).toMatchObject([{ id: newest.id, name: "export" }]);
      await pass(1_000);
    }
  });

  test("is still ambiguous if it is also the key of another task", async () => {
    const { job } = await startGroupCluster(alone);
    await job("export");
    await job("other", { key: "export" });
    await expect(job("next", named("export"))).rejects.toMatchObject({ code: "ID_AMBIGUOUS" });
  });

  test("with a prefix from Slurm is explained", async () => {
    const { job } = await startGroupCluster(alone);
    await expect(job("next", named("afterok:a"))).rejects.toThrow("leave out afterok:");
    await expect(job("next", named("afterany:a"))).rejects.toThrow("--after-any");
  });
});

test("a task that is skipped names an older success with its dependency's name", async () => {
  const { script, job, ended } = await startGroupCluster(alone);
  script.ft = { exits: [0] };
  await ended(await job("ft", { name: "ft" }));
  const good = await ended(await job("ft", { name: "ft" }));
  script.bad = { exits: [1] };
  await ended(await job("bad", { name: "ft" }));
  const next = await ended(await job("next", { after: [{ task: "ft", on: "success" }] }));
  expect(next.state).toBe("SKIPPED");
  expect(next.reason).toContain(`--after ${good.id.slice(0, 8)}`);
});
