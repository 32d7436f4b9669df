/**
 * Goal: a failure is never mistaken for a success, and what follows it finds what it expects.
 * Method: whole engines in virtual time. A step's command is only its label.
 * @module-tag smoke
 */
import { describe, expect, test } from "vitest";

import { reopened } from "../../../../src/core/group/reopen.ts";
import { createRequestOf } from "../../../../src/core/record/create-request.ts";
import { answer } from "../../../../src/core/register/acceptor.ts";
import { after, range, startGroupCluster } from "../../../support/group-cluster.ts";
import { weekly } from "../../../support/retention.ts";

const alone = ["rabbit"];

test("creates ignores what a failed attempt has left, in both kinds of retry", async () => {
  const { machines, restartAll, script, workflow, ended, runs, retry } =
    await startGroupCluster(alone);
  machines.rabbit.files().pathExists = async () => runs.length > 0;
  await restartAll();
  script.make = { exits: [1] };
  const run = await workflow('[steps]\nmake = { command = "make", creates = "/x" }', {
    retries: 1,
  });
  expect([(await ended(run)).state, runs.length]).toEqual(["ERROR", 2]);
  expect([(await ended(await retry(run))).state, runs.length]).toEqual(["ERROR", 4]);
});

test("creates ignores what an earlier run has left, until a step has succeeded", async () => {
  const { machines, restartAll, script, workflow, submit, ended, started, at, runs, runsOf } =
    await startGroupCluster(["rabbit", "otter"]);
  machines.rabbit.files().pathExists = async () => runsOf("make").length > 0;
  machines.otter.files().pathExists = async () => true;
  script.make = { exits: [1] };
  const toml = `environment.default = [{ name = "DAY", value = "1" }]
steps.make = { wait_for = "ready", command = "make", creates = "/x{{.DAY}}" }`;
  await restartAll();
  await ended(await workflow(toml, { tags: ["rabbit"] }));
  await restartAll();
  const next = (environment = {}) => submit({ type: "flow", tags: ["otter"], environment });
  async function starts(environment = {}) {
    runs.length = 0;
    await ended(await next(environment));
    return runsOf("make").length;
  }
  expect([await starts({ DAY: "2" }), await starts()]).toEqual([0, 1]);

  runs.length = 0;
  script.make = { runMs: 60_000 };
  const slow = await next();
  await started("make");
  script.make = {};
  expect(await starts()).toBe(1);
  await at((control) => control.cancel(slow.id));
  await ended(slow);
  expect([await starts(), await starts(), await starts()]).toEqual([1, 0, 0]);
});

describe.each(["rm", "retention", "both"])("after %s", (removal) => {
  const ends = ["failure", "timeout", "cancel", "killed keeper", "power cut"];
  test.each(ends.flatMap((end) => [[end, "rabbit"] as const, [end, "otter"] as const]))(
    "creates ignores what a step left at its %s, on %s",
    async (end, next) => {
      const names = next === "rabbit" ? alone : ["rabbit", "otter", "badger"];
      const cluster = await startGroupCluster(names, weekly);
      const { machines, restartAll, script, submit, ended, at, runs, age } = cluster;
      for (const name of names) machines[name].files().pathExists = async () => runs.length > 0;
      await restartAll();
      script.make = { runMs: 60_000, exits: [1] };
      const timeout = end === "timeout" ? "10s" : "1h";
      const toml = `steps.make = { command = "make", creates = "/x", timeout = "${timeout}" }`;
      const first = await cluster.workflow(toml, { tags: ["rabbit"] });
      await cluster.started("make");
      if (end === "cancel") await at((control) => control.cancel(first.id));
      if (end === "killed keeper") machines.rabbit.keeper().kill();
      if (end === "power cut") {
        machines.rabbit.cutPower();
        machines.rabbit.restorePower();
        await cluster.start("rabbit");
      }
      expect((await ended(first)).state).not.toBe("SUCCESS");

      let days = 0;
      async function forget({ id }) {
        if (removal !== "retention") await at((control) => control.remove(id, false));
        if (removal !== "rm") await age((days += 100));
        await restartAll();
        await expect(cluster.find({ id })).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
      }
      await forget(first);
      script.make = {};
      const second = await ended(await submit({ type: "flow", tags: [next] }));
      expect([second.state, runs.length]).toEqual(["SUCCESS", 2]);
      await forget(second);
      await ended(await submit({ type: "flow", tags: [next] }));
      expect(runs.length).toBe(2);
    },
  );
});

test("a node that joins later also ignores what a deleted step has left", async () => {
  const cluster = await startGroupCluster(
    ["rabbit", "otter", "badger", "vole"],
    {},
    { vole: { isLate: true } },
  );
  const { machines, restartAll, script, submit, ended, runs, age } = cluster;
  script.make = { exits: [1] };
  const first = await ended(
    await cluster.workflow('steps.make = { command = "make", creates = "/x" }'),
  );
  await cluster.at((control) => control.remove(first.id, false));
  await age(100);

  script.make = {};
  await cluster.start("vole");
  machines.vole.files().pathExists = async () => true;
  await restartAll();
  const next = async () => ended(await submit({ type: "flow", tags: ["vole"] }));
  const second = await next();
  expect(runs.length).toBe(2);
  await cluster.at((control) => control.remove(second.id, false));
  await age(200);
  await next();
  expect(runs.length).toBe(2);
});

test("a half-written path that cannot be noted holds up no other deletion", async () => {
  const cluster = await startGroupCluster(["rabbit", "otter", "badger"]);
  const { machines, script, workflow, ended, at, pass } = cluster;
  script.make = { exits: [1] };
  const retention = 'retention = { success = "1h", error = "1h" }';
  await ended(await workflow(`${retention}\nsteps.make = { command = "make", creates = "/x" }`));
  await ended(await workflow(`${retention}\nsteps.other.command = "other"`));
  machines.otter.killDaemon();
  machines.badger.killDaemon();
  await pass(2 * 3_600_000);
  const page = { limit: 10, offset: 0, newestFirst: false };
  const left = await at((control) => control.list({ members: true }, page));
  expect(left.flatMap(({ step }) => step ?? [])).toEqual(["make"]);
});

test("a sensor ends at the run's timeout, whatever the run's retries", async () => {
  const { script, workflow, ended, runs } = await startGroupCluster(alone);
  script.probe = { exits: [1] };
  const toml = '[steps]\nready = { wait_for = "probe", poll = "2s" }';
  expect((await ended(await workflow(toml, { timeoutMs: 9_000, retries: 1 }))).state).toBe("ERROR");
  expect(runs.length).toSatisfy((tries) => tries >= 5 && tries <= 6);
});

test("a join finds the directory of an array in which nothing succeeded", async () => {
  const { script, workflow, ended, members } = await startGroupCluster();
  script.work = { exits: [1] };
  const run = await workflow(`[steps]
work = { command = "work", array = "1-2", outputs = ["out"] }
join = { command = "join", needs = ["work"], if = "always" }`);
  await ended(run);
  expect(await members(run, { step: "join" })).toMatchObject([
    {
      state: "SUCCESS",
      files: [
        { path: "inputs/work", unpack: true },
        { path: "blanket.inputs/work.tsv" },
        { path: "blanket.inputs/work.csv" },
      ],
    },
  ]);
});

test("a failure reaches the handler at the end of a chain", async () => {
  const { script, job, ended, labels } = await startGroupCluster(alone);
  script.a = { exits: [1] };
  const b = await job("b", after("success", await job("a")));
  await ended(await job("alert", after("failure", b)));
  expect(labels()).toEqual(["a", "alert"]);
});

test("a name means the retry of the task that had it", async () => {
  const { job, ended, retry, find } = await startGroupCluster(alone);
  const again = await retry(await ended(await job("build")));
  expect((await find({ id: "build" })).id).toBe(again.id);
});

test("a step that a retry skips has no current member", async () => {
  const { script, workflow, ended, retry, members } = await startGroupCluster(alone);
  script.work = { exits: [1] };
  const run = await workflow(`[steps]
work = { command = "work" }
alert = { command = "alert", needs = ["work"], if = "failure" }`);
  await ended(run);
  script.work = {};
  await ended(await retry(run));
  expect(await members(run, { retried: false })).toMatchObject([{ step: "work" }]);
});

test("the limit of failures leaves a member that has started its retries, and says that it stopped the others", async () => {
  const { script, job, ended, labels } = await startGroupCluster(alone, { slots: 2 });
  script["sweep/1"] = { exits: [1] };
  script["sweep/2"] = { exits: [1, 0], runMs: 700 };
  const array = await job("sweep", { ...range(2, { maxFailures: 1 }), retries: 1 });
  expect((await ended(array)).group).toMatchObject({ failed: 1, succeeded: 1 });
  expect(labels()).toHaveLength(4);
  const longer = await job("sweep", range(3, { maxFailures: 1, maxParallel: 1 }));
  expect((await ended(longer)).reason).toContain("limit of failures");
});

test("a handed-out file cannot take the name of a log", async () => {
  const { at, job } = await startGroupCluster(alone);
  const store = (text) => at((control) => control.upload(ReadableStream.from([Buffer.from(text)])));
  const list = await store(`${(await store("x")).sha256}  blanket.stdout.log\n`);
  const array = { items: { kind: "uploads", path: "list" } };
  await expect(job("sweep", { array, files: [{ path: "list", ...list }] })).rejects.toMatchObject({
    code: "UPLOAD_INVALID",
  });
});

test("a step fails if creates skipped the one whose data it uses, until a retry from there", async () => {
  const { machines, restartAll, script, at, submit, ended, labels, step, retryWith, runs } =
    await startGroupCluster(alone);
  machines.rabbit.files().pathExists = async () => runs.length > 0;
  await restartAll();
  script.fetch = { files: { "day.csv": "1\n2\n3\n" }, result: "ROWS=3" };
  const load = "load $FETCH_ROWS inputs/fetch/*.csv";
  const toml = `[steps]
fetch = { command = "fetch", creates = "/day.csv", outputs = ["day.csv"] }
load = { command = "${load}", needs = ["fetch"] }`;
  // As an import stores it, because a node refuses it as a new type.
  await at((control) => control.applyType({ name: "flow", toml, withSchedules: false }, "test"));
  const first = await submit({ type: "flow" });
  expect((await ended(first)).state).toBe("SUCCESS");

  const second = await submit({ type: "flow" });
  expect((await ended(second)).state).toBe("ERROR");
  expect(JSON.stringify(await step(second, "load"))).toMatch(/\/day\.csv exists.*--from fetch/);
  expect(labels()).toEqual(["fetch", load]);

  await retryWith(second, { from: ["fetch"] });
  expect((await ended(second)).state).toBe("SUCCESS");
  expect(labels()).toEqual(["fetch", load, "fetch", load]);
  expect(runs[3].environment["FETCH_ROWS"]).toBe("3");
});

test("the sensor of a following array does not need the results that its members get", async () => {
  const { script, workflow, ended, runsOf } = await startGroupCluster(alone);
  script.part = { result: "ROWS=3" };
  const run = await workflow(`[steps.part]
command = "part"
array = "1"
[steps.load]
each.follow = "part"
wait_for = "probe"
command = "load"
environment.default = [{ name = "COUNT", value = "{{.PART_ROWS}}" }]`);
  expect((await ended(run)).state).toBe("SUCCESS");
  expect(runsOf("load")[0].environment["COUNT"]).toBe("3");
});

test("failed items go last in a retry whose node died before it stored the plan", async () => {
  const { script, workflow, ended, labels, machines, start } = await startGroupCluster(["rabbit"]);
  script["a/1"] = { exits: [1] };
  const step = 'command = "a"\neach = [1, 2, 3]\nmax_parallel = 1\nmax_failures = 1';
  const run = await ended(await workflow(`[steps.a]\n${step}`));

  machines.rabbit.killDaemon();
  const disk = machines.rabbit.disk();
  const value = reopened(disk.get("task", run.id));
  const vote = answer(undefined, createRequestOf(value), { goneHas: () => false }).state;
  disk.apply([
    { kind: "put", table: "task", key: run.id, value },
    { kind: "put", table: "register", key: `${run.id}/1`, value: vote },
  ]);
  await start("rabbit");

  await ended(run);
  expect(labels()).toEqual(["a/1", "a/2", "a/3", "a/1"]);
});
