/**
 * Goal: a run that succeeds has done its steps in order, on the right nodes and with the right
 * data. Method: whole engines in virtual time. A step's command is only its label.
 */
import { describe, expect, test } from "vitest";

import { after, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const alone = ["rabbit"];

test("the limit of failures never stops a member that has started", async () => {
  const { script, job, ended, members, runs } = await startGroupCluster(trio, { slots: 3 });
  script.sweep = { runMs: 1_000 };
  for (let runMs = 0; runMs < 300; runMs += 25) {
    script["sweep/1"] = { exits: [1], runMs };
    const array = await ended(await job("sweep", range(12, { maxFailures: 1 })));
    const stopped = await members(array, { states: ["STOPPED"] });
    expect(stopped.filter(({ id }) => runs.some((run) => run.id === id))).toEqual([]);
  }
});

describe("a teardown", () => {
  test("waits for all steps above it, also those above a skipped one", async () => {
    const { script, workflow, ended, runsOf } = await startGroupCluster();
    Object.assign(script, { lint: { exits: [1] }, tests: { runMs: 8_000 } });
    const run = await workflow(`[steps]
lint = { command = "lint" }
tests = { command = "tests" }
publish = { command = "publish", needs = ["lint", "tests"] }
down = { command = "down", needs = ["publish"], if = "always" }`);
    await ended(run);
    const [down] = runsOf("down");
    expect(down.startedAt).toBeGreaterThanOrEqual(runsOf("tests")[0].endsAt);
    expect(down.environment).toMatchObject({
      BLANKET_RUN_STATE: "ERROR",
      BLANKET_FAILED_STEPS: "lint",
    });
  });

  test("without needs runs last", async () => {
    const { workflow, ended, labels, runsOf } = await startGroupCluster();
    await ended(
      await workflow(`[steps]
down = { command = "down", if = "always" }
a = { command = "a" }
b = { command = "b", needs = ["a"] }`),
    );
    expect(labels()).toEqual(["a", "b", "down"]);
    expect(runsOf("down")[0].environment).toMatchObject({ BLANKET_RUN_STATE: "SUCCESS" });
  });
});

describe("a sensor", () => {
  test.each([2, 3, 4])(
    "visits every node, and its work runs where check %i succeeded",
    async (last) => {
      const { script, workflow, ended, runsOf } = await startGroupCluster();
      script.check = { exits: [1, 1, ...Array(last - 1).fill(1), 0] };
      await ended(
        await workflow('[steps.load]\nwait_for = "check"\npoll = "1s"\ncommand = "load"'),
      );
      const checks = runsOf("check").map(({ node }) => node);
      expect(new Set(checks).size).toBe(3);
      expect(runsOf("load")[0].node).toBe(checks.at(-1));
    },
  );

  test("checks only on the nodes that can run its work", async () => {
    const { script, workflow, apply, ended, runs } = await startGroupCluster();
    script.check = { exits: [1, 1, 1, 0] };
    await apply("load", 'command = "load"\ntags = ["otter"]');
    await ended(await workflow('[steps.load]\nwait_for = "check"\npoll = "1s"\ntype = "load"'));
    expect(runs.map(({ node }) => node)).toEqual(Array(5).fill("otter"));
  });
});

test("same_node_as follows a step, even one that failed, and each member of an array", async () => {
  const { script, workflow, ended, runsOf } = await startGroupCluster();
  script.up = { exits: [1] };
  await ended(
    await workflow(`[steps]
up = { command = "up", tags = ["badger"] }
down = { command = "down", same_node_as = "up", if = "always" }
a = { command = "a", array = "1-6" }
b = { command = "b", each = { follow = "a" }, same_node_as = "a" }`),
  );
  expect(runsOf("down")[0].node).toBe("badger");
  const nodes = (name) => [1, 2, 3, 4, 5, 6].map((item) => runsOf(`${name}/${item}`)[0].node);
  expect(new Set(nodes("a")).size).toBeGreaterThan(1);
  expect(nodes("b")).toEqual(nodes("a"));
});

describe("a step's variables", () => {
  const release = (value: string) => `[steps]
build = { command = "build" }
test = { command = "test", needs = ["build"] }
ship = { type = "deploy", needs = ["test"], environment.default = [{ name = "VERSION", value = "${value}" }] }`;

  test("are filled in with the results of any step above, and the values stay text", async () => {
    const { script, workflow, apply, ended, runsOf } = await startGroupCluster();
    script.build = { result: "TAG=1.4.2 {{.DAY}}" };
    await apply("deploy", 'command = "deploy"');
    await ended(
      await workflow(release("v{{.BUILD_TAG}} {{.DAY}}"), { environment: { DAY: "mon" } }),
    );
    expect(runsOf("deploy")[0].environment["VERSION"]).toBe("v1.4.2 {{.DAY}} mon");
  });

  test("fail the step if a result is missing, and leave another program's template alone", async () => {
    const { workflow, apply, ended, runsOf, step } = await startGroupCluster(alone);
    await apply("deploy", 'command = "deploy"');
    const run = await ended(await workflow(release("{{.BUILD_TAG}}")));
    expect(await step(run, "ship")).toMatchObject({
      state: "ERROR",
      reason: expect.stringContaining("BUILD_TAG"),
    });
    await ended(await workflow(release("{{.Names}}")));
    expect(runsOf("deploy").map(({ environment }) => environment["VERSION"])).toEqual([
      "{{.Names}}",
    ]);
  });

  test("fail the step if an optional variable is not set", async () => {
    const { workflow, apply, ended, runsOf, step } = await startGroupCluster(alone);
    await apply("deploy", 'command = "deploy"');
    const text = `environment.optional = [{ name = "TAG" }]\n${release("{{.TAG}}")}`;
    const run = await ended(await workflow(text));
    expect(await step(run, "ship")).toMatchObject({
      state: "ERROR",
      reason: expect.stringContaining("TAG"),
    });
    await ended(await workflow(text, { environment: { TAG: "" } }));
    expect(runsOf("deploy").map(({ environment }) => environment["VERSION"])).toEqual([""]);
  });

  test("include the item of an outer array under its own name", async () => {
    const { workflow, apply, ended, runs } = await startGroupCluster(alone);
    await apply("inner", '[steps]\ncall = { command = "call", each = ["chr1"] }');
    await ended(await workflow('[steps]\ns = { type = "inner", each = ["A"], as = "SAMPLE" }'));
    expect(runs[0].environment).toMatchObject({ SAMPLE: "A", BLANKET_ITEM: "chr1" });
  });
});

describe("the table of an array", () => {
  test("has the index, state, item and results of each member, in item order", async () => {
    const { script, workflow, ended, runsOf, read } = await startGroupCluster();
    script.part = { result: "ROWS=3" };
    script["part/b\tc"] = { exits: [1], result: "WHY=bad" };
    await ended(
      await workflow(`[steps]
part = { command = "part", each = ["a", "b\\tc", "d"], max_parallel = 1, max_failures = 1 }
join = { command = "join", needs = ["part"], if = "always" }`),
    );
    expect(await read(runsOf("join")[0], "blanket.inputs/part.tsv")).toBe(
      "index\tstate\titem\tROWS\tWHY\n1\tSUCCESS\ta\t3\t\n2\tERROR\tb\\tc\t\tbad\n3\tSKIPPED\td\t\t\n",
    );
  });

  test("is exact as CSV, with the columns that a follower has from its row", async () => {
    const { script, workflow, ended, runsOf, read, at } = await startGroupCluster(alone);
    script.next = { result: "TOKEN=1" };
    const run = await workflow(`[steps]
part = { command = "part", matrix = { state = ['"a', "=1,2"], TOKEN = ["t"] } }
next = { command = "next", each = { follow = "part" } }
join = { command = "join", needs = ["next"] }`);
    await ended(run);
    expect((await read(runsOf("join")[0], "blanket.inputs/next.csv")).split("\r\n")).toEqual([
      "index,state,item,row_state,TOKEN,result_TOKEN",
      '1,SUCCESS,"state=""a TOKEN=t","""a",t,1',
      '2,SUCCESS,"state==1,2 TOKEN=t","=1,2",t,1',
      "",
    ]);
    const page = await at((api) => api.members(run.id, { step: "next", offset: 1, items: true }));
    expect(page.members).toMatchObject([
      { item: "state==1,2 TOKEN=***", variables: { state: "=1,2", TOKEN: "***" } },
    ]);
  });

  test("also reaches a task that waits for the array", async () => {
    const { job, ended, runsOf, read } = await startGroupCluster();
    await ended(await job("join", after("success", await job("sweep", range(12)))));
    const table = await read(runsOf("join")[0], "blanket.inputs/sweep.tsv");
    expect(
      table
        .trim()
        .split("\n")
        .map((line) => line.split("\t")[2]),
    ).toEqual(["item", ...Array.from({ length: 12 }, (_, place) => String(place + 1))]);
  });
});

describe("an array that follows another", () => {
  const chain = (extra = "") => `[steps]
a = { command = "a", array = "1-4", outputs = ["out"]${extra} }
b = { command = "b", each = { follow = "a" }, outputs = ["out"] }
c = { command = "c", each = { follow = "b" }, needs = ["a"] }
join = { command = "join", needs = ["c"] }`;

  async function start() {
    const cluster = await startGroupCluster();
    for (const item of [1, 2, 3, 4]) {
      cluster.script[`a/${item}`] = { files: { out: `a${item}` }, result: `N=${item}` };
      cluster.script[`b/${item}`] = { files: { out: `b${item}` } };
    }
    return cluster;
  }

  test("starts each member after its own predecessor, with only its data", async () => {
    const { script, workflow, ended, runsOf, read } = await start();
    script["a/4"] = { ...script["a/4"], runMs: 20_000 };
    expect((await ended(await workflow(chain()))).state).toBe("SUCCESS");
    const [third] = runsOf("c/3");
    expect(third.startedAt).toBeLessThan(runsOf("a/4")[0].endsAt);
    expect(runsOf("b/4")[0].startedAt).toBeGreaterThanOrEqual(runsOf("a/4")[0].endsAt);
    expect(third.environment["A_N"]).toBe("3");
    const paths = ["inputs/a/3/out", "inputs/b/3/out", "inputs/a/1/out"];
    expect(await Promise.all(paths.map((path) => read(third, path)))).toEqual([
      "a3",
      "b3",
      undefined,
    ]);
  });

  test("skips the item that failed, and a retry runs only that one", async () => {
    const { script, workflow, ended, runsOf, runs, labels, retry, step } = await start();
    script["a/2"] = { ...script["a/2"], exits: [1] };
    script["a/4"] = { ...script["a/4"], runMs: 20_000 };
    const run = await ended(await workflow(chain()));
    expect(run.state).toBe("ERROR");
    expect(runsOf("c/3")[0].startedAt).toBeLessThan(runsOf("a/4")[0].endsAt);
    expect((await step(run, "c")).counts).toMatchObject({ succeeded: 3, skipped: 1 });
    runs.length = 0;
    script["a/2"] = { ...script["a/2"], exits: [0] };
    expect((await ended(await retry(run))).state).toBe("SUCCESS");
    expect(labels()).toEqual(["a/2", "b/2", "c/2", "join"]);
  });

  test("goes on without an item that may fail", async () => {
    const { script, workflow, ended, labels, steps } = await start();
    script["a/2"] = { exits: [1] };
    const run = await ended(await workflow(chain(", allow_failure = true")));
    expect(run).toMatchObject({ state: "SUCCESS", group: { failed: 1, succeeded: 3 } });
    expect(await steps(run)).toMatchObject({ a: "ERROR", join: "SUCCESS" });
    expect(labels()).not.toContain("b/2");
  });
});

describe("items", () => {
  test("that are the files of a step reach only their own members, in numeric order", async () => {
    const { script, workflow, ended, runs, read } = await startGroupCluster();
    const files = { "parts/10": "ten", "parts/2/x": "two", "parts/2/y": "too", other: "no" };
    script.split = { files };
    await ended(
      await workflow(`[steps]
split = { command = "split", outputs = ["other"] }
work = { command = "work", each = { step = "split", files = "parts/*" }, max_parallel = 1 }`),
    );
    const seen = [];
    for (const run of runs.slice(1)) {
      const texts = await Promise.all(
        Object.keys(files).map((path) => read(run, `inputs/split/${path}`)),
      );
      seen.push([run.environment["BLANKET_ITEM"], ...texts.filter(Boolean)]);
    }
    expect(seen).toEqual([
      ["inputs/split/parts/2", "two", "too"],
      ["inputs/split/parts/10", "ten"],
    ]);
  });

  test("come from an uploaded table, a glob over the uploads, or a variable", async () => {
    const { workflow, upload, ended, labels, runsOf } = await startGroupCluster();
    const files = [
      await upload("samples.csv", "id,Read 1\ns1,x.fq\n"),
      await upload("data/b.fq", "b"),
      await upload("data/a.txt", "a"),
    ];
    const toml = `[steps]
sheet = { command = "sheet", each = { file = "{{.SHEET}}" } }
glob = { command = "glob", each = { files = "data/*.fq" } }
hosts = { command = "hosts", each = { variable = "HOSTS" } }`;
    await ended(
      await workflow(toml, { files, environment: { SHEET: "samples.csv", HOSTS: "a, b" } }),
    );
    expect(labels().toSorted()).toEqual(["glob/data/b.fq", "hosts/a", "hosts/b", "sheet/s1"]);
    expect(runsOf("sheet")[0].environment["Read_1"]).toBe("x.fq");
  });

  test.each([
    ["s.csv", "id,reads\n", "has no items"],
    ["s.txt", "", "has no items"],
    ["s.json", '[\n "a",\n "b"\n]\n', "is a JSON array"],
  ])("from %s with %j fail the step", async (path, text, why) => {
    const { workflow, upload, ended, runs, step } = await startGroupCluster(alone);
    const toml = `[steps]\na = { command = "a", each = { file = "${path}" } }`;
    const run = await ended(await workflow(toml, { files: [await upload(path, text)] }));
    expect([run.state, runs]).toEqual(["ERROR", []]);
    expect((await step(run, "a")).reason).toContain(`${path} ${why}`);
  });

  test("from a restricted token's table cannot set an undeclared variable", async () => {
    const { apply, at, upload, ended, runs, step } = await startGroupCluster(alone);
    await apply(
      "flow",
      `allow_uploads = ["s.csv"]
environment.optional = [{ name = "id" }]
[steps]
a = { command = "a", each = { file = "s.csv" } }`,
    );
    async function submit(text: string) {
      const submission = {
        type: "flow",
        environment: {},
        tags: [],
        files: [await upload("s.csv", text)],
      };
      return ended(
        (await at((control) => control.restrictedTo(["flow"]).submit(submission, "ci"))).task,
      );
    }
    expect((await step(await submit("id,BASH_ENV\n1,x\n"), "a")).reason).toContain("BASH_ENV");
    expect(runs).toEqual([]);
    expect((await submit("id\n1\n")).state).toBe("SUCCESS");
  });
});

test("an optional output may be missing, and is passed on if it is there", async () => {
  const { script, workflow, ended, runsOf, read } = await startGroupCluster(alone);
  script.a = { files: { "a.log": "log" } };
  const run = await workflow(`[steps]
a = { command = "a", optional_outputs = ["*.log", "*.core"] }
b = { command = "b", needs = ["a"], optional_outputs = ["none"] }
c = { command = "c", needs = ["b"], outputs = ["x"], optional_outputs = ["y"] }`);
  expect((await ended(run)).reason).toMatch(/^c did not/);
  expect(await read(runsOf("b")[0], "inputs/a/a.log")).toBe("log");
});

describe("a step that `creates` skips", () => {
  async function start(command: string) {
    const cluster = await startGroupCluster(alone);
    cluster.machines.rabbit.files().pathExists = async () => true;
    await cluster.restartAll();
    const toml = `environment.default = [{ name = "FETCH_URL", value = "x" }]
[steps]
fetch = { command = "fetch", creates = "/data/day.csv" }
load = { command = "${command}", needs = ["fetch"] }`;
    // As an import stores it, because a node refuses some of these as new types.
    const update = { name: "flow", toml, withSchedules: false };
    await cluster.at((control) => control.applyType(update, "test"));
    const run = await cluster.submit({ type: "flow" });
    return { ...cluster, run: await cluster.ended(run) };
  }

  test.each(["load $FETCH_ROWS", "load inputs/fetch/day.csv", "blanket inputs -0 fetch"])(
    "fails `%s`, and runs with a retry from it",
    async (command) => {
      const { run, step, retryWith, ended, labels } = await start(command);
      expect((await step(run, "load")).reason).toContain("retry with --from fetch");
      expect((await ended(await retryWith(run, { from: ["fetch"] }))).state).toBe("SUCCESS");
      expect(labels()).toEqual(["fetch", command]);
    },
  );

  test.each([
    "load $FETCH_URL",
    "FETCH_DIR=x && load $FETCH_DIR",
    "load /data/inputs/fetch/day.csv",
  ])("does not fail `%s`, which only seems to use its data", async (command) => {
    const { run, labels } = await start(command);
    expect([run.state, labels()]).toEqual(["SUCCESS", [command]]);
  });
});
