/**
 * Goal: `retry --from` repeats what a path names, with what depends on it, and nothing else. A step
 * that runs a workflow passes its `retry` on. Method: whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { range, startGroupCluster } from "../../../support/group-cluster.ts";

async function start(names = ["rabbit"]) {
  const cluster = await startGroupCluster(names);
  /** The commands that a retry from these paths starts. */
  async function repeated(run, ...from: string[]) {
    cluster.runs.length = 0;
    expect((await cluster.ended(await cluster.retryWith(run, { from }))).state).toBe("SUCCESS");
    return cluster.labels().toSorted().join(" ");
  }
  return { ...cluster, repeated };
}

const samples = `[steps]
index = { command = "index" }
align = { command = "align", each = ["a", "b", "c"], needs = ["index"], allow_failure = true }
count = { command = "count", each.follow = "align" }
report = { command = "report", needs = ["count"] }`;

test("a member runs again with its followers and the joins", async () => {
  const { workflow, ended, repeated, retryWith, script, retry, job } = await start();
  script["align/b"] = { exits: [1] };
  const run = await ended(await workflow(samples));
  await expect(retry(run)).rejects.toThrow("--from align/failed");
  delete script["align/b"];
  expect(await repeated(run, "align/failed")).toBe("align/b count/b report");
  await expect(retryWith(run, { from: ["align/failed"] })).rejects.toThrow("nothing to retry");

  expect((await retryWith(run, { from: ["align/3"], isDryRun: true })).steps).toMatchObject([
    { action: "keep" },
    { why: "requested", members: { total: 3, kept: 2 } },
    { why: "stale", members: { total: 3, kept: 2 } },
    { why: "stale" },
  ]);
  expect(await repeated(run, "align/3", "count/1")).toBe("align/c count/a count/c report");
  for (const [path, advice] of [
    ["align/4", "align/failed, align/1, align/2, align/3."],
    ["align/", "align/1"],
    ["align/1/x", "use --from align/1."],
    ["index/1", "use --from index."],
    ["zzz/1", "index, align, count, report."],
  ])
    await expect(retryWith(run, { from: [path] })).rejects.toThrow(advice);

  const array = await ended(await job("many", range(3)));
  expect(await repeated(array, "2")).toBe("many/2");
});

test("an index is the one from before the retry, also if the items move", async () => {
  const { workflow, apply, ended, repeated } = await start();
  const run = await ended(await workflow(samples));
  await apply("flow", samples.replace('"a", ', ""));
  expect(await repeated(run, "align/2")).toBe("align/b count/b report");
  expect(await repeated(run, "align/2")).toBe("align/c count/c report");
});

test("packed items are repeated only as a whole, or if they failed", async () => {
  const { workflow, ended, retryWith } = await start();
  const run = await ended(await workflow('steps.w = { command = "w", array = "1-4", pack = 2 }'));
  await expect(retryWith(run, { from: ["w/1"] })).rejects.toThrow("--from w/failed");
});

const inner = `[steps]
up = { command = "up" }
test = { command = "test", needs = ["up"] }
down = { command = "down", needs = ["test"] }`;

test("an inner step runs again at any depth, and its run keeps the others", async () => {
  const { workflow, apply, ended, repeated, retryWith } = await start(["rabbit", "otter"]);
  await apply("inner", inner);
  await apply("sites", 'steps.site = { type = "inner", each = ["a", "b"] }');
  const run = await workflow(`[steps]
sub = { type = "inner" }
all = { type = "sites" }
last = { command = "last", needs = ["all"] }`);
  await ended(run);
  expect(await repeated(run, "sub/test")).toBe("down test");
  expect(await repeated(run, "all/site/2/down")).toBe("down/b last");
  expect(await repeated(run, "all/site/1", "sub/down")).toBe("down down/a last test/a up/a");
  await expect(retryWith(run, { from: ["all/site/2/tst"] })).rejects.toThrow("all/site/2/test?");
});

test("an inner step is still repeated if its retry is cancelled before it starts", async () => {
  const { workflow, apply, ended, repeated, retryWith, script, started, at, runs } = await start();
  await apply("inner", inner);
  const toml = 'steps.sub = { type = "inner", each = ["a", "b"], max_parallel = 1 }';
  const run = await ended(await workflow(toml));
  runs.length = 0;
  script["down/a"] = { runMs: 60_000 };
  await retryWith(run, { from: ["sub/1/down", "sub/2/down"] });
  await started("down/a");
  await at((control) => control.cancel(run.id));
  await ended(run);
  delete script["down/a"];
  expect(await repeated(run)).toBe("down/a down/b");
});

test("retry on a nested step applies to the inner steps that set no attempts", async () => {
  const { workflow, apply, ended, script, runsOf } = await start();
  for (const name of ["plain", "own", "once"]) script[name] = { exits: [1] };
  await apply(
    "inner",
    `[steps]
plain = { command = "plain" }
own = { command = "own", retry.attempts = 2 }
once = { command = "once", retry.attempts = 1 }`,
  );
  await apply("middle", 'steps.in = { type = "inner" }');
  const retry = '{ attempts = 3, delay = "20s" }';
  await ended(await workflow(`steps.sub = { type = "middle", retry = ${retry} }`));
  expect(["plain", "own", "once"].map((name) => runsOf(name).length)).toEqual([3, 2, 1]);
  const [first, second] = runsOf("plain");
  expect(second.startedAt - first.endsAt).toBeGreaterThan(10_000);
});

test("a copy repeats all of a group, and leaves the original as it is", async () => {
  const cluster = await start();
  const { workflow, ended, repeated, retryWith, retry, runs, labels } = cluster;
  const run = await ended(await workflow(samples));
  await expect(retry(run)).rejects.toThrow(`blanket retry ${run.id.slice(0, 8)} --copy`);
  const all = labels().toSorted();
  await repeated(run, "align/2");
  const before = await ended(run);
  runs.length = 0;
  expect((await retryWith(run, { isCopy: true, isDryRun: true })).id).toBe(run.id);
  const copy = await ended(await retryWith(run, { isCopy: true }));
  expect(copy).toMatchObject({ state: "SUCCESS", retryOf: null });
  expect(copy.id).not.toBe(run.id);
  expect(labels().toSorted()).toEqual(all);
  expect(await ended(run)).toEqual(before);
  await expect(retryWith(run, { isCopy: true, from: ["index"] })).rejects.toMatchObject({
    code: "FIELD_INVALID",
  });
});

test("a copy repeats a gang", async () => {
  const { job, ended, retryWith, runs } = await start(["rabbit", "otter"]);
  const gang = await ended(await job("rank", { gang: 2 }));
  const copy = await ended(await retryWith(gang, { isCopy: true }));
  expect([copy.state, copy.id === gang.id, runs.length]).toEqual(["SUCCESS", false, 4]);
});
