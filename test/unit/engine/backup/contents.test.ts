/** Each feature survives a backup, and stays quiet until the resume. Whole engines. */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { restoredReason } from "../../../../src/core/backup/backup.ts";
import { notifyEvents } from "../../../../src/core/spec/notify-rule.ts";
import { actionStates } from "../../../../src/core/task/bulk-action.ts";
import { after, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import {
  backUp,
  hour,
  missingIn,
  newNames,
  restore,
  restored,
  resume,
  schedule,
  types,
} from "./steps.ts";

test("a task that runs again gets its checkpoint and its uploads", async () => {
  const source = await startGroupCluster();
  source.script["train"] = { runMs: hour, files: { "state/model": "weights" } };
  const files = [await source.upload("data.csv", "frogs")];
  const task = await source.job("train", { type: "again", files });
  await source.started("train");
  await source.pass(1_000);
  await source.at((control) => control.checkpoint(task.id, "epoch 3", undefined, ["state"]));
  const target = await restored(source);
  await resume(target);
  const run = await target.started("train");
  expect(run.environment).toMatchObject({ BLANKET_CHECKPOINT: "epoch 3", BLANKET_ATTEMPT: "2" });
  expect(await target.read(run, "state/model")).toBe("weights");
  expect(await target.read(run, "data.csv")).toBe("frogs");
});

test("a paused type keeps its file and its pause", async () => {
  const source = await startGroupCluster();
  await source.apply("report", '# Monthly.\ncommand = "report"\n');
  await source.at((control) => control.setTypePaused("report", true, "test"));
  const task = await source.submit({ type: "report" });
  const target = await restored(source);
  await resume(target);
  await target.pass(20_000);
  expect(target.labels()).toEqual([]);
  expect(await target.at(async (control) => control.definitions())).toMatchObject({
    types: [{ name: "report", toml: expect.stringContaining("# Monthly.") }],
    pausedTypes: ["report"],
  });
  await target.at((control) => control.setTypePaused("report", false, "test"));
  expect(await target.ended(task)).toMatchObject({ state: "SUCCESS" });
});

test("a schedule keeps its title, and a type the source that applied it", async () => {
  const source = await startGroupCluster(["rabbit"]);
  await schedule(source, "tick", true, { title: "Back up the photos" });
  const type = { name: "report", toml: 'command = "report"', source: "home-jobs" };
  await source.at((control) => control.applyType(type, "test"));
  const target = await restored(source);
  expect(await target.at(async (control) => control.definitions())).toMatchObject({
    schedules: [{ name: "tick", title: "Back up the photos" }],
    typeSources: { report: "home-jobs" },
  });
});

test("nothing starts or is sent before the resume, across slow batches and a restart", async () => {
  const sent = [];
  const channels = { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } } as const;
  const notify = { on: notifyEvents, to: ["ops"], overdueMs: 60_000 };
  const down = { send: () => Promise.reject(new Error("the receiver is down")) };
  const source = await startGroupCluster(trio, { types, channels, courier: down, slots: 4 });
  source.script["failed"] = { exits: [1] };
  source.script["untidy"] = source.script["running"] = source.script["tick"] = { runMs: hour };
  await source.ended(await source.job("failed", { notify }));
  const untidy = await source.job("untidy", { type: "tidy" });
  await source.started("untidy");
  // Its cleanup is still running at the backup.
  await source.at((control) => control.cancel(untidy.id));
  const running = await source.job("running", { notify });
  await source.job("next", { notify, ...after("failure", running) });
  await source.job("waiting", { notify, tags: ["heron"], ...range(2) });
  const asking = await source.workflow('[steps.a]\napprove = "Go?"\ncommand = "go"', { notify });
  const task = { type: "plain", environment: { LABEL: "tick" }, tags: [], files: [], notify };
  await schedule(source, "tick", false, { task });
  await schedule(source, "boot", false, { when: "@reboot", nodes: "all" });
  await source.pass(10_000);
  const lines = await backUp(source);

  const courier = { send: async (_channel, message) => void sent.push(message) };
  const target = await startGroupCluster(newNames, { types, channels, courier });
  for (let entries = 1; entries <= lines.length; entries += 1) {
    await restore(target, lines, entries);
    await target.pass(5_000);
  }
  await target.restartAll();
  await target.pass(600_000);
  expect([target.labels(), sent]).toEqual([[], []]);

  await resume(target);
  await target.pass(30_000);
  expect(target.labels()).toEqual(expect.arrayContaining(["next", "waiting/2", "tick"]));
  expect(target.labels().filter((label) => /failed|running|boot/.test(label))).toEqual([]);
  expect(sent).toContainEqual(expect.objectContaining({ event: "approval", task: asking.id }));
  await target.at((control) => control.answer(asking.id, { isApproved: true, by: "test" }));
  expect(await target.ended(asking)).toMatchObject({ state: "SUCCESS" });
});

test("retries keep their attempts, their links and the members that succeeded", async () => {
  const source = await startGroupCluster();
  source.script["copied"] = source.script["a/2"] = { exits: [1] };
  source.script["stubborn"] = { exits: [1, 1, 1] };
  const original = await source.ended(await source.job("copied"));
  const copy = await source.ended(await source.retry(original));
  const array = await source.ended(await source.job("a", { type: "again", ...range(3) }));
  source.script["a/2"] = { runMs: hour };
  await source.retry(array);
  const stubborn = await source.job("stubborn", { type: "stubborn" });
  await source.pass(1_500);
  const target = await restored(source);
  target.script["stubborn"] = { exits: [1, 1, 1] };
  expect(await target.find(copy)).toMatchObject({ state: "ERROR", retryOf: original.id });
  await resume(target);
  expect(await target.ended(array)).toMatchObject({ state: "SUCCESS" });
  expect(await target.ended(stubborn)).toMatchObject({ state: "ERROR", attempt: 3 });
  expect(target.labels().toSorted()).toEqual(["a/2", "stubborn", "stubborn"]);
  expect(await target.ended(await target.retry(copy))).toMatchObject({ state: "SUCCESS" });
});

test("a client that repeats a submission with its key gets the restored task", async () => {
  const source = await startGroupCluster();
  const done = await source.ended(await source.job("done", { key: "done" }));
  const waiting = await source.job("waiting", { key: "waiting", tags: ["heron"] });
  const target = await restored(source);
  await resume(target);
  expect(await target.job("done", { key: "done" })).toMatchObject({ id: done.id });
  await target.ended(waiting);
  await target.job("waiting", { key: "waiting", tags: ["heron"] });
  await target.pass(5_000);
  expect(target.labels()).toEqual(["waiting"]);
});

test("valid tokens work beside the new cluster's own, and revoked ones are not counted", async () => {
  const [source, target] = [await startGroupCluster(), await startGroupCluster(newNames)];
  const create = async (cluster, name: string, fields = {}, node?: string) => {
    const request = { name, scope: "submit", ...fields };
    return (await cluster.at((control) => control.createAccessToken(request, "test"), node)).token;
  };
  const tokens = [
    await create(source, "ci", { types: ["plain"] }),
    await create(source, "leaked"),
    // The first nodes of both clusters draw the same random numbers.
    await create(target, "operator", {}, "vole"),
  ];
  await source.at((control) => control.removeAccessToken("leaked"));
  const lines = await backUp(source);
  await restore(target, lines);
  expect(
    await target.at(async (control) => tokens.map((token) => control.bearerOf(token)), "vole"),
  ).toMatchObject([{ name: "ci", types: ["plain"] }, undefined, { name: "operator" }]);
  expect((await verifyBackup(Readable.from(lines))).manifest.counts).toEqual({ token: 1 });
});

test("owners, actions and the limits of tokens are kept", async () => {
  const source = await startGroupCluster();
  const as = (owner, act) => source.at((control) => act(control.actingAs({ owner }, control)));
  const limits = { own: true, maxPriority: 0 };
  const { token } = await source.at((control) =>
    control.createAccessToken({ scope: "submit", user: "one", ...limits }, "test"),
  );
  const waiting = { owner: "one", tags: ["heron"] };
  const [edited, cancelled] = [await source.job("a", waiting), await source.job("b", waiting)];
  await source.job("array", { ...waiting, ...range(2) });
  await as("two", (api) => api.edit(edited.id, { name: "c" }));
  await as("two", (api) => api.cancel(cancelled.id));
  await schedule({ ...source, at: (act) => as("one", act) }, "tick");
  await as("two", (api) =>
    api.editSchedule("tick", async (old) => ({ definition: { ...old, when: "@every 3s" } }), "two"),
  );
  const target = await restored(source);
  await resume(target);
  await target.started("tick");
  await target.started("array/2");
  const all = await target.list({ members: true });
  expect(new Set(all.map(({ owner }) => owner))).toEqual(new Set(["one"]));
  for (const [action, task] of Object.entries({ edited, cancelled }))
    expect((await target.find(task)).actions).toMatchObject([{ action, by: "two" }]);
  const bearer = await target.at(async (control) => control.bearerOf(token));
  expect(bearer).toMatchObject({ owner: "one", ...limits });
});

test("a schedule that is paused by hand before the resume stays paused", async () => {
  const source = await startGroupCluster();
  for (const name of ["billing", "report"]) await schedule(source, name);
  const target = await restored(source);
  const edit = (name: string, settings: object) =>
    target.at((control) =>
      control.editSchedule(name, async (definition) => ({ definition, ...settings }), "test"),
    );
  expect((await edit("report", {})).schedule).toMatchObject({ reason: restoredReason });
  await edit("billing", { paused: true });
  expect(await resume(target)).toMatchObject({ schedules: 1 });
  await target.pass(10_000);
  expect(new Set(target.labels())).toEqual(new Set(["report"]));
});

test("the work of a token that leaked after the backup can be stopped before the resume", async () => {
  const source = await startGroupCluster();
  await source.at((control) =>
    control.createAccessToken({ name: "test", scope: "submit" }, "local"),
  );
  const array = await source.job("a", { tags: ["heron"], ...range(3) });
  await schedule(source, "tick");
  const target = await restored(source);
  expect(await target.at((control) => control.removeAccessToken("test", "local"))).toMatchObject({
    schedules: ["tick"],
    unstopped: [],
  });
  await resume(target);
  await target.pass(20_000);
  expect(await target.find(array)).toMatchObject({ state: "STOPPED" });
  expect(target.labels()).toEqual([]);
});

test("a schedule whose only time has passed is restored, and can be backfilled", async () => {
  const source = await startGroupCluster();
  const at = Math.ceil(source.machines["rabbit"].clock.now() / 60_000) * 60_000 + 60_000;
  const when = `@at ${new Date(at).toISOString().slice(0, 16)}`;
  await schedule(source, "once", false, { when, timezone: "UTC" });
  const [lines, target] = [await backUp(source), await startGroupCluster(newNames)];
  await target.pass(300_000);
  await restore(target, lines);
  await resume(target);
  await target.pass(10_000);
  expect(target.labels()).toEqual([]);
  await target.at((control) =>
    control.backfillSchedule("once", { from: at, to: at, again: false }),
  );
  await target.started("once");
});

test("an empty cluster can be backed up and restored", async () => {
  const target = await restored(await startGroupCluster(["rabbit"]));
  expect(await resume(target)).toEqual({ tasks: 0, schedules: 0 });
});

test("the last node of three gives a backup that one node restores, and says what may lack", async () => {
  const source = await startGroupCluster();
  const array = await source.job("a", { tags: ["heron"], ...range(3) });
  await schedule(source, "tick");
  await source.pass(1_000);
  for (const name of ["rabbit", "otter"]) source.machines[name].cutPower();
  await source.sees("badger", "otter", "dead");
  const lines = await backUp(source);
  expect(await missingIn(lines)).toMatchObject([{ what: expect.stringContaining("otter") }]);
  const target = await startGroupCluster(["heron"]);
  await restore(target, lines);
  await resume(target);
  expect(await target.ended(array)).toMatchObject({ state: "SUCCESS" });
  await target.started("tick");
});

test("a backup of a restored cluster resumes the same work, and reports half a restore", async () => {
  const source = await startGroupCluster();
  await source.job("waiting", { tags: ["mole"] });
  const paused = await source.job("paused", { tags: ["mole"] });
  await source.at((control) => control.pause(paused.id));
  await schedule(source, "on");
  await schedule(source, "off", true);
  const [lines, middle] = [await backUp(source), await startGroupCluster(newNames)];
  await restore(middle, lines, 1);
  expect(await missingIn(await backUp(middle))).toHaveLength(1);
  await restore(middle, lines);
  const target = await startGroupCluster(["mole"]);
  await restore(target, await backUp(middle));
  expect(await resume(target)).toEqual({ tasks: 1, schedules: 1 });
  await target.pass(5_000);
  expect(new Set(target.labels())).toEqual(new Set(["waiting", "on"]));
});

test("a task or group that is paused by hand before the resume stays paused", async () => {
  const source = await startGroupCluster();
  const task = await source.job("task", { tags: ["heron"] });
  const array = await source.job("array", { tags: ["heron"], ...range(2) });
  await source.job("other", { tags: ["heron"] });
  await source.pass(1_000);
  const target = await restored(source);
  for (const { id } of [task, array]) await target.at((control) => control.pause(id));
  await resume(target);
  await target.pass(10_000);
  expect(target.labels()).toEqual(["other"]);
  for (const paused of [task, array]) {
    await target.at((control) => control.resume(paused.id));
    expect(await target.ended(paused)).toMatchObject({ state: "SUCCESS" });
  }
});

test("the selection for a pause has the restored tasks that the resume would start", async () => {
  const source = await startGroupCluster(["rabbit"]);
  const fields = { tags: ["heron"] };
  await source.job("task", fields);
  await source.job("array", { ...fields, ...range(2) });
  const paused = await source.job("paused", fields);
  await source.at((control) => control.pause(paused.id));
  const target = await restored(source);
  const filter = { states: actionStates.pause, withRestored: true };
  const selected = await target.list(filter);
  expect(new Set(selected.map(({ name }) => name))).toEqual(new Set(["array", "task"]));
  expect(selected).toHaveLength(2);
  for (const { id } of selected) await target.at((control) => control.pause(id));
  expect(await target.at((control) => control.count(filter))).toBe(0);
  await resume(target);
  await target.pass(10_000);
  expect(target.labels()).toEqual([]);
});

test("the results that were lost with a removed node are left out in one line", async () => {
  const source = await startGroupCluster();
  for (const name of ["a", "b", "c"])
    await source.ended(await source.job(name, { tags: ["otter"] }));
  source.machines["otter"].cutPower();
  await source.sees("rabbit", "otter", "dead");
  await source.at((control) => control.removeNode("otter"));
  const { manifest } = await verifyBackup(Readable.from(await backUp(source, { results: true })));
  expect(manifest.leftOut.filter(({ what }) => what.includes("otter"))).toMatchObject([
    { what: expect.stringContaining("the results of 3 tasks"), isMissing: false },
  ]);
});
