/**
 * Goal: a step with `uses` gets only what it lists, a retry repeats it only if that has changed,
 * and the plan names the change. Method: whole engines in virtual time.
 */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { tarOf } from "../../../../src/archive/pack.ts";
import { changeLines } from "../../../../src/present/step-changes.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

async function start(names = ["rabbit"]) {
  const cluster = await startGroupCluster(names);
  const { at, runs, runsOf, read, ended, retryWith, labels } = cluster;
  return {
    ...cluster,
    async tree(path: string, files: Record<string, string>, modifiedAt?: number) {
      const entries = Object.entries(files).map(([name, text]) => ({
        kind: "file" as const,
        path: name,
        isExecutable: false,
        sizeBytes: text.length,
        modifiedAt,
        read: () => Readable.from([Buffer.from(text)]),
      }));
      return { path, unpack: true, ...(await at((control) => control.upload(tarOf(entries)))) };
    },
    /** Those of `paths` that the newest command with this label has. */
    async has(label: string, paths: readonly string[]) {
      const texts = await Promise.all(paths.map((path) => read(runsOf(label).at(-1), path)));
      return paths.filter((_, place) => texts[place] !== undefined);
    },
    async again(run, edit) {
      runs.length = 0;
      const { steps } = await retryWith(run, { edit });
      expect((await ended(run)).state).toBe("SUCCESS");
      return { started: labels().toSorted().join(" "), lines: changeLines(steps) };
    },
  };
}

test("a step gets only its files and variables, and all results", async () => {
  const { workflow, apply, upload, tree, ended, has, runsOf, script } = await start([
    "rabbit",
    "otter",
  ]);
  script.first = { result: "TAG=v1" };
  await apply("tool", 'command = "tool"');
  await apply("inner", '[steps]\nin = { command = "in", each = { files = "data/*" } }');
  const names = [1, 2, 3, 4, 5].flatMap((number) => [`${number}.fq`, `${number}.md5`]);
  const data = await tree("data", Object.fromEntries(names.map((name) => [name, name])));
  const run = await workflow(
    `environment.default = [{ name = "A", value = "a" }, { name = "B", value = "b" }]
[steps]
first = { command = "first", uses = [] }
glob = { command = "glob", needs = ["first"], uses = ["data/*.fq", "$A"], only_if = { C = "c" } }
typed = { type = "tool", uses = ["./plot.R", "$D"] }
nested = { type = "inner", uses = ["data/1.fq"] }
sensed = { wait_for = "check", command = "sensed", each = ["2"], uses = ["plot.R", "data/$BLANKET_ITEM.fq"] }
ranks = { command = "ranks", gang = 2, uses = ["data/"] }
plain = { command = "plain" }`,
    { files: [data, await upload("plot.R", "x")], environment: { C: "c", D: "d" } },
  );
  expect((await ended(run)).state).toBe("SUCCESS");
  const got = async (label: string) =>
    [
      ...(await has(label, ["plot.R", "data/1.fq", "data/2.fq", "data/1.md5"])),
      ...["A", "B", "C", "D"].filter((name) => name in runsOf(label)[0].environment),
    ].join(" ");
  const expected = {
    first: "",
    glob: "data/1.fq data/2.fq A C",
    tool: "plot.R D",
    in: "data/1.fq",
    check: "plot.R",
    sensed: "plot.R data/2.fq",
    ranks: "data/1.fq data/2.fq data/1.md5",
    plain: "plot.R data/1.fq data/2.fq data/1.md5 A B C D",
  };
  for (const [label, text] of Object.entries(expected)) expect(await got(label), label).toBe(text);
  expect(runsOf("glob")[0].environment).toMatchObject({ FIRST_TAG: "v1" });
  expect(runsOf("in")).toHaveLength(1);
});

test("a retry repeats the members whose files have changed, and names those", async () => {
  const { workflow, upload, tree, ended, again, read, runsOf } = await start();
  const data = { "a.fq": "a", "b.fq": "b", "a.bed": "a", "b.bed": "b" };
  const sheet = "sample,fq,mate\na,data/a.fq,\nb,data/b.fq,\n";
  const files = [await tree("data", data), await upload("s.csv", sheet), await upload("p.R", "1")];
  const run = await workflow(
    `[steps]
index = { command = "index", uses = [] }
trim = { command = "trim", each = { file = "s.csv" }, uses = ["{{.fq}}", "{{.mate}}"] }
call = { command = "call", each = { follow = "trim" }, needs = ["index"], uses = ["data/{{.sample}}.bed"] }
plot = { command = "plot", needs = ["call"], uses = ["p.R", "$TITLE"] }`,
    { files },
  );
  await ended(run);
  expect(await again(run, { files: [await tree("data", { ...data, "b.fq": "2" }, 1e12)] })).toEqual(
    {
      started: "call/b plot trim/b",
      lines: ["Changed for trim: the file data/b.fq"],
    },
  );
  expect((await again(run, { files: [await upload("data/a.bed", "2")] })).started).toBe(
    "call/a plot",
  );
  expect(await read(runsOf("call/a")[0], "data/a.bed")).toBe("2");
  const same = await upload("data/a.fq", "a");
  expect(
    await again(run, {
      files: [same, await upload("p.R", "2")],
      environment: { TITLE: "hidden", OTHER: "x" },
    }),
  ).toEqual({
    started: "plot",
    lines: ["Changed for plot: $TITLE, the file p.R"],
  });
  const more = [await upload("s.csv", `${sheet}c,data/a.fq,\n`), await upload("data/c.bed", "c")];
  expect(await again(run, { files: more })).toEqual({
    started: "call/c plot trim/c",
    lines: ["Changed for trim: the file s.csv"],
  });
});

test("a nested run does not keep the steps that had its old file", async () => {
  const { workflow, apply, upload, tree, ended, again } = await start();
  await apply(
    "inner",
    '[steps]\nreads = { command = "reads" }\nblind = { command = "blind", uses = [] }',
  );
  const run = await workflow(
    '[steps]\nsub = { type = "inner", each = { files = "data/*" }, uses = ["$BLANKET_ITEM"] }',
    { files: [await tree("data", { a: "a", b: "b" })] },
  );
  await ended(run);
  expect((await again(run, { files: [await upload("data/b", "2")] })).started).toBe("reads/data/b");
});

test("the plan suggests uses for the steps that do not name what has changed", async () => {
  const { workflow, apply, upload, ended, again } = await start();
  const flow = (outputs: string) => `[steps]
index = { command = "index $PWD" }
plot = { command = "plot p.R $TITLE", ${outputs} }`;
  const run = await workflow(flow('as = "X", each = [1]'), { files: [await upload("p.R", "1")] });
  await ended(run);
  const { lines } = await again(run, {
    files: [await upload("p.R", "2")],
    environment: { TITLE: "x" },
  });
  expect(lines).toEqual([
    "Changed for index, plot: $TITLE, the file p.R",
    expect.stringMatching(/^Repeated only to be safe: index\. .*uses/),
  ]);
  await apply("flow", flow('as = "Y", each = [1]'));
  expect((await again(run, {})).lines).toEqual(["Changed for plot: the key as"]);
});

test("a step that had failed is not called a precaution", async () => {
  const { workflow, upload, ended, again, script } = await start();
  script["index $PWD"] = { exits: [1] };
  const run = await workflow('steps.index.command = "index $PWD"', {
    files: [await upload("p.R", "1")],
  });
  await ended(run);
  script["index $PWD"] = {};
  const { lines } = await again(run, { files: [await upload("p.R", "2")] });
  expect(lines).toEqual(["Changed for index: the file p.R"]);
});

test.each<[string, string[], boolean]>([
  ["python3 -m train", [], true],
  ["python3 -c 'import train'", [], true],
  ["python3 -m evaluate", ["evaluate.py"], true],
  ["make", ["Makefile"], true],
  ["fetch training-data", [], false],
])("after an edit of train.py, %j with %j is repeated: %j", async (command, more, isRepeated) => {
  const { workflow, upload, ended, again } = await start();
  const files = [];
  for (const path of ["train.py", ...more]) files.push(await upload(path, "1"));
  const steps = `steps.a.command = "${command}"\nsteps.b.command = "python3 train.py"`;
  const run = await workflow(steps, { files });
  await ended(run);
  const { started } = await again(run, { files: [await upload("train.py", "2")] });
  expect(started.includes(command)).toBe(isRepeated);
});

test("a path that the run does not have is refused, with the nearest name", async () => {
  const { workflow, upload, ended, step, runs } = await start();
  const files = [await upload("scripts/plot.R", "x"), await upload("a.fq", "a")];
  await expect(
    workflow('[steps]\na = { command = "a", uses = ["plot.R"] }', { files }),
  ).rejects.toMatchObject({
    code: "FILE_UNKNOWN",
    message: expect.stringContaining("did you mean scripts/plot.R?"),
  });
  const run = await workflow(
    '[steps]\na = { command = "a", each = ["a.fq", "b.fq"], uses = ["$BLANKET_ITEM"] }',
    { files },
  );
  await ended(run);
  expect((await step(run, "a")).reason).toContain("uses names b.fq");
  expect(runs).toEqual([]);
  for (const keys of [
    'uses = ["../x"]',
    'uses = ["$DIR/x"]',
    'uses = ["{{.x}}"], array = "1-4", pack = 2',
  ])
    await expect(workflow(`[steps]\na = { command = "a", ${keys} }`)).rejects.toMatchObject({
      code: "TYPE_INVALID",
    });
});

test("a nested step gets its row's columns, and runs again if one changes", async () => {
  const { workflow, apply, upload, ended, runsOf, again } = await start();
  await apply("inner", '[steps]\nin = { command = "in", uses = [] }');
  const sheet = async (lane: number) => [await upload("rows.csv", `sample,lane\na,${lane}\nb,1\n`)];
  const toml = '[steps]\nrow = { type = "inner", each = { file = "rows.csv" }, uses = [] }';
  const run = await workflow(toml, { files: await sheet(1) });
  await ended(run);
  expect(runsOf("in/a")[0].environment).toMatchObject({ sample: "a", lane: "1" });
  expect((await again(run, { files: await sheet(2) })).started).toBe("in/a");
  expect(runsOf("in/a")[0].environment).toMatchObject({ lane: "2" });
});

test.for([
  ["{{.fq}}", /uses names b\.fq for the item b, .*upload it/],
  ["{{.FQ}}", /did you mean fq\?/],
] as const)("a dry run finds the mistake in a row's file %s", async ([path, problem]) => {
  const { apply, upload, at } = await start();
  await apply(
    "flow",
    `[steps]\na = { command = "a", each = { file = "rows.csv" }, uses = ["${path}"] }`,
  );
  const files = [await upload("rows.csv", "sample,fq\na,a.fq\nb,b.fq\n"), await upload("a.fq", "")];
  const submission = { type: "flow", environment: {}, tags: [], files };
  const { steps } = await at((control) => control.previewSubmission(submission, "test"));
  expect(steps[0].problem).toMatch(problem);
});
