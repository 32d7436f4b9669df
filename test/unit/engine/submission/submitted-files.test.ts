import { expect, test } from "vitest";

import { startFileCluster } from "../../../support/file-cluster.ts";
import { after, mostAtOnce, range, trio } from "../../../support/group-cluster.ts";

const success = { state: "SUCCESS" };
const isLong = process.env["BLANKET_SUITES"] === "all";
const flow = (last: string) => `files_to_include = [["*.txt"]]
[steps.a]
command = "first"
uses = ["a.txt"]
[steps.b]
type = "stored"
uses = []
[steps.c]
needs = ["a", "b"]
command = "${last}"`;

test("a workflow runs on another node, and a new file repeats only what changed", async () => {
  const lab = await startFileCluster(trio);
  await lab.apply("stored", 'command = "second"');
  lab.script["bad"] = { exits: [1] };
  const includes = { "a.txt": "A", "old.txt": "O" };
  const run = await lab.ended(await lab.run("ada", flow("bad"), { includes, tags: ["otter"] }));
  expect(["first", "second", "bad"].map(lab.filesOf)).toEqual([{ "a.txt": "A" }, {}, includes]);
  await lab.restartAll();
  const { typeDigest, files } = await lab.find(run);
  expect(files).toEqual(await lab.parts(flow("bad"), includes));
  expect(typeDigest).toBe(files[0].sha256);
  await lab.ended(await lab.again("ada", run));
  await lab.again("ada", run, flow("good"), { "a.txt": "A" });
  expect(await lab.ended(run)).toMatchObject(success);
  expect(lab.labels().slice(2)).toEqual(["bad", "bad", "good"]);
  expect(lab.filesOf("good")).toEqual({ "a.txt": "A" });
  await expect(lab.again("ada", run, 'command = "x"')).rejects.toMatchObject({
    code: "FIELD_INVALID",
  });

  expect(await lab.ended(await lab.run("ada", 'command = "x"', { gang: 2 }))).toMatchObject(
    success,
  );
  await lab.schedule("ada", flow("tick"), { includes });
  await lab.restartAll();
  lab.machines["rabbit"].killDaemon();
  await lab.started("tick");
  expect(lab.filesOf("tick")).toEqual(includes);
});

test("a command works with arrays, dependencies, keys, previews and cleanups", async () => {
  const lab = await startFileCluster();
  const toml = 'command = "job"';
  const array = await lab.run("ada", toml, { ...range(2), includes: { x: "X" } });
  const next = await lab.run("ada", 'command = "next"', after("success", array));
  expect(await lab.ended(next)).toMatchObject(success);
  expect(lab.filesOf("job")).toEqual({ x: "X" });
  const { id } = await lab.run("ada", toml, { key: "k" });
  expect(await lab.run("ada", toml, { key: "k" })).toMatchObject({ id });
  await expect(lab.run("ada", `${toml}\n`, { key: "k" })).rejects.toMatchObject({
    code: "KEY_REUSED",
  });
  const task = await lab.taskOf(toml);
  expect(await lab.as("ada", (api) => api.previewSubmission(task, "local"))).toMatchObject({
    command: "job",
  });

  lab.script["bad"] = { exits: [1] };
  const failed = await lab.run("ada", 'command = "bad"\ncleanup.command = "tidy"');
  expect(await lab.ended(await lab.started("tidy"))).toMatchObject({ priority: 0 });
  await lab.restartAll();
  expect(await lab.ended(await lab.again("ada", failed))).toMatchObject({ exitCode: 1 });
  const sweep = await lab.ended(await lab.run("ada", 'command = "bad"', range(2)));
  expect(await lab.ended(await lab.again("ada", sweep, toml))).toMatchObject(success);
});

test("an edit takes the keys of a new file, and keeps the task's own options", async () => {
  const lab = await startFileCluster();
  const old = 'command = "old"\ntags = ["nowhere"]\npriority = -1\nlabels.a = "1"\noutputs = ["x"]';
  const task = await lab.run("ada", old, { priority: -5, labels: { own: "1" } });
  const files = await lab.parts('command = "new"\npriority = -2\nlabels.b = "1"', { x: "X" });
  const edit = (changes) => lab.as("ada", (api) => api.edit(task.id, changes));
  for (const partial of [{ files: files.slice(1) }, { removedFiles: [files[0].path] }])
    await expect(edit(partial)).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
  expect((await edit({ files })).labels).toEqual({ own: "1", b: "1" });
  expect(await lab.ended(task)).toMatchObject({ ...success, priority: -5, outputs: [] });
  expect(lab.labels()).toEqual(["new"]);
});

test("every step gets a sealed environment, which a retry keeps", async () => {
  const lab = await startFileCluster();
  const toml = '[steps.a]\ncommand = "a"\nuses = []\n[steps.b]\ncommand = "b"';
  const here = { sealedEnvironment: { VENV: "mine" } };
  const run = await lab.ended(await lab.run("ada", toml, here));
  await lab.ended(await lab.again("ada", run, `${toml}\n[steps.c]\ncommand = "c"`));
  expect(lab.runs.map(({ environment }) => environment["VENV"])).toEqual(["mine", "mine", "mine"]);
  await lab.apply("strict", 'command = "x"\nstrict_environment = true');
  await expect(lab.again("ada", run, 'steps.a.type = "strict"')).rejects.toMatchObject({
    code: "ENVIRONMENT_INVALID",
  });
});

// Limits for each user, as in argoproj/argo-workflows#2550 and temporalio/temporal#7666.
test.for([
  ["concurrency", 'command = "job"\nconcurrency.limit = 1'],
  ["max_runs", 'max_runs = 1\nsteps.a.command = "job"'],
])("%s counts only the tasks of the file's owner", async ([, toml]) => {
  const lab = await startFileCluster(["rabbit"], { slots: 4 });
  lab.script["job"] = { runMs: 2_000 };
  const tasks = [];
  for (const name of ["ada", "ada", "ben", "ben"]) tasks.push(await lab.run(name, toml));
  for (const task of tasks) await lab.ended(task);
  expect(mostAtOnce(lab.runs)).toBe(2);
});

test("a file joins a named pool, and cannot set its limit", async () => {
  const lab = await startFileCluster();
  const toml =
    '[steps.a]\ncommand = "job"\narray = "1-2"\nconcurrency = { pool = "db", limit = 9 }';
  await expect(lab.run("ada", toml)).rejects.toMatchObject({ code: "POOL_UNKNOWN" });
  await lab.apply("db", 'command = "true"\nconcurrency.limit = 1');
  const run = await lab.run("ada", toml);
  expect(run.warnings.join()).toContain("pool db");
  await lab.ended(run);
  expect(mostAtOnce(lab.runs)).toBe(1);
});

test("a strict node neither takes nor runs a file, and why says so", async () => {
  const lab = await startFileCluster(
    ["rabbit", "otter"],
    {},
    { rabbit: { slots: 0 }, otter: { strictEnvironment: true } },
  );
  const task = await lab.taskOf('command = "job"');
  await expect(lab.submit(task, "otter")).rejects.toMatchObject({ code: "ENVIRONMENT_INVALID" });
  const { id } = await lab.submit(task);
  await lab.pass(3_000);
  const { nodes } = await lab.at((control) => control.why(id));
  expect(JSON.stringify(nodes)).toContain("runs no submitted files");
  expect(lab.runs).toEqual([]);
});

test.runIf(isLong)("600 different files all run after a restart", async () => {
  const lab = await startFileCluster(["rabbit"], { slots: 8 });
  const notBefore = lab.machines["rabbit"].clock.now() + 100_000;
  for (let n = 0; n < 600; n += 1) await lab.run("ada", `command = "job${n}"`, { notBefore });
  await lab.restartAll();
  await lab.until("all have run", async () => new Set(lab.labels()).size === 600);
  expect(lab.runs).toHaveLength(600);
});
