/**
 * Goal: conditions, approvals, teardowns and the limits of a run do what their keys say.
 * Method: whole engines in virtual time. A step's command is only its label.
 */
import { describe, expect, test } from "vitest";

import { defaultEvents } from "../../../../src/core/spec/notify-rule.ts";
import { mostAtOnce, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const alone = ["rabbit"];

test("a step that may fail is shown as failed, lets the run succeed, and is not retried", async () => {
  const { script, workflow, ended, steps, retry, labels } = await startGroupCluster(alone);
  Object.assign(script, { lint: { exits: [1] }, smoke: { exits: [1] } });
  const run = await workflow(`[steps]
lint = { command = "lint", allow_failure = true }
deploy = { command = "deploy", needs = ["lint"] }
undo = { command = "undo", needs = ["lint", "deploy"], if = "failure" }
smoke = { command = "smoke", needs = ["deploy"] }`);
  expect((await ended(run)).reason).toMatch(/^smoke did not/);
  script.smoke = {};
  expect((await ended(await retry(run))).state).toBe("SUCCESS");
  expect(labels()).toEqual(["lint", "deploy", "smoke", "smoke"]);
  expect(await steps(run)).toMatchObject({ lint: "ERROR", undo: "SKIPPED" });
});

test.each([
  ["CHANGED=yes", ["check", "wait", "build", "ship", "tidy"]],
  ["CHANGED=no", ["check", "tidy"]],
  ["OTHER=yes", ["check", "tidy"]],
])("only_if after the result %s", async (result, expected) => {
  const { script, workflow, ended, labels, step } = await startGroupCluster();
  script.check = { result };
  const run = await workflow(`environment.default = [{ name = "ENV", value = "prod" }]
[steps]
check = { command = "check" }
ship = { command = "ship", needs = ["build"] }
tidy = { command = "tidy", needs = ["ship"], if = "always" }
[steps.build]
command = "build"
wait_for = "wait"
needs = ["check"]
only_if = { CHECK_CHANGED = "yes", ENV = ["test", "prod"] }`);
  expect((await ended(run)).state).toBe("SUCCESS");
  expect(labels()).toEqual(expected);
  const { reason } = await step(run, "build");
  expect(reason?.includes('only if CHECK_CHANGED is "yes"') ?? false).toBe(expected.length === 2);
});

test("only_if reads the step's own variables, also those with placeholders", async () => {
  const { script, workflow, ended, labels } = await startGroupCluster(alone);
  script.check = { result: "CHANGED=yes" };
  const run = await workflow(`steps.check.command = "check"
[steps.build]
command = "build"
needs = ["check"]
environment.default = [{ name = "GO", value = "{{.CHECK_CHANGED}}" }]
only_if = { GO = "yes" }`);
  expect([(await ended(run)).state, labels()]).toEqual(["SUCCESS", ["check", "build"]]);
});

test.each([
  ['matrix = { OS = ["a", "b"] }', "OS"],
  ['each = { file = "hosts.csv" }', "OS"],
  ['each = ["a", "b"]', "BLANKET_ITEM"],
])("only_if on a variable of `%s` fails the step instead of skipping it", async (items, name) => {
  const { workflow, ended, upload, step } = await startGroupCluster(alone);
  const files = [await upload("hosts.csv", "host,OS\nx,a\n")];
  const toml = `[steps]\nb = { command = "b", ${items}, only_if = { ${name} = "a" } }`;
  const run = await ended(await workflow(toml, { files }));
  expect(run.state).toBe("ERROR");
  expect((await step(run, "b")).reason).toContain(`${name} differs between its members`);
});

describe("an approval", () => {
  const deploy = `[steps]
build = { command = "build" }
deploy = { command = "deploy", needs = ["build"], approve = "Deploy {{.BUILD_TAG}}?" }
tidy = { command = "tidy", needs = ["deploy"], if = "always" }`;

  async function start() {
    const sent = [];
    const channels = { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } };
    const courier = { send: async (_channel, message) => void sent.push(message) };
    const cluster = await startGroupCluster(trio, { channels, courier, slots: 1 });
    cluster.script.build = { result: "TAG=1.4" };
    const answer = ({ id }, isApproved: boolean, step?: string) =>
      cluster.at((control) => control.answer(id, { isApproved, by: "ann", step }), "badger");
    const asked = (run) =>
      cluster.until("it asks", async () =>
        (await cluster.find(run)).reason?.includes("Deploy 1.4?"),
      );
    return { ...cluster, answer, asked, sent, notify: { on: defaultEvents, to: ["ops"] } };
  }

  test("holds the step through a restart, tells a channel, and records who approved", async () => {
    const { workflow, asked, answer, ended, step, labels, restartAll, pass, sent, notify } =
      await start();
    const run = await workflow(deploy, { notify });
    await asked(run);
    await pass(10_000);
    await restartAll();
    await pass(60_000);
    expect(labels()).toEqual(["build"]);
    expect(sent).toMatchObject([
      { event: "approval", title: expect.stringContaining("Deploy 1.4?") },
    ]);
    expect((await step(run, "deploy")).state).toBe("BLOCKED");
    await answer(run, true);
    await expect(answer(run, false)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
    expect((await ended(run)).state).toBe("SUCCESS");
    expect((await step(run, "deploy")).approval).toMatchObject({ answer: "approved", by: "ann" });
  });

  test("that is rejected fails the run, and is asked for again by a retry", async () => {
    const { workflow, asked, answer, ended, step, labels, retry, pass, sent, notify } =
      await start();
    const run = await workflow(deploy, { notify: { ...notify, on: ["approval"] } });
    await asked(run);
    await pass(10_000);
    await answer(run, false, "deploy");
    expect((await ended(run)).state).toBe("ERROR");
    expect(await step(run, "deploy")).toMatchObject({
      state: "STOPPED",
      reason: "rejected by ann",
    });
    await asked(await retry(run));
    await pass(70_000);
    expect(sent.map(({ event }) => event)).toEqual(["approval", "approval"]);
    await answer(run, true);
    await ended(run);
    expect(labels()).toEqual(["build", "tidy", "deploy", "tidy"]);
  });

  test("in nested runs is answered through the outer one, by its path", async () => {
    const { apply, workflow, asked, answer, ended, labels, pass, sent, notify } = await start();
    await apply("inner", deploy);
    const run = await workflow('[steps]\nsite = { type = "inner", each = ["a", "b"] }', { notify });
    await asked(run);
    await pass(70_000);
    expect(sent.map(({ event }) => event)).toEqual(["approval", "approval"]);
    await expect(answer(run, true, "deploy")).rejects.toThrow("site/1/deploy, site/2/deploy");
    await answer(run, true, "site/2/deploy");
    await answer(run, false);
    await ended(run);
    expect(labels().filter((label) => label.startsWith("deploy"))).toEqual(["deploy/b"]);
  });
});

describe("stopping a run", () => {
  const suite = `[steps]
up = { command = "up" }
test = { command = "test", needs = ["up"] }
report = { command = "report", needs = ["test"] }
alert = { command = "alert", needs = ["test"], if = "failure" }
down = { command = "down", needs = ["report"], if = "always" }`;

  test("with a teardown runs its always steps, also nested ones, once the others have stopped", async () => {
    const { script, apply, workflow, started, at, ended, labels, runsOf } =
      await startGroupCluster();
    script.test = { runMs: 600_000 };
    await apply("suite", suite);
    const run = await workflow(
      '[steps]\nin = { type = "suite" }\nlast = { command = "last", if = "always" }',
    );
    await started("test");
    await at((control) => control.teardown(run.id));
    expect((await ended(run)).state).toBe("STOPPED");
    expect(labels()).toEqual(["up", "test", "down", "last"]);
    expect(runsOf("down")[0].environment["BLANKET_RUN_STATE"]).toBe("STOPPED");
  });

  test("at its run_timeout also runs its failure steps, and a retry gets the time again", async () => {
    const { script, workflow, ended, labels, retry } = await startGroupCluster();
    script.test = { runMs: 600_000 };
    const run = await ended(await workflow(`run_timeout = "20s"\n${suite}`));
    expect(run).toMatchObject({
      state: "TIMEDOUT",
      reason: expect.stringContaining("run_timeout of 20s"),
    });
    expect(labels().toSorted()).toEqual(["alert", "down", "test", "up"]);
    script.test = { runMs: 15_000 };
    expect((await ended(await retry(run))).state).toBe("SUCCESS");
  });
});

describe("max_runs", () => {
  const roll = `max_runs = 1
[steps]
stop = { command = "stop" }
start = { command = "start", needs = ["stop"] }`;

  test("keeps runs apart, whichever node takes them, and says what one waits for", async () => {
    const { script, apply, submit, ended, labels, find, started } = await startGroupCluster();
    script.stop = { runMs: 3_000 };
    await apply("flow", roll);
    const all = [];
    for (const node of trio) all.push(await submit({ type: "flow" }, node));
    all.push(await submit({ type: "flow", ...range(2) }));
    await started("stop");
    expect(await find(all[2])).toMatchObject({
      state: "WAITING",
      reason: expect.stringContaining("flow.max_runs"),
    });
    for (const run of all) expect((await ended(run)).state).toBe("SUCCESS");
    expect(
      labels()
        .map((label) => label.split("/")[0])
        .join(" "),
    ).toBe("stop start ".repeat(5).trim());
  });

  test("makes a retry wait for its turn, even after a pause, and lets it be cancelled meanwhile", async () => {
    const { script, workflow, submit, ended, retry, runs, started, at, pass } =
      await startGroupCluster();
    script.start = { exits: [1] };
    const [first, second] = [
      await ended(await workflow(roll)),
      await ended(await submit({ type: "flow" })),
    ];
    Object.assign(script, { start: {}, stop: { runMs: 30_000 } });
    runs.length = 0;
    const third = await submit({ type: "flow" });
    await started("stop");
    expect((await retry(first)).state).toBe("WAITING");
    await at((control) => control.pause(first.id));
    await pass(3_000);
    await at((control) => control.resume(first.id));
    await retry(second);
    expect((await at((control) => control.cancel(second.id))).state).toBe("STOPPED");
    for (const run of [third, first]) expect((await ended(run)).state).toBe("SUCCESS");
    expect([runs.length, mostAtOnce(runs)]).toEqual([3, 1]);
  });
});

test("the run's retries do not repeat a step or a type that rules them out", async () => {
  const { script, apply, workflow, ended, runsOf, members } = await startGroupCluster(alone);
  for (const name of ["a", "b", "c"]) script[name] = { exits: [1] };
  await apply("once", 'command = "b"\nretry.attempts = 1');
  const toml = `[steps]
a = { command = "a", retry.attempts = 1 }
b = { type = "once" }
c = { command = "c" }`;
  const run = await ended(await workflow(toml, { retries: 2, onLost: "rerun" }));
  expect(["a", "b", "c"].map((name) => runsOf(name).length)).toEqual([1, 1, 3]);
  expect((await members(run)).map(({ onLost }) => onLost)).toEqual(["hold", "hold", "rerun"]);
});
