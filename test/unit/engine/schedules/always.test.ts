/**
 * Goal: an `@always` schedule keeps exactly one run going, or one on each node.
 * Method: whole engines in virtual time.
 */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { renderSchedule } from "../../../../src/cli/schedule/render-schedule.ts";
import { parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { namedId } from "../../../../src/core/named/named.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { sha256 } from "../../../../src/node/sha256.ts";
import { scheduleFindings } from "../../../../src/present/health/cluster.ts";
import { conditionOf } from "../../../../src/present/schedule.ts";
import { startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { restored, resume, types } from "../backup/steps.ts";

const [second, minute, day] = [1_000, 60_000, 86_400_000];

async function start(names: readonly string[], behaviour = {}, fields = {}, options = {}) {
  const cluster = await startGroupCluster(names, { types });
  const { at, runs, machines } = cluster;
  cluster.script.job = { runMs: day, ...behaviour };
  if (names.length > 1) await cluster.pass(5 * second);
  const task = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], ...options };
  const definition = { ...scheduleDefaults, when: "@always", task, ...fields };
  const set = (paused = false) =>
    at((control) => control.setSchedule("job", { definition, paused }, "test"));
  await set();
  await cluster.pass(second);
  return {
    ...cluster,
    set,
    show: () => at((control) => control.schedule("job")),
    cancel: ({ id }, isForced = false) => at((control) => control.cancel(id, isForced)),
    running: () => names.map((name) => machines[name].keeper().running()),
    /** In whole seconds. */
    delays: () =>
      runs.slice(1).map((run, i) => Math.round((run.startedAt - runs[i].endsAt) / second)),
  };
}

test("the delay grows to 5 minutes, and a run that lasts resets it", async () => {
  const { pass, delays, script, show, runs, list } = await start(
    ["rabbit"],
    { runMs: 100, exits: [1] },
    { keepRuns: 3 },
  );
  expect(runs).toHaveLength(1);
  await pass(19 * minute);
  expect(delays()).toEqual([1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300]);
  expect(await list({ schedule: "job" })).toHaveLength(3);
  const failing = await show();
  expect(failing).toMatchObject({ state: "ACTIVE", next: [expect.any(String)], skipped: [] });
  expect(scheduleFindings([failing])).toMatchObject([{ severity: "warning" }]);
  script.job = { runMs: 2 * minute };
  await pass(5 * minute);
  expect(scheduleFindings([await show()])).toMatchObject([{ severity: "ok" }]);
  await pass(2 * minute);
  expect(delays().slice(11)).toEqual([300, 1]);
});

test("an edit of the task names the run that predates it, until that is restarted", async () => {
  const { pass, runs, cancel, show, at } = await start(["rabbit"]);
  const edit = (fields: object) => {
    const task = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], ...fields };
    const definition = { ...scheduleDefaults, when: "@always", title: "Board", task };
    return at((control) => control.setSchedule("job", { definition, paused: false }, "test"));
  };
  await edit({});
  expect(await show()).not.toHaveProperty("outdatedRuns");
  const saved = await edit({ environment: { LABEL: "job", PORT: "2" } });
  expect(saved.schedule.outdatedRuns).toEqual([runs[0].id]);
  const shown = renderSchedule(await show(), { colour: false, now: 0 });
  expect(shown).toMatch(new RegExp(`outdated .* blanket cancel ${runs[0].id.slice(0, 8)}`));
  await cancel(runs[0]);
  await pass(5 * second);
  expect(runs).toHaveLength(2);
  expect(await show()).not.toHaveProperty("outdatedRuns");
});

test("a new schedule is not failing for the runs of a deleted one with its name", async () => {
  const { pass, set, show, at } = await start(
    ["rabbit"],
    { runMs: 100, exits: [1] },
    { when: "@every 1m" },
  );
  await pass(90 * second);
  expect(conditionOf(await show())).toBe("failing");
  await at((control) => control.removeSchedule("job"));
  await set();
  expect((await show()).recentRuns[0]).toMatchObject({ state: "ERROR", isInherited: true });
  expect(conditionOf(await show())).toBe("active");
  await pass(90 * second);
  expect(conditionOf(await show())).toBe("failing");
});

test("a cancelled run is restarted, unless the schedule is paused or removed", async () => {
  const { pass, runs, cancel, set, running, at, find } = await start(["rabbit"]);
  expect(await find(runs[0])).toMatchObject({ state: "RUNNING", timeout: 0 });
  await cancel(runs[0]);
  await pass(5 * second);
  await set(true);
  await pass(5 * second);
  expect([runs.length, running()]).toEqual([2, [1]]);
  await cancel(runs[1]);
  await pass(minute);
  expect(running()).toEqual([0]);
  await set(false);
  await pass(2 * second);
  // The new schedule must wait for the run of the removed one.
  await at((control) => control.removeSchedule("job"));
  await set();
  await pass(10 * second);
  expect([runs.length, running()]).toEqual([3, [1]]);
  await at((control) => control.removeSchedule("job"));
  await cancel(runs[2]);
  await pass(minute);
  expect(running()).toEqual([0]);
});

test("drain moves the run, and cordon does not", async () => {
  const { pass, runs, at, running } = await start(trio);
  const { node } = runs[0];
  await at((control) => control.cordon(node, true));
  await pass(10 * second);
  expect(runs).toHaveLength(1);
  await at((control) => control.drain(node));
  await pass(10 * second);
  expect(runs.map((run) => run.node === node)).toEqual([true, false]);
  expect(running().filter(Boolean)).toEqual([1]);
});

test("on every node, each has its own delay, and a drained one waits for uncordon", async () => {
  const { pass, runs, at, running, script, cancel, show } = await start(trio, {}, { nodes: "all" });
  const on = (name: string) => runs.filter(({ node }) => node === name);
  expect(running()).toEqual([1, 1, 1]);
  script.job = { runMs: 100, exits: [1] };
  await cancel(on("otter")[0]);
  await pass(70 * second);
  script.job = { runMs: day };
  await cancel(on("rabbit")[0]);
  await at((control) => control.drain("badger"));
  await pass(5 * second);
  expect(running()).toEqual([1, 0, 0]);
  await pass(2 * minute);
  expect(running()).toEqual([1, 1, 0]);
  expect(await show()).toMatchObject({ reason: null, skipped: [] });
  await at((control) => control.cordon("badger", false));
  await pass(5 * second);
  expect([running(), on("badger").length]).toEqual([[1, 1, 1], 2]);
});

test("drain moves a whole gang", async () => {
  const { pass, runs, at, running } = await start(trio, {}, {}, { gang: 2 });
  await pass(5 * second);
  const { node } = runs[0];
  await at((control) => control.drain(node));
  await pass(20 * second);
  expect(running()).toEqual(trio.map((name) => Number(name !== node)));
});

test("a run on a lost node is held until it is given up", async () => {
  const { pass, runs, machines, show, cancel, start: restart, running } = await start(trio);
  machines[runs[0].node].killDaemon();
  await pass(2 * minute);
  expect(runs).toHaveLength(1);
  expect(await show()).toMatchObject({ cause: "waiting" });
  await cancel(runs[0], true);
  await pass(10 * second);
  expect(runs).toHaveLength(2);
  await restart(runs[0].node);
  await pass(20 * second);
  expect(running().filter(Boolean)).toEqual([1]);
});

test.each(["rerun", "skip"])("on-lost %s leaves one run when the node is back", async (onLost) => {
  const { pass, runs, machines, start: restart, running } = await start(trio, {}, {}, { onLost });
  machines[runs[0].node].killDaemon();
  await pass(90 * second);
  expect(runs.map(({ id }) => id === runs[0].id)).toEqual([true, onLost === "rerun"]);
  await restart(runs[0].node);
  await pass(20 * second);
  expect(running().filter(Boolean)).toEqual([1]);
});

test("nothing else starts a run, and the record keeps its stored form", async () => {
  const { at, runs, retry, cancel, ended, machines } = await start(["rabbit"]);
  await cancel(runs[0]);
  await ended(runs[0]);
  const illegal = { code: "TRANSITION_ILLEGAL" };
  await expect(retry(runs[0])).rejects.toMatchObject(illegal);
  await expect(at((control) => control.runSchedule("job", "test"))).rejects.toMatchObject(illegal);
  await expect(
    at((control) => control.backfillSchedule("job", { from: 0, to: Infinity, again: false })),
  ).rejects.toMatchObject({ code: "FIELD_INVALID" });
  const { spec } = machines.rabbit.disk().get("task", namedId(sha256, "schedule", "job")).decided;
  expect(spec.requires).toEqual(["always", "schedule"]);
  expect(spec.named).not.toHaveProperty("schedule");
});

test("a restored schedule starts when the restore is resumed", async () => {
  const target = await restored(await start(["rabbit"]));
  target.script.job = { runMs: day };
  await resume(target);
  await target.pass(10 * second);
  expect(target.labels()).toEqual(["job"]);
});

test("a type file can carry one", async () => {
  const { apply, started } = await startGroupCluster(["rabbit"]);
  await apply("web", 'command = "serve"\n[[schedule]]\nwhen = "@Always"');
  expect(await started("serve")).toMatchObject({ environment: { BLANKET_SCHEDULE: "web" } });
});

test.each(
  Object.entries({
    overlap: "allow",
    catchUp: "all",
    catchUpWindow: 0,
    jitter: 5,
    endAt: 2e9,
    nodes: 2,
  }),
)("%s is refused", (field, value) => {
  const body = { when: "@always", task: { type: "plain" }, [field]: value };
  expect(() => parseSchedule(body)).toThrow(expect.objectContaining({ details: { field } }));
});

test("an import refuses an unfinished run, even before its schedule exists", async () => {
  const source = await start(["rabbit"]);
  const [line] = await source.at((control) => Array.fromAsync(control.export({ isAll: true })));
  for (const target of [await start(["heron"]), await startGroupCluster(["heron"])]) {
    const before = (await target.list({})).length;
    await expect(
      target.at((control) => control.importUnfinished(line, Readable.from([]))),
    ).rejects.toMatchObject({ code: "FEATURE_UNSUPPORTED", details: { schedule: "job" } });
    expect(await target.list({})).toHaveLength(before);
  }
});
