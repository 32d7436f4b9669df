/**
 * Goal: the steps of a workflow run once each, in order and with their inputs, and a retry resumes.
 * Method: whole engines in virtual time. A step's command is only its label.
 */
import { describe, expect, test } from "vitest";

import { resultFileName } from "../../../../src/core/output/result.ts";
import { after, range, startGroupCluster } from "../../../support/group-cluster.ts";

const alone = ["rabbit"];

const fan = `[steps]
list = { command = "list" }
work = { command = "work", needs = ["list"], array = "1-3", retry = { attempts = 2, delay = "5s" } }
side = { command = "side", needs = ["list"] }
join = { command = "join", needs = ["work", "side"] }
tidy = { command = "tidy", needs = ["join"], if = "always" }`;

test("a join waits for a member's retries, and then runs once", async () => {
  const { script, workflow, ended, runsOf, steps, pass } = await startGroupCluster();
  script["work/2"] = { exits: [1, 0] };
  const run = await workflow(fan);
  await pass(1_500);
  expect(await steps(run)).toMatchObject({ side: "SUCCESS", work: "RUNNING", join: "BLOCKED" });
  expect(await ended(run)).toMatchObject({
    state: "SUCCESS",
    group: { kind: "workflow", total: 5, succeeded: 5 },
  });
  expect([runsOf("work").length, runsOf("join").length]).toEqual([4, 1]);
  expect(runsOf("join")[0].startedAt).toBeGreaterThanOrEqual(runsOf("work").at(-1).endsAt);
});

test("an always step runs after successful, failed and skipped steps", async () => {
  const { script, workflow, ended, labels, steps } = await startGroupCluster();
  script.bad = { exits: [1] };
  const run = await workflow(`[steps]
good = { command = "good" }
bad = { command = "bad" }
stranded = { command = "stranded", needs = ["bad"] }
unneeded = { command = "unneeded", needs = ["good"], if = "failure" }
alert = { command = "alert", needs = ["good", "bad"], if = "failure" }
tidy = { command = "tidy", needs = ["good", "bad", "stranded", "unneeded"], if = "always" }`);
  expect(await ended(run)).toMatchObject({
    state: "ERROR",
    reason: expect.stringMatching(/^bad /),
    group: { succeeded: 3, failed: 1, skipped: 2 },
  });
  expect(labels().toSorted()).toEqual(["alert", "bad", "good", "tidy"]);
  expect(await steps(run)).toMatchObject({ stranded: "SKIPPED", unneeded: "SKIPPED" });
});

test("a run succeeds if only its failure handler was skipped", async () => {
  const { workflow, ended } = await startGroupCluster(alone);
  const run = await workflow(`[steps]
good = { command = "good" }
alert = { command = "alert", needs = ["good"], if = "failure" }`);
  expect(await ended(run)).toMatchObject({ state: "SUCCESS", group: { skipped: 1 } });
});

test("the join of an empty array runs", async () => {
  const { workflow, ended, labels } = await startGroupCluster();
  const run = await workflow(`[steps]
work = { command = "work", each = [], outputs = ["out"] }
join = { command = "join", needs = ["work"] }`);
  expect([(await ended(run)).state, labels()]).toEqual(["SUCCESS", ["join"]]);
});

test("outputs and results travel between nodes, and a missing output fails its step", async () => {
  const { script, workflow, ended, started, read, steps } = await startGroupCluster();
  script.make = { files: { out: "made", [resultFileName]: "COUNT=2\n" } };
  const run = await workflow(`[steps]
make = { command = "make", tags = ["otter"], outputs = ["out"] }
use = { command = "use", tags = ["badger"], needs = ["make"], outputs = ["missing"] }
last = { command = "last", needs = ["use"] }`);
  const use = await started("use");
  expect(use).toMatchObject({ node: "badger", environment: { MAKE_COUNT: "2" } });
  expect(await read(use, "inputs/make/out")).toBe("made");
  await ended(run);
  expect(await steps(run)).toEqual({ make: "SUCCESS", use: "ERROR", last: "SKIPPED" });
});

test.each([
  ['a = { command = "a", needs = ["b"] }\nb = { command = "b", needs = ["a"] }', /a.*b.*a|b.*a.*b/],
  ['a = { command = "a", needs = ["biuld"] }', /biuld/],
  ['a = { command = "a" }\nb = { type = "absent", needs = ["a"] }', /absent/],
  ['a = { command = "a" }\nb = { type = "flow" }', /flow/],
  ['a = { command = "a", array = "1-999999999" }', /999999999/],
])("%j is refused, and nothing is created", async (steps, named) => {
  const { workflow, list } = await startGroupCluster(alone);
  await expect(workflow(`[steps]\n${steps}`)).rejects.toThrow(named);
  expect(await list({ members: true })).toEqual([]);
});

describe("retry", () => {
  test("resumes at the failed members, reruns later steps and survives restarts", async () => {
    const { script, workflow, ended, retry, runs, labels, restartAll, members } =
      await startGroupCluster();
    script["work/2"] = { exits: [1] };
    const run = await workflow(fan);
    expect((await ended(run)).group).toMatchObject({ succeeded: 3, failed: 1, skipped: 1 });
    runs.length = 0;
    script["work/2"] = { runMs: 10_000 };
    await restartAll();
    expect((await retry(run)).id).toBe(run.id);
    await restartAll();
    expect(await ended(run)).toMatchObject({ state: "SUCCESS", group: { succeeded: 5 } });
    expect(labels()).toEqual(["work/2", "join", "tidy"]);
    expect(await members(run, { retried: false })).toHaveLength(7);
    expect(await members(run, { step: "tidy" })).toHaveLength(2);
  });

  test("gives the join the outputs of both rounds", async () => {
    const { script, workflow, ended, retry, started, read } = await startGroupCluster();
    script.work = { files: { out: "first" } };
    script["work/2"] = { exits: [1] };
    const run = await ended(
      await workflow(`[steps]
work = { command = "work", array = "1-2", outputs = ["out"] }
join = { command = "join", needs = ["work"] }`),
    );
    script["work/2"] = { files: { out: "second" } };
    await retry(run);
    const join = await started("join");
    expect(await read(join, "inputs/work/1/out")).toBe("first");
    expect(await read(join, "inputs/work/2/out")).toBe("second");
  });

  test("of an array of workflows repeats only the step that failed", async () => {
    const { script, workflow, ended, retry, runs, labels } = await startGroupCluster();
    script["b/2"] = { exits: [1] };
    const toml = '[steps]\na = { command = "a" }\nb = { command = "b", needs = ["a"] }';
    const run = await ended(await workflow(toml, range(2)));
    expect(run).toMatchObject({ state: "ERROR", group: { succeeded: 1, failed: 1 } });
    runs.length = 0;
    script["b/2"] = {};
    expect((await ended(await retry(run))).state).toBe("SUCCESS");
    expect(labels()).toEqual(["b/2"]);
  });
});

test("a nested workflow passes its outputs on, to a step and to a dependent", async () => {
  const { script, apply, workflow, job, started, read } = await startGroupCluster();
  script.make = { files: { out: "made" } };
  await apply("inner", '[steps]\nmake = { command = "make", outputs = ["out"] }');
  const run = await workflow(`[steps]
sub = { type = "inner" }
use = { command = "use", needs = ["sub"] }`);
  await job("next", after("success", run));
  expect(await read(await started("use"), "inputs/sub/make/out")).toBe("made");
  expect(await read(await started("next"), "inputs/flow/sub/make/out")).toBe("made");
});

describe("a sensor", () => {
  const sensing = `[steps]
load = { wait_for = "probe", poll = "10s", timeout = "1m", command = "load" }`;

  test("holds no slot between its tries", async () => {
    const cluster = await startGroupCluster(alone, { slots: 1 });
    cluster.script.probe = { exits: [1, 1, 0] };
    const run = await cluster.workflow(sensing);
    await cluster.started("probe");
    await cluster.job("other");
    expect((await cluster.ended(run)).state).toBe("SUCCESS");
    expect(cluster.labels()).toEqual(["probe", "other", "probe", "probe", "load"]);
    const [first, second] = cluster.runsOf("probe");
    expect(second.startedAt - first.endsAt).toSatisfy((ms) => ms >= 9_999 && ms < 11_000);
  });

  test("fails its step at the timeout, and a retry waits again", async () => {
    const { script, workflow, ended, runsOf, retry } = await startGroupCluster(alone);
    script.probe = { exits: [1] };
    const run = await ended(await workflow(sensing));
    expect([run.state, runsOf("load")]).toEqual(["ERROR", []]);
    script.probe = { exits: [1, 0] };
    expect((await ended(await retry(run))).state).toBe("SUCCESS");
    expect(runsOf("load")).toHaveLength(1);
  });
});

test("creates skips the members whose product exists, as a success", async () => {
  const { machines, restartAll, workflow, ended, labels } = await startGroupCluster(alone);
  machines.rabbit.files().pathExists = async (path) => path === "/data/1";
  await restartAll();
  const run = await workflow(`[steps]
work = { command = "work", array = "1-2", creates = "/data/{{.BLANKET_ITEM}}" }
join = { command = "join", needs = ["work"] }`);
  expect([(await ended(run)).state, labels()]).toEqual(["SUCCESS", ["work/2", "join"]]);
});
