/**
 * Goal: every tick starts in time, or the schedule's channel hears why not.
 * Method: whole engines in virtual time. Each case stops a schedule in one way, and repairs it.
 */
import { describe, expect, test } from "vitest";

import { defaultEvents } from "../../../../src/core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { startGroupCluster, trio } from "../../../support/group-cluster.ts";

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];
const notify = { on: defaultEvents, to: ["ops"] };
const inType = '[notify]\nto = ["ops"]';

async function start(names = ["rabbit"]) {
  const sent = [];
  const cluster = await startGroupCluster(names, {
    channels: { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } },
    courier: { send: async (_channel, message) => void sent.push(message) },
  });
  const { at, machines } = cluster;
  return {
    ...cluster,
    sent,
    events: () => sent.map(({ event }) => event),
    show: (name?: string) => at((control) => control.schedule("job"), name),
    schedule(fields = {}, more = {}) {
      const task = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], notify };
      const definition = { ...scheduleDefaults, when: "@every 10s", ...fields };
      const settings = { definition: { ...definition, task: { ...task, ...more } } };
      return at((control) => control.setSchedule("job", settings, "test"));
    },
    stop(...some: string[]) {
      for (const name of some) machines[name].killDaemon();
    },
  };
}

const ofType = (type: string) => ({ type, notify: undefined });

/** Each returns the repair. */
const ways = {
  async "no slot"({ job, script, schedule, at }) {
    script.hog = { runMs: day };
    const hogs = [await job("hog"), await job("hog")];
    await schedule();
    return () => Promise.all(hogs.slice(1).map(({ id }) => at((control) => control.cancel(id))));
  },
  async "no node"({ schedule, stop, start: restart }) {
    await schedule({ when: "@every 20s", overlap: "allow" }, { tags: ["node:badger"] });
    stop("badger");
    return () => restart("badger");
  },
  async "a pool"({ apply, submit, script, schedule, at }) {
    await apply("db", `command = "db"\nconcurrency = { limit = 1 }\n${inType}`);
    script.db = { runMs: day };
    const { id } = await submit({ type: "db", notify: { on: [], to: [] } });
    await schedule({}, ofType("db"));
    return () => at((control) => control.cancel(id));
  },
  async "a step"({ apply, schedule, at }) {
    await apply("flow", `${inType}\n[steps.a]\ncommand = "a"\ntags = ["gpu"]`);
    await schedule({}, { ...ofType("flow"), environment: {} });
    return () => at((control) => control.addWorkers(["gpu"], 1));
  },
  async "a hung run"({ script, schedule, started, at }) {
    script.job = { runMs: day };
    await schedule({ when: "@every 2s" });
    const { id } = await started("job");
    script.job = {};
    return () => at((control) => control.cancel(id));
  },
  async "no quorum"({ schedule, stop, start: restart, show, until }) {
    await schedule({ catchUp: "all" });
    await until("three vote", async () => (await show()).voters.length === 3);
    stop("otter", "badger");
    return () => restart("otter", "badger");
  },
  async "a missing node of all"({ schedule, stop, start: restart, sees }) {
    stop("badger");
    await sees("rabbit", "badger", "dead");
    await schedule({ nodes: "all" });
    return () => restart("badger");
  },
  async "a clock far behind"({ schedule, machines, started }) {
    await schedule();
    await started("job");
    machines.rabbit.clock.set(-30 * day);
    return async () => machines.rabbit.clock.set(0);
  },
};

test.each([
  ["no slot", 1, "waiting", /busy|slot/],
  ["no node", 3, "waiting", /badger/],
  ["a pool", 1, "waiting", /pool db/],
  ["a step", 1, "waiting", /gpu/],
  ["a hung run", 1, "overlap", /more than 45s/],
  ["no quorum", 3, "quorum", /2 of its 3 voters/],
  ["a missing node of all", 3, "missed", /did not run on badger/],
  ["a clock far behind", 1, "clock", /clock/],
])("%s is reported once within a minute, and so is the recovery", async (way, size, cause, why) => {
  const cluster = await start(trio.slice(0, size));
  const { pass, show, sent, machines } = cluster;
  const repair = await ways[way](cluster);
  const alarms = () => sent.filter(({ title }) => title.startsWith("job is stuck"));
  const gauge = () => machines.rabbit.metrics().namedValues("schedule_stuck").get("job");
  await pass(minute + 10 * second);
  expect(await show()).toMatchObject({ cause, reason: expect.stringMatching(why) });
  expect(alarms()).toMatchObject([
    { event: "missed", schedule: "job", reason: expect.stringMatching(why) },
  ]);
  expect(gauge()).toBe(1);

  await pass(3 * minute);
  expect(sent).toEqual(alarms().slice(0, 1));
  await repair();
  await pass(90 * second);
  expect(await show()).toMatchObject({ state: "ACTIVE", cause: null, reason: null });
  expect(sent.filter(({ event }) => event === "recovery")).toMatchObject([
    { title: "job recovered" },
  ]);
  expect([alarms().length, gauge()]).toEqual([1, 0]);
});

test("the ticks that are skipped behind a run for a dead node do not flood the channel", async () => {
  const { schedule, stop, pass, events } = await start(trio);
  await schedule({}, { tags: ["node:badger"] });
  stop("badger");
  await pass(5 * minute);
  expect(events()).toEqual(["missed"]);
});

test("a tick that is lost behind a run that cannot start is reported without delay", async () => {
  const { schedule, pass, sent } = await start();
  await schedule({ when: "@every 5s" }, { tags: ["gpu"] });
  await pass(20 * second);
  expect(sent).toMatchObject([{ event: "missed", reason: expect.stringContaining("gpu") }]);
});

test("a restart repeats no alarm, and trouble after a recovery is a new one", async () => {
  const cluster = await start();
  const { pass, events, restartAll, job } = cluster;
  const repair = await ways["no slot"](cluster);
  await pass(minute);
  await restartAll();
  await pass(minute);
  await repair();
  await pass(30 * second);
  await job("hog");
  await pass(minute);
  expect(events()).toEqual(["missed", "recovery", "missed"]);
});

test.each(["skip", "queue"])(
  "a hung run goes on under %s, and the alarm names cancel",
  async (overlap) => {
    const { script, schedule, started, pass, show, sent, find } = await start();
    script.job = { runMs: day };
    await schedule({ when: "@every 5m", overlap });
    await pass(5 * minute);
    const run = await started("job");
    await pass(4 * minute);
    expect(sent).toEqual([]);
    await pass(90 * second);
    const command = expect.stringContaining(`blanket cancel ${run.id.slice(0, 8)}`);
    expect(await show()).toMatchObject({
      cause: "overlap",
      advice: expect.arrayContaining([command]),
    });
    expect(sent).toMatchObject([{ event: "missed", reason: command }]);
    expect(await find(run)).toMatchObject({ state: "RUNNING", timeout: 0 });
  },
);

test("a run that outlasts its interval, as it always does, is not hung", async () => {
  const { script, schedule, pass, events } = await start();
  script.job = { runMs: 40 * second };
  await schedule();
  await pass(minute);
  script.job = { runMs: 55 * second };
  await pass(3 * minute);
  expect(events()).toEqual([]);
});

test.each([
  ["secret", ({ at }) => at((control) => control.removeSecret("KEY"))],
  ["type", ({ at }) => at((control) => control.removeType("safe"))],
])("a tick without its %s is sent to the channel of its type", async (_what, remove) => {
  const cluster = await start();
  const { apply, at, schedule, started, pass, sent, show } = cluster;
  await at((control) => control.setSecret("KEY", "12345678", "test"));
  await apply("safe", `command = "safe"\nsecrets = ["KEY"]\n${inType}`);
  await schedule({}, ofType("safe"));
  await started("job");
  await remove(cluster);
  await pass(15 * second);
  expect(sent).toMatchObject([
    { event: "failure", reason: expect.stringContaining("could not start") },
  ]);
  expect(await show()).toMatchObject({ cause: "refused" });
});

describe("a run that cannot start", () => {
  test.each([
    ["none", {}, 1],
    ["latest", {}, 1],
    ["all", { catchUpWindowMs: 0 }, 6],
  ])("follows the catch-up policy %s", async (catchUp, fields, starts) => {
    const { schedule, at, pass, runs } = await start();
    await at((control) => control.cordon("rabbit", true));
    await schedule({ when: "@every 70s", overlap: "allow", catchUp, ...fields });
    await pass(6 * 70 * second + 5 * second);
    await at((control) => control.cordon("rabbit", false));
    await pass(5 * second);
    expect(runs).toHaveLength(starts);
  });

  test("does not start late after a restart, and is reported as missed", async () => {
    const {
      schedule,
      at,
      pass,
      runs,
      stop,
      start: restart,
      sent,
      list,
      retry,
      ended,
    } = await start();
    await at((control) => control.cordon("rabbit", true));
    await schedule({ when: "@every 1h", catchUp: "none" });
    await pass(hour + 2 * second);
    stop("rabbit");
    await pass(10 * minute);
    await restart("rabbit");
    await at((control) => control.cordon("rabbit", false));
    await pass(20 * second);
    expect([runs, sent]).toMatchObject([
      [],
      [{ event: "missed", reason: expect.stringContaining("catch-up: none") }],
    ]);
    const [run] = await list({});
    expect([run.state, (await ended(await retry(run))).state]).toEqual(["EXPIRED", "SUCCESS"]);
  });

  test("starts however late if it is a manual run, a backfill or a further attempt", async () => {
    const { schedule, at, pass, runs, script, started, machines } = await start();
    script.job = { exits: [1, 0] };
    await schedule({ when: "@every 10m", catchUp: "none", overlap: "allow" }, { retries: 1 });
    await pass(10 * minute - 5 * second);
    await started("job");
    await at((control) => control.cordon("rabbit", true));
    script.job = {};
    await at((control) => control.runSchedule("job", "test"));
    const to = machines.rabbit.clock.now();
    await at((control) => control.backfillSchedule("job", { from: to - minute, to, again: true }));
    await pass(5 * minute);
    await at((control) => control.cordon("rabbit", false));
    await pass(10 * second);
    expect(runs).toHaveLength(4);
  });
});

test("a tick for all nodes is no success if it fails on one", async () => {
  const { schedule, pass, show, machines, script } = await start(trio);
  const keeper = machines.otter.keeper();
  const launch = keeper.start;
  keeper.start = (request) => {
    script.job = { exits: [1] };
    launch(request);
    script.job = {};
  };
  await schedule({ nodes: "all" });
  await pass(35 * second);
  expect(await show()).toMatchObject({ lastSuccessAt: null, lastFailure: { node: "otter" } });
});

test("a schedule goes on by itself when a clock that was far ahead is corrected", async () => {
  const { schedule, pass, machines, runs, show } = await start();
  await schedule();
  await pass(15 * second);
  machines.rabbit.clock.set(30 * day);
  await pass(15 * second);
  machines.rabbit.clock.set(0);
  const before = runs.length;
  await pass(35 * second);
  const { reason, recentRuns, lastSuccessAt } = await show();
  expect([reason, runs.length - before >= 3, recentRuns[0].id]).toEqual([
    null,
    true,
    runs.at(-1).id,
  ]);
  expect(Date.parse(lastSuccessAt)).toBeLessThan(machines.rabbit.clock.now());
});

test("after a takeover, the ticks of the outage follow the catch-up policy", async () => {
  const { schedule, pass, machines, runs, at, events } = await start(["rabbit", "otter"]);
  await schedule({ when: "@every 5s", catchUp: "none", overlap: "allow" });
  await pass(6 * second);
  machines.rabbit.cutPower();
  await pass(100 * second);
  expect(events()).toEqual(["missed"]);
  const before = runs.length;
  await at((control) => control.removeNode("rabbit"));
  await pass(6 * second);
  expect(runs.length - before).toBeLessThanOrEqual(2);
});

test("a schedule keeps its newest failed run and its newest run", async () => {
  const { schedule, pass, script, started, show, at, age, list } = await start();
  script.job = { exits: [1] };
  await schedule({ when: "@every 2s", keepRuns: 2 }, { notify: undefined });
  const { id } = await started("job");
  script.job = {};
  await pass(30 * second);
  expect((await show()).lastFailure).toMatchObject({ id, state: "ERROR" });
  await at((control) =>
    control.editSchedule("job", async (definition) => ({ definition, paused: true }), "test"),
  );
  await age(30);
  expect((await list({})).map(({ state }) => state)).toEqual(["ERROR", "SUCCESS"]);
});

test.each(["all", 1])("a tick for %s nodes is caught up by a node that starts", async (nodes) => {
  const { schedule, stop, start: restart, pass, events, show } = await start();
  await schedule({ when: "@every 10m", nodes });
  stop("rabbit");
  await pass(11 * minute);
  await restart("rabbit");
  await pass(10 * second);
  expect((await show()).recentRuns).toMatchObject([{ state: "SUCCESS" }]);
  expect(events()).toEqual([]);
});
