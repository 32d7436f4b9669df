/**
 * Goal: a run uses one version of its files, and a retry adopts the current ones, keeps what has
 * not changed, and says so. Method: whole engines in virtual time.
 */
import { describe, expect, test } from "vitest";

import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const alone = ["rabbit"];

const actions = ({ steps }) => steps.map(({ name, action, why }) => `${name}: ${why ?? action}`);

test.each([false, true])(
  "a run keeps its version through an apply (restart: %s)",
  async (restarts) => {
    const cluster = await startGroupCluster();
    const { script, workflow, apply, at, ended, labels, restartAll } = cluster;
    script.a = { runMs: 20_000 };
    await apply("ship", 'command = "old ship"');
    const run = await workflow(`[steps]
a = { command = "a" }
b = { command = "old b", needs = ["a"], tags = ["badger"] }
c = { type = "ship", needs = ["b"] }`);
    const update = { name: "flow", toml: '[steps]\nrenamed = { command = "new b" }' };
    const { warnings } = await at((control) => control.applyType(update, "test"));
    expect(warnings).toEqual([expect.stringContaining(run.id.slice(0, 8))]);
    await apply("ship", 'command = "new ship"');
    if (restarts) await restartAll();
    expect((await ended(run)).state).toBe("SUCCESS");
    expect(labels()).toEqual(["a", "old b", "old ship"]);
  },
);

describe("a retry of a workflow", () => {
  const etl = (steps: Record<string, string>) =>
    `[steps]\n${Object.entries(steps)
      .map(([name, keys]) => `${name} = { ${keys} }`)
      .join("\n")}`;
  const first = {
    fetch: 'command = "fetch"',
    side: 'command = "side"',
    old: 'command = "old"',
    load: 'command = "load", needs = ["fetch"]',
  };

  async function failed() {
    const cluster = await startGroupCluster();
    cluster.script.load = { exits: [1] };
    const run = await cluster.ended(await cluster.workflow(etl(first)));
    cluster.script.load = {};
    cluster.runs.length = 0;
    return { ...cluster, run };
  }

  test("runs new and changed steps, drops removed ones, and keeps the rest", async () => {
    const { run, apply, retry, retryWith, ended, labels, members, find } = await failed();
    await apply(
      "flow",
      etl({
        clean: 'command = "clean", needs = ["fetch"]',
        fetch: 'command = "fetch", timeout = "5h"',
        side: 'command = "side 2"',
        load: 'command = "load", needs = ["clean"]',
      }),
    );
    const expected = ["fetch: keep", "clean: new", "side: changed", "load: changed", "old: drop"];
    expect(actions(await retryWith(run, { isDryRun: true }))).toEqual(expected);
    expect((await find(run)).state).toBe("ERROR");
    expect(actions(await retry(run))).toEqual(expected);
    expect(await ended(run)).toMatchObject({ state: "SUCCESS", group: { total: 4 } });
    expect(labels().toSorted()).toEqual(["clean", "load", "side 2"]);
    expect(await members(run, { retried: false })).toHaveLength(4);
  });

  test("starts from a named step, also in a run that succeeded", async () => {
    const { run, retry, retryWith, ended, labels, runs } = await failed();
    await expect(retryWith(run, { from: ["fetc"] })).rejects.toThrow("did you mean fetch?");
    await ended(await retry(run));
    await expect(retry(run)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
    runs.length = 0;
    expect((await ended(await retryWith(run, { from: ["fetch"] }))).state).toBe("SUCCESS");
    expect(labels()).toEqual(["fetch", "load"]);
  });

  test("repeats every step with other variables, and none with other limits", async () => {
    const { run, retryWith, ended, members } = await failed();
    const edit = { environment: { DAY: "2" } };
    expect(actions(await retryWith(run, { edit, isDryRun: true }))).not.toContain("side: keep");
    const retried = await retryWith(run, { edit: { timeoutMs: 7_000, name: "second" } });
    expect(actions(retried)).toContain("side: keep");
    expect((await ended(retried)).name).toBe("second");
    expect(await members(run, { step: "load", retried: false })).toMatchObject([{ timeout: 7 }]);
  });

  test("waits for its start time", async () => {
    const { run, retryWith, ended, runs, machines } = await failed();
    const notBefore = Math.round(machines.rabbit.clock.now()) + 30_000;
    expect((await retryWith(run, { edit: { notBefore } })).state).toBe("SCHEDULED");
    await ended(run);
    expect(runs[0].startedAt).toBeGreaterThanOrEqual(notBefore);
  });

  test("changes nothing if the file no longer fits the run", async () => {
    const { run, apply, retry, find } = await failed();
    await apply("flow", `environment.required = [{ name = "DAY" }]\n${etl(first)}`);
    await expect(retry(run)).rejects.toMatchObject({ code: "VARIABLE_MISSING" });
    expect(await find(run)).toMatchObject({ state: "ERROR", revision: run.revision });
  });
});

describe("a retry of an array step", () => {
  test("takes a raised memory limit, and keeps the members that succeeded", async () => {
    const capacity = { amounts: { memory: 1e9, cpus: 4_000 }, gpus: [] };
    const { script, workflow, apply, ended, retry, members, labels, runs } =
      await startGroupCluster(alone, { capacity });
    const toml = (memory) =>
      `[steps.a]\ncommand = "a"\narray = "1-3"\nresources.memory = "${memory}"`;
    script["a/2"] = { exits: [1] };
    const run = await ended(await workflow(toml("50MB")));
    await apply("flow", toml("400MB"));
    script["a/2"] = {};
    runs.length = 0;
    expect((await retry(run)).steps).toMatchObject([{ members: { total: 3, kept: 2 } }]);
    expect((await ended(run)).state).toBe("SUCCESS");
    expect(labels()).toEqual(["a/2"]);
    const [, , newest] = await members(run, { retried: false });
    expect(newest.resources).toEqual({ memory: 400e6 });
  });

  test("runs the rows of its table that changed or are new, and forgets those that are gone", async () => {
    const { script, workflow, upload, ended, retryWith, labels, runs, runsOf, read } =
      await startGroupCluster();
    const toml = `[steps]
ref = { command = "ref" }
a = { command = "a", each = { file = "s.csv" }, needs = ["ref"], outputs = ["out"] }
b = { command = "b", each = { follow = "a" } }
join = { command = "join", needs = ["a", "b"] }`;
    script.a = { files: { out: "x" } };
    const run = await ended(
      await workflow(toml, { files: [await upload("s.csv", "id,v\np,1\nq,1\nr,1\n")] }),
    );
    async function retryOn(text: string) {
      runs.length = 0;
      await ended(await retryWith(run, { edit: { files: [await upload("s.csv", text)] } }));
      return labels().toSorted();
    }
    expect(await retryOn("id,v\np,1\nq,2\nr,1\ns,1\n")).toEqual([
      "a/q",
      "a/s",
      "b/q",
      "b/s",
      "join",
    ]);
    expect(await retryOn("id,v\np,1\nq,2\n")).toEqual(["join"]);
    const [join] = runsOf("join");
    expect([await read(join, "inputs/a/2/out"), await read(join, "inputs/a/3/out")]).toEqual([
      "x",
      undefined,
    ]);
    expect(await retryOn("id,v\np,1\nq,2\nr,1\n")).toEqual(["a/r", "b/r", "join"]);
  });
});

test("a changed upload repeats the steps that name it, or all if a file has no such step", async () => {
  const { workflow, upload, ended, retryWith } = await startGroupCluster(alone);
  const files = [await upload("report.py", "1"), await upload("lib.sh", "1")];
  const toml = '[steps]\na = { command = "a" }\nb = { command = "python report.py" }';
  const named = await ended(await workflow(toml, { files: files.slice(0, 1) }));
  const both = await ended(await workflow(toml, { files }));
  const after = async (run, path) =>
    actions(await retryWith(run, { edit: { files: [await upload(path, "2")] }, isDryRun: true }));
  expect(await after(named, "report.py")).toEqual(["a: keep", "b: changed"]);
  expect(await after(both, "lib.sh")).toEqual(["a: changed", "b: changed"]);
  // The step a may run lib.sh, which may run report.py.
  expect(await after(both, "report.py")).toEqual(["a: changed", "b: changed"]);
});

test("a retry with other variables keeps no member, although its plan reaches the driver late", async () => {
  const { script, job, ended, at, machines, runs, pass } = await startGroupCluster();
  script["a/2"] = { exits: [1] };
  const array = await ended(await job("a", { ...range(3), tags: ["rabbit"] }));
  script["a/2"] = {};
  runs.length = 0;
  await pass(1_000);
  await at(async (control) => {
    await control.retry(array.id, "test", false, undefined, {
      edit: { environment: { DAY: "2" } },
    });
    // The others have voted for the plan, but never hear that it was decided.
    machines.otter.killDaemon();
  }, "otter").catch(() => undefined);
  expect((await ended(array)).state).toBe("SUCCESS");
  expect(runs.map(({ label, environment }) => `${label} ${environment.DAY}`).toSorted()).toEqual([
    "a/1 2",
    "a/2 2",
    "a/3 2",
  ]);
});

describe("an upload that another step names", () => {
  async function retried(steps: string, changed: string, environment = {}) {
    const { workflow, upload, ended, retryWith, labels, runs } = await startGroupCluster(alone);
    const sheet = "path\ndata/1\ndata/2\n";
    const texts = { "s.csv": sheet, "data/1": "1", "data/2": "2", "run.sh": "cat data/1" };
    const files = await Promise.all(Object.entries(texts).map(([at, text]) => upload(at, text)));
    const toml = `[steps]\nother = { command = "echo data run.sh s.csv" }\n${steps}`;
    const run = await ended(await workflow(toml, { files, environment }));
    expect(run.state).toBe("SUCCESS");
    runs.length = 0;
    const edit = { files: [await upload(changed, `${sheet}data/3\n`)] };
    const plan = actions(await retryWith(run, { edit }));
    await ended(run);
    return { plan, ran: labels().filter((label) => !label.startsWith("echo")) };
  }

  test.each([
    ["a sheet", 'command = "calc", each = { file = "s.csv" }', {}],
    ["a list", 'command = "calc", each = ["data/1"]', {}],
    ["a variable that it expands", 'command = "calc $A$B/$N"', { A: "da", B: "ta" }],
    ["a variable that its program reads", 'command = "calc"', { IN: "data/1" }],
    ["a script", 'command = "sh run.sh"', {}],
    ["the paths in a sheet", 'command = "calc s.csv"', {}],
    ["a glob", 'command = "calc */*"', {}],
  ])("repeats a step that may reach it through %s", async (_, keys, environment) => {
    const { plan } = await retried(`calc = { ${keys} }`, "data/1", environment);
    expect(plan).toContain("calc: changed");
  });

  test("repeats a step that follows an array", async () => {
    const steps =
      'a = { command = "a", array = "1-2" }\nb = { command = "b", each = { follow = "a" } }';
    expect((await retried(steps, "data/1")).plan).toContain("b: changed");
  });

  test("repeats only the new row of a sheet, and the scripts beside the array", async () => {
    const steps = `up = { command = "sh run.sh up" }
side = { command = "sh run.sh side" }
calc = { command = "calc", each = { file = "{{.SHEET}}" }, needs = ["up"] }`;
    const { ran } = await retried(steps, "s.csv", { SHEET: "s.csv" });
    expect(ran.toSorted()).toEqual(["calc/data/3", "sh run.sh side"]);
  });
});

test("a retry starts the members that never ran before those that failed", async () => {
  const { script, job, ended, retry, labels } = await startGroupCluster();
  Object.assign(script, { "s/2": { exits: [1] }, "s/4": { exits: [1] } });
  const array = await ended(await job("s", range(5, { maxParallel: 1, maxFailures: 1 })));
  await ended(await retry(array));
  expect((await ended(await retry(array))).group).toMatchObject({ succeeded: 3 });
  expect(labels().join(" ")).toBe("s/1 s/2 s/3 s/4 s/5 s/2");
});

test("a retry of a task or an array takes an edit", async () => {
  const { script, job, ended, retryWith, members, runsOf } = await startGroupCluster(alone);
  Object.assign(script, { one: { exits: [1] }, "many/2": { exits: [1] } });
  const [task, array] = [await ended(await job("one")), await ended(await job("many", range(2)))];
  const copy = await retryWith(task, { edit: { environment: { DAY: "2" }, priority: 3 } });
  expect(await ended(copy)).toMatchObject({
    retryOf: task.id,
    priority: 3,
  });
  expect(runsOf("one")[1].environment["DAY"]).toBe("2");
  await ended(await retryWith(array, { edit: { timeoutMs: 9_000 } }));
  expect(await members(array, { retried: false })).toMatchObject([{ index: 1 }, { timeout: 9 }]);
  await ended(await retryWith(array, { edit: { environment: { DAY: "2" } } }));
  expect(runsOf("many/1").map(({ environment }) => environment["DAY"])).toEqual([undefined, "2"]);
  await expect(retryWith(task, { from: ["a"] })).rejects.toMatchObject({ code: "FIELD_INVALID" });
});

describe("a retry resumes inside a nested workflow", () => {
  const inner = (last = "c") => `[steps]
a = { command = "a", outputs = ["out"] }
b = { command = "b", needs = ["a"] }
c = { command = "${last}", needs = ["a", "b"] }`;

  async function failed() {
    const cluster = await startGroupCluster(trio);
    Object.assign(cluster.script, { a: { files: { out: "kept" } }, b: { exits: [1] } });
    await cluster.apply("inner", inner());
    await cluster.apply("middle", '[steps]\nin = { type = "inner" }');
    const toml = '[steps]\nup = { command = "up" }\nmid = { type = "middle", needs = ["up"] }';
    const run = await cluster.ended(await cluster.workflow(toml));
    cluster.runs.length = 0;
    return { ...cluster, run };
  }

  test("at its failed step, again and again, with the outputs of the kept ones", async () => {
    const { script, run, ended, retry, labels, runsOf, read, step, members } = await failed();
    await ended(await retry(run));
    script.b = {};
    expect((await ended(await retry(run))).state).toBe("SUCCESS");
    expect(labels()).toEqual(["b", "b", "c"]);
    expect(await read(runsOf("c")[0], "inputs/a/out")).toBe("kept");
    const nested = await step({ id: (await step(run, "mid")).task }, "in");
    const current = await members({ id: nested.task }, { retried: false });
    expect(current.map((each) => `${each.step} ${each.state}`)).toEqual([
      "a SUCCESS",
      "b SUCCESS",
      "c SUCCESS",
    ]);
  });

  test("at a step that has changed, but from the start after a step above it", async () => {
    const { script, run, ended, apply, retry, retryWith, labels } = await failed();
    script.b = {};
    await ended(await retry(run));
    await apply("inner", inner("c 2"));
    await ended(await retry(run));
    await ended(await retryWith(run, { from: ["up"] }));
    expect(labels()).toEqual(["b", "c", "c 2", "up", "a", "b", "c 2"]);
  });
});
