/**
 * Goal: the features of workflows still work where they meet each other, schedules, pools and
 * restricted tokens. Most situations are from bug reports against other workflow tools.
 * Method: whole engines in virtual time. A step's command is only its label.
 */
import { describe, expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { after, mostAtOnce, startGroupCluster } from "../../../support/group-cluster.ts";

const release = `max_runs = 1
[steps]
up = { command = "up" }
docs = { command = "docs", needs = ["up"] }
ship = { command = "ship", needs = ["up"], approve = "Ship?" }
down = { command = "down", needs = ["ship", "docs"], if = "always" }`;

async function start() {
  const cluster = await startGroupCluster();
  const asked = (run) =>
    cluster.until("it asks", async () => {
      const { approval } = await cluster.step(run, "ship");
      return approval?.answer === null;
    });
  async function approve(run): Promise<void> {
    await asked(run);
    await cluster.at((control) => control.answer(run.id, { isApproved: true, by: "ann" }));
  }
  return { ...cluster, asked, approve };
}

describe("a run that waits for approval", () => {
  test("goes on with its other steps, and keeps the next run out", async () => {
    const { workflow, submit, asked, approve, ended, labels, pass } = await start();
    const first = await workflow(release);
    await asked(first);
    const second = await submit({ type: "flow" });
    await pass(60_000);
    expect(labels()).toEqual(["up", "docs"]);
    for (const run of [first, second]) await approve(run);
    expect((await ended(second)).state).toBe("SUCCESS");
  });

  test.each([
    ["cancel", (control, id) => control.cancel(id), []],
    ["cancel --teardown", (control, id) => control.teardown(id), ["down"]],
    ["rm", (control, id) => control.remove(id), []],
  ])("lets the next run in after %s, also if it was paused", async (_command, stop, last) => {
    const { workflow, submit, asked, at, labels, pass } = await start();
    const first = await workflow(release);
    await asked(first);
    await pass(5_000);
    await at((control) => control.pause(first.id));
    const second = await submit({ type: "flow" });
    await at((control) => stop(control, first.id));
    await asked(second);
    expect(labels().slice(0, 3 + last.length)).toEqual(["up", "docs", ...last, "up"]);
  });

  test.each([false, true])("times out (paused: %s), and asks again in a retry", async (paused) => {
    const { workflow, asked, approve, ended, retry, at, find, labels, pass } = await start();
    const run = await workflow(`run_timeout = "1m"\n${release}`);
    await asked(run);
    await pass(5_000);
    if (paused) await at((control) => control.pause(run.id));
    await pass(60_000);
    expect((await find(run)).state).toBe("TIMEDOUT");
    expect([(await ended(run)).state, labels()]).toEqual(["TIMEDOUT", ["up", "docs", "down"]]);
    const late = at((control) => control.answer(run.id, { isApproved: true, by: "ann" }));
    await expect(late).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
    await approve(await retry(run));
    expect([(await ended(run)).state, labels().slice(3)]).toEqual(["SUCCESS", ["ship", "down"]]);
  });

  test("makes its schedule skip ticks, until it is answered", async () => {
    const { apply, at, approve, pass, list, runsOf } = await start();
    await apply("flow", release);
    const task = { type: "flow", environment: {}, tags: [], files: [] };
    const definition = { ...scheduleDefaults, when: "@every 20s", task };
    await at((control) => control.setSchedule("job", { definition }, "test"));
    await pass(70_000);
    const runs = await list({ schedule: "job" });
    expect(runs).toHaveLength(1);
    await approve(runs[0]);
    await pass(30_000);
    expect([runsOf("ship").length, runsOf("up").length]).toEqual([1, 2]);
  });

  test("holds no permit of its step's pool", async () => {
    const { workflow, submit, asked, approve, ended, runs, script } = await start();
    script.ship = { runMs: 5_000 };
    const first = await workflow(`concurrency = { pool = "prod", limit = 1 }
[steps]
ship = { command = "ship", approve = "Ship?" }`);
    await asked(first);
    const [second, third] = [await submit({ type: "flow" }), await submit({ type: "flow" })];
    for (const run of [second, third]) await approve(run);
    for (const run of [second, third]) expect((await ended(run)).state).toBe("SUCCESS");
    expect([runs.length, mostAtOnce(runs)]).toEqual([2, 1]);
  });

  test("is asked again in a restricted token's retry", async () => {
    const { apply, at, asked, approve, ended, script, runsOf, pass } = await start();
    script.ship = { exits: [1] };
    await apply("flow", release);
    const asToken = (act) => at((control) => act(control.restrictedTo(["flow"])));
    const submission = { type: "flow", environment: {}, tags: [], files: [] };
    const { task: run } = await asToken((control) => control.submit(submission, "ci"));
    await approve(run);
    await ended(run);
    await asToken((control) => control.retry(run.id, "ci"));
    await asked(run);
    await pass(30_000);
    expect(runsOf("ship")).toHaveLength(1);
  });
});

describe("a chain of arrays", () => {
  const chain = (keys: string) => `[steps]
list = { command = "list" }
a = { command = "a", each = { step = "list", file = "items" }${keys} }
b = { command = "b", each = { follow = "a" } }
c = { command = "c", each = { follow = "b" } }
join = { command = "join", needs = ["c"] }
tidy = { command = "tidy", needs = ["join"], if = "always" }`;

  test.each([
    ["has no items", "", "", ["list", "join", "tidy"]],
    ["is skipped by only_if", "x\n", ', only_if = { LIST_GO = "yes" }', ["list", "tidy"]],
  ])("succeeds if its first one %s", async (_case, items, keys, expected) => {
    const { workflow, script, ended, labels } = await start();
    script.list = { files: { items }, result: "GO=no" };
    const { state } = await ended(await workflow(chain(keys)));
    expect([state, labels()]).toEqual(["SUCCESS", expected]);
  });

  test("runs fewer and other items after a retry from the step that lists them", async () => {
    const { workflow, script, ended, retryWith, runs, runsOf, labels, read } = await start();
    Object.assign(script, { list: { files: { items: "x\ny\nz\n" } }, "b/y": { exits: [1] } });
    const run = await ended(await workflow(chain("")));
    runs.length = 0;
    script.list = { files: { items: "z\n" } };
    expect((await ended(await retryWith(run, { from: ["list"] }))).state).toBe("SUCCESS");
    expect(labels()).toEqual(["list", "a/z", "b/z", "c/z", "join", "tidy"]);
    const table = await read(runsOf("join")[0], "blanket.inputs/c.tsv");
    expect(table).toBe("index\tstate\titem\n1\tSUCCESS\tz\n");
  });
});

test("a retry of nested runs leaves their skipped steps skipped", async () => {
  const { apply, workflow, script, ended, retry, runs, labels } = await start();
  await apply(
    "inner",
    `[steps]
check = { command = "check" }
fix = { command = "fix", needs = ["check"], only_if = { CHECK_BAD = "yes" } }
load = { command = "load", needs = ["check"] }`,
  );
  Object.assign(script, { "check/x": { result: "BAD=yes" }, load: { exits: [1] } });
  const run = await ended(await workflow('[steps]\nall = { type = "inner", each = ["x", "y"] }'));
  expect(labels().filter((label) => label.startsWith("fix"))).toEqual(["fix/x"]);
  runs.length = 0;
  script.load = {};
  expect((await ended(await retry(run))).state).toBe("SUCCESS");
  expect(labels().toSorted()).toEqual(["load/x", "load/y"]);
});

test("a retry of a run keeps the results of the run's own dependency", async () => {
  const { job, workflow, script, ended, retry, runsOf } = await start();
  Object.assign(script, { build: { result: "TAG=7" }, use: { exits: [1] } });
  const build = await job("build");
  const run = await workflow('[steps]\nuse = { command = "use" }', after("success", build));
  await ended(await retry(await ended(run)));
  expect(runsOf("use").map(({ environment }) => environment.BUILD_TAG)).toEqual(["7", "7"]);
});
