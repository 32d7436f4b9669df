/** A backup of one cluster continues in another. Whole engines, in virtual time. */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { restoredReason } from "../../../../src/core/backup/backup.ts";
import {
  after,
  mostAtOnce,
  range,
  startGroupCluster,
  trio,
} from "../../../support/group-cluster.ts";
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

test("an array goes on, and a retry repeats only the members that were lost", async () => {
  const source = await startGroupCluster();
  source.script["a"] = { runMs: 1_000 };
  const array = await source.job("a", range(30));
  await source.pass(2_600);
  const target = await restored(source);
  const indexes = async (state) =>
    (await target.members(array, { states: [state] })).map(({ item }) => `a/${item}`);
  const [succeeded, lost] = [await indexes("SUCCESS"), await indexes("LOST")];
  expect(succeeded.length * lost.length).toBeGreaterThan(0);
  expect(await target.find(array)).toMatchObject({ state: "PAUSED", reason: restoredReason });

  await resume(target);
  expect((await target.ended(array)).group).toMatchObject({ failed: lost.length });
  expect(target.labels()).toHaveLength(30 - succeeded.length - lost.length);
  await target.retry(array);
  expect(await target.ended(array)).toMatchObject({ state: "SUCCESS" });
  expect(new Set([...succeeded, ...target.labels()]).size).toBe(30);
  expect(succeeded.length + target.labels().length).toBe(30);
});

test.each([0, 3, 8, 20, 45, 110, 230])(
  "a backup %i ms into a busy workflow is consistent",
  { tags: "smoke" },
  async (ms) => {
    const source = await startGroupCluster();
    source.script["true"] = { runMs: 10 };
    await source.apply(
      "inner",
      '[steps.x]\ntype = "again"\nmatrix = { N = [1, 2, 3, 4, 5, 6, 7, 8] }',
    );
    const run = await source.workflow(
      '[steps.a]\ntype = "inner"\n[steps.b]\ntype = "again"\nneeds = ["a"]\nmatrix = { N = [1, 2, 3] }',
    );
    const last = await source.submit({ type: "again", ...after("success", run) });
    await source.pass(ms);
    const target = await restored(source, {}, "badger");
    const done = await target.list({ states: ["SUCCESS"], types: ["again"], members: true });
    await resume(target);
    expect(await target.ended(last)).toMatchObject({ state: "SUCCESS" });
    expect(done.length + target.runs.length).toBe(12);
  },
);

test("a running task is lost by its on_lost, and its cleanup waits for the resume", async () => {
  const source = await startGroupCluster(trio, { types });
  const tasks = {};
  for (const type of ["plain", "again", "forget", "tidy", "tidy-again"]) {
    source.script[type] = { runMs: hour };
    tasks[type] = await source.job(type, { type });
    await source.started(type);
  }
  const dependent = await source.job("next", after("failure", tasks["plain"]));
  const target = await restored(source);
  for (const type of ["plain", "forget", "tidy"]) {
    expect(await target.find(tasks[type])).toMatchObject({
      state: "LOST",
      reason: expect.stringContaining("backup"),
    });
  }
  await resume(target);
  for (const task of [tasks["again"], tasks["tidy-again"], dependent]) {
    expect(await target.ended(task)).toMatchObject({ state: "SUCCESS" });
  }
  const kinds = (label: string) =>
    target.runsOf(label).map(({ environment }) => environment["BLANKET_OUTCOME"] ?? "attempt");
  expect(["plain", "again", "tidy", "tidy-again"].map(kinds)).toEqual([
    [],
    ["attempt"],
    ["LOST"],
    ["LOST", "attempt"],
  ]);
});

test("only what was active is resumed, and a second resume changes nothing", async () => {
  const source = await startGroupCluster();
  const waiting = await source.job("waiting", { tags: ["heron"] });
  const paused = await source.job("paused", { tags: ["heron"] });
  const later = await source.job("later", { tags: ["nowhere"] });
  await source.at((control) => control.pause(paused.id));
  await schedule(source, "off", true);
  const target = await restored(source);
  expect(await target.at(async (control) => control.status().restore)).toBe("paused");
  expect(await resume(target)).toEqual({ tasks: 2, schedules: 0 });
  await target.ended(waiting);
  await target.at((control) => control.pause(later.id));
  expect(await resume(target)).toEqual({ tasks: 0, schedules: 0 });
  await target.pass(10_000);
  expect(target.labels()).toEqual(["waiting"]);
  expect(await target.find(paused)).toMatchObject({ state: "PAUSED", reason: null });
  expect(await target.at(async (control) => control.status().restore)).toBeUndefined();
});

test("schedules tick again despite their restored runs, without a burst of old ticks", async () => {
  const source = await startGroupCluster();
  source.script["long"] = { runMs: hour };
  await schedule(source, "long");
  await schedule(source, "everywhere", false, { nodes: "all" });
  await source.started("long");
  const target = await restored(source);
  await target.pass(120_000);
  expect(await resume(target)).toMatchObject({ schedules: 2 });
  await target.pass(9_000);
  expect([2, 3]).toContain(target.runsOf("long").length);
  expect([6, 9]).toContain(target.runsOf("everywhere").length);
});

test("a pool keeps its limit and no permit", async () => {
  const source = await startGroupCluster(trio, { types });
  source.script["p"] = { runMs: hour };
  await source.at((control) => control.setPoolLimit("shared", 1));
  const array = await source.job("p", { type: "sharingAgain", ...range(4) });
  await source.pass(3_000);
  const target = await restored(source);
  await resume(target);
  expect(await target.ended(array)).toMatchObject({ state: "SUCCESS" });
  expect(mostAtOnce(target.runs)).toBe(1);
});

test("a run that has begun still counts against max_runs", async () => {
  const source = await startGroupCluster();
  source.script["true"] = { runMs: hour };
  const first = await source.workflow('max_runs = 1\n[steps.a]\ntype = "again"');
  const second = await source.submit({ type: "flow" });
  await source.started("true");
  const target = await restored(source);
  target.script["true"] = { runMs: 5_000 };
  await resume(target);
  for (const run of [first, second])
    expect(await target.ended(run)).toMatchObject({ state: "SUCCESS" });
  expect(mostAtOnce(target.runs)).toBe(1);
});

test("a gang with on_lost = rerun tries again", async () => {
  const source = await startGroupCluster();
  source.script["g"] = { runMs: hour };
  const gang = await source.job("g", { type: "again", gang: 2 });
  await source.until("both ranks run", async () => source.runs.length === 2);
  const target = await restored(source);
  await resume(target);
  expect(await target.ended(gang)).toMatchObject({ state: "SUCCESS" });
  expect(target.runs).toHaveLength(2);
});

test("a restored group can be cancelled before the resume", async () => {
  const source = await startGroupCluster();
  const array = await source.job("a", { tags: ["heron"], ...range(3) });
  await source.pass(1_000);
  const target = await restored(source);
  await target.at((control) => control.cancel(array.id));
  expect(await target.ended(array)).toMatchObject({ state: "STOPPED" });
});

test("a new dependent gets the outputs, even after the loss of the node that restored them", async () => {
  const source = await startGroupCluster();
  source.script["prod"] = { files: { o: "1" } };
  const prod = await source.ended(await source.job("prod", { outputs: ["o"] }));
  const target = await restored(source);
  target.machines["heron"].killDaemon();
  await target.sees("stoat", "heron", "dead");
  await target.job("use", after("success", prod));
  expect(await target.read(await target.started("use"), "inputs/prod/o")).toBe("1");
});

test("the task that takes the backup is restored as cancelled", async () => {
  const source = await startGroupCluster();
  source.script["backup"] = { runMs: hour };
  const task = await source.job("backup", { type: "again" });
  await source.started("backup");
  const target = await restored(source, { task: task.id });
  expect(await target.find(task)).toMatchObject({ state: "STOPPED" });
});

test("an interrupted restore cannot be resumed, but can be repeated through another node", async () => {
  const source = await startGroupCluster();
  const array = await source.job("a", { tags: ["heron"], ...range(5) });
  await source.pass(1_000);
  const [lines, target] = [await backUp(source), await startGroupCluster(newNames)];
  await restore(target, lines, 3);
  await expect(resume(target)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
  expect(await restore(target, lines, Infinity, "vole")).toMatchObject({ present: 3, restored: 3 });
  await target.restartAll();
  await resume(target);
  await target.ended(array);
  expect(await restore(target, lines)).toMatchObject({ restored: 0 });
  await resume(target);
  await target.pass(5_000);
  expect(target.labels()).toHaveLength(5);

  for (const [cluster, backup] of [
    [source, lines],
    [target, await backUp(source)],
  ] as const) {
    await expect(restore(cluster, backup)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
  }
});

test("a backup names an output that only unreachable nodes have", async () => {
  const source = await startGroupCluster([...trio, "mole", "wren"]);
  source.script["prod"] = { files: { o: "1" } };
  const prod = await source.ended(await source.job("prod", { outputs: ["o"], tags: ["wren"] }));
  const [line] = await source.at((control) => Array.fromAsync(control.export({})));
  const { sha256 } = line.record.decided.value.outcome.outputs;
  for (const machine of Object.values(source.machines)) {
    if (await source.at(() => machine.files().hasBlob(sha256))) machine.killDaemon();
  }
  await source.pass(10_000);
  expect(await missingIn(await backUp(source))).toMatchObject([
    { what: expect.stringContaining(prod.id) },
    { what: expect.stringContaining("the results of 1 task") },
  ]);
});

test("a backup is incomplete if its node caught up only after the moment", async () => {
  let isSyncLost = () => false;
  const voice = (message) =>
    message.question?.kind === "compare" && isSyncLost() ? undefined : message;
  const source = await startGroupCluster(trio, { voice });
  const [late, other] = trio;
  source.machines[late].killDaemon();
  const { id } = await source.ended(await source.job("a", {}, other));
  isSyncLost = () => true;
  await source.pass(5_000);
  await source.start(late);
  await source.sees(late, other, "alive");
  await source.pass(1_000);
  // The three tries of the first sync take a second each.
  const { clock } = source.machines[late];
  const mendedAt = clock.now() + 2_990;
  isSyncLost = () => clock.now() < mendedAt;
  const lines = await backUp(source, {}, late);
  expect(lines.join()).not.toContain(id);
  expect(await missingIn(lines)).toMatchObject([{ what: expect.stringContaining(other) }]);
});

test("a truncated, changed or newer backup is refused", async () => {
  const source = await startGroupCluster(["rabbit"]);
  await source.ended(await source.job("a"));
  const lines = await backUp(source);
  const verify = (some: readonly string[]) => verifyBackup(Readable.from(some));
  for (const [index, line] of lines.entries()) {
    const changed = lines.with(
      index,
      line.replace(/\d(?=\D*$)/, (digit) => String((Number(digit) + 1) % 10)),
    );
    for (const bad of [
      lines.slice(0, index),
      lines.toSpliced(index, 1),
      changed,
      [...lines, line],
    ]) {
      await expect(verify(bad)).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
    }
  }
  const newer = lines.with(0, lines[0].replace('"format":1', '"format":2'));
  await expect(verify(newer)).rejects.toMatchObject({ code: "FEATURE_UNSUPPORTED" });
});

test(
  "a node that hears of a group sooner than of its members takes a consistent backup",
  { tags: "smoke" },
  async () => {
    let group = "";
    const voice = (message) =>
      message.kind === "news"
        ? {
            ...message,
            deltas: message.deltas.filter(
              (delta) => JSON.stringify(delta).includes('"progress"') || !group,
            ),
          }
        : message;
    const source = await startGroupCluster([...trio, "mole"], { voice });
    source.script["a"] = { runMs: 5 };
    const array = await source.job("a", { type: "again", ...range(150, { maxParallel: 4 }) });
    group = array.id;
    const bystander = [...trio, "mole"].find((name) => !array.voters.includes(name));
    for (let round = 0; round < 40; round += 1) {
      await source.pass(37);
      const lines = await backUp(source, {}, bystander);
      expect(await missingIn(lines)).toEqual([]);
      const records = lines.flatMap((line) => JSON.parse(line).record ?? []);
      const { progress } = records.find(({ id }) => id === group).decided.spec;
      const { next = 0, succeeded = 0 } = progress?.tallies[0] ?? {};
      expect(records).toHaveLength(1 + next);
      expect(
        records.filter(({ decided }) => decided.value.phase === "CLOSED").length,
      ).toBeGreaterThanOrEqual(succeeded);
    }
  },
);

test("a restore after the resume adds the secrets, but no pause and nothing deleted", async () => {
  const source = await startGroupCluster();
  for (const name of ["OLD", "LATE"])
    await source.at((control) => control.setSecret(name, "frogs", "test"));
  await schedule(source, "tick", true);
  const lines = await backUp(source, { passphrase: "toads" });
  const target = await startGroupCluster(newNames);
  await restore(target, lines);
  await target.at((control) => control.setSecret("OLD", "newts", "test"));
  await resume(target);
  await target.at((control) => control.removeSecret("OLD"));
  await target.at((control) => control.removeSchedule("tick"));
  await target.pass(60_000);
  await target.restartAll();

  const again = await restore(target, lines, Infinity, "vole", "toads");
  expect(again).toMatchObject({ restored: 1, isResumed: true });
  expect(again.leftOut.map(({ what }): string => what).toSorted()).toEqual([
    "the schedule tick: it was deleted from this cluster",
    "the secret OLD: it was deleted from this cluster",
  ]);
  expect(await target.at(async (control) => control.status().restore)).toBeUndefined();
  expect(await target.at(async (control) => control.secrets())).toMatchObject([{ name: "LATE" }]);
  expect(await target.at((control) => control.schedules())).toEqual([]);
});

test("a restore counts the tasks that run again, and a repeat counts only tasks", async () => {
  const source = await startGroupCluster();
  await source.at((control) => control.createAccessToken({ name: "ci", scope: "read" }, "local"));
  for (const type of ["plain", "again"]) {
    source.script[type] = { runMs: hour };
    await source.job(type, { type });
    await source.started(type);
  }
  const [lines, target] = [await backUp(source), await startGroupCluster(newNames)];
  expect(await restore(target, lines)).toMatchObject({ restored: 3, interrupted: 2, rerun: 1 });
  expect(await restore(target, lines)).toMatchObject({ restored: 0, present: 2 });
});
