/**
 * Goal: a schedule that must not overlap does not, also while the node of a run is away.
 * Method: three whole engines in virtual time. A killed daemon leaves its commands running.
 */
import { expect, test } from "vitest";

import { defaultEvents } from "../../../../src/core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { scheduleFindings } from "../../../../src/present/health/cluster.ts";
import { mostAtOnce, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];
const notify = { on: defaultEvents, to: ["ops"] };
const refused = { code: "TRANSITION_ILLEGAL" };

async function start() {
  const sent = [];
  const cluster = await startGroupCluster(trio, {
    channels: { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } },
    courier: { send: async (_channel, message) => void sent.push(message) },
  });
  const { at, machines, started } = cluster;
  return {
    ...cluster,
    sent,
    show: () => at((control) => control.schedule("job")),
    runNow: (node?: string) => at((control) => control.runSchedule("job", "test"), node),
    schedule(fields = {}, more = {}) {
      const task = { type: "plain", environment: { LABEL: "job" }, tags: [], files: [], notify };
      const definition = { ...scheduleDefaults, when: "@every 10s", ...fields };
      const settings = { definition: { ...definition, task: { ...task, ...more } } };
      return at((control) => control.setSchedule("job", settings, "test"));
    },
    /** Kills the daemon of the first run with this label. */
    async lose(label = "job") {
      const run = await started(label);
      await cluster.pass(2 * second);
      machines[run.node].killDaemon();
      return run;
    },
  };
}

const flow = { type: "flow", environment: {} };

test.each(["skip", "queue", "replace"])("%s waits until the node answers", async (overlap) => {
  const cluster = await start();
  cluster.script.job = { runMs: 70 * second };
  await cluster.schedule({ overlap });
  const { id, node } = await cluster.lose();
  await cluster.pass(2 * minute);
  expect(cluster.runs).toHaveLength(1);
  const cure = `blanket cancel --force ${id.slice(0, 8)}`;
  const shown = await cluster.show();
  expect(shown).toMatchObject({ cause: "overlap", reason: expect.stringContaining(node) });
  expect(scheduleFindings([shown])[0].text).toContain(cure);
  expect(cluster.sent.find(({ event }) => event === "lost").reason).toContain(cure);
  await expect(cluster.runNow()).rejects.toMatchObject({ ...refused, details: { run: id } });
  await cluster.start(node);
  await cluster.until("the next run starts", async () => cluster.runs.length > 1);
  expect(mostAtOnce(cluster.runs)).toBe(1);
});

test.each([
  ["a person gives the run up", {}, (control, { id }) => control.cancel(id, true)],
  ["its node is removed", {}, (control, { node }) => control.removeNode(node)],
  ["on_lost is skip", { onLost: "skip" }, async () => {}],
  ["on_lost is rerun", { onLost: "rerun" }, async () => {}],
])("the schedule goes on if %s", async (_case, more, act) => {
  const { script, schedule, lose, pass, at, runs, machines } = await start();
  script.job = { runMs: day };
  await schedule({}, more);
  const run = await lose();
  machines[run.node].cutPower();
  script.job = {};
  await pass(minute);
  await at((control) => act(control, run));
  await pass(minute);
  expect(new Set(runs.map(({ id }) => id)).size).toBeGreaterThan(2);
});

test("the wait ends once the timeout and the grace have passed", async () => {
  const { script, schedule, lose, pass, runs } = await start();
  script.job = { runMs: day, isDeaf: true };
  await schedule({}, { timeoutMs: 2 * minute, killGraceMs: 15 * second });
  await lose();
  await pass(145 * second);
  expect(runs).toHaveLength(1);
  await pass(20 * second);
  expect(runs).toHaveLength(2);
});

test.each([
  ["twelve hours", 0, 12],
  ["twice the longest run", 8, 16],
])("without a timeout, it lasts %s", { tags: "smoke" }, async (_case, tookHours, hours) => {
  const { script, schedule, runNow, ended, pass, runs, machines, show } = await start();
  await schedule({ when: "@yearly" }, { timeoutMs: 0 });
  script.job = { runMs: 10 * second };
  const [first] = await runNow();
  await pass(2 * second);
  for (const { clock } of Object.values(machines)) clock.set(tookHours * hour);
  await ended(first);
  script.job = { runMs: day };
  await schedule({ when: "@every 20s" }, { timeoutMs: 0 });
  await pass(30 * second);
  const lost = machines[runs[1].node];
  const lostAt = lost.clock.now();
  lost.killDaemon();
  await pass(minute);
  const until = Date.parse((await show()).reason.split(" ").at(-1));
  expect((until - lostAt) / hour).toBeCloseTo(hours, 1);
});

test("a workflow that was outwaited starts no further step beside a later run", async () => {
  const cluster = await start();
  const { script, apply, schedule, lose, pass, runsOf } = cluster;
  script.a = { runMs: 30 * second };
  await apply(
    "flow",
    '[steps]\na = { command = "a", timeout = "1m" }\nb = { command = "b", needs = ["a"] }',
  );
  await schedule({}, flow);
  const { node, environment } = await lose("a");
  await pass(70 * second);
  expect(runsOf("a")).toHaveLength(1);
  await pass(30 * second);
  expect(runsOf("a")).toHaveLength(2);
  await cluster.start(node);
  await pass(minute);
  const ticks = runsOf("b").map((run) => run.environment.BLANKET_SCHEDULED_AT);
  expect(ticks).not.toEqual([]);
  expect(ticks).not.toContain(environment.BLANKET_SCHEDULED_AT);
});

test("an array counts while any member is lost or has work left", async () => {
  const { script, apply, schedule, lose, pass, runs, list } = await start();
  script.a = { runMs: 10 * second };
  await apply(
    "flow",
    '[steps.a]\ncommand = "a"\narray = "1-12"\nmax_parallel = 2\ntimeout = "20s"',
  );
  await schedule({ when: "@every 1s" }, flow);
  const { environment } = await lose("a/1");
  await pass(3 * minute);
  const isOwn = (run) => run.environment.BLANKET_SCHEDULED_AT === environment.BLANKET_SCHEDULED_AT;
  expect(runs.slice(0, 12).filter(isOwn)).toHaveLength(12);
  expect((await list({ schedule: "job" })).length).toBeGreaterThan(1);
});

test.each([
  ["all", true],
  [2, false],
])("with nodes = %s, a lost node leaves the others going: %s", async (nodes, goesOn) => {
  const { script, schedule, lose, pass, runs } = await start();
  script.job = { runMs: 5 * second };
  await schedule({ nodes });
  await lose();
  await pass(minute);
  expect(runs.length > 3).toBe(goesOn);
});

test("of manual runs that are asked for at once through all nodes, one starts", async () => {
  const { script, schedule, machines, pass, runs, runNow } = await start();
  script.job = { runMs: minute };
  await schedule({ when: "@yearly" });
  const asked = [...trio, ...trio].map((name) =>
    machines[name].ask((control) => control.runSchedule("job", "test")),
  );
  const answers = Promise.allSettled(asked);
  await pass(20 * second);
  const errors = (await answers).flatMap((answer) => answer.reason ?? []);
  expect(errors).toMatchObject(Array.from({ length: 5 }, () => refused));
  expect(runs).toHaveLength(1);
  await schedule({ when: "@yearly", overlap: "allow" });
  expect(await runNow()).toHaveLength(1);
});

test.each([
  ["a task", {}],
  ["a workflow", flow],
])("the retry of %s is refused while another run is going", async (_case, more) => {
  const { script, apply, schedule, runNow, ended, at, pass, runs } = await start();
  await apply("flow", '[steps.job]\ncommand = "job"');
  await schedule({ when: "@yearly" }, more);
  script.job = { exits: [1] };
  const [old] = await runNow();
  await ended(old);
  script.job = { runMs: minute };
  const [next] = await runNow();
  const retry = () => at((control) => control.retry(old.id, "test"));
  await expect(retry()).rejects.toMatchObject({ ...refused, details: { run: next.id } });
  await ended(next);
  const { id } = await retry();
  await expect(runNow()).rejects.toMatchObject({ ...refused, details: { run: id } });
  await pass(2 * minute);
  expect(runs).toHaveLength(3);
  expect(await runNow()).toHaveLength(1);
});

test("of retries and manual runs that are asked for at once, one starts", async () => {
  const { script, schedule, machines, pass, runs, runNow, ended } = await start();
  await schedule({ when: "@yearly" });
  const [old] = await runNow();
  await ended(old);
  script.job = { runMs: minute };
  const answers = Promise.allSettled([
    ...trio.map((name) => machines[name].ask((control) => control.retry(old.id, "test"))),
    ...trio.map((name) => machines[name].ask((control) => control.runSchedule("job", "test"))),
  ]);
  await pass(20 * second);
  const errors = (await answers).flatMap((answer) => answer.reason ?? []);
  expect(errors).toMatchObject(Array.from({ length: 5 }, () => refused));
  expect(runs).toHaveLength(2);
});

test("the runs of one tick on several nodes can be retried together", async () => {
  const { script, schedule, at, pass, runs, runNow } = await start();
  await schedule({ when: "@yearly", nodes: 2 });
  const olds = await runNow();
  await pass(10 * second);
  script.job = { runMs: minute };
  for (const { id } of olds) await at((control) => control.retry(id, "test"));
  await pass(10 * second);
  expect(runs).toHaveLength(4);
});

test.each([
  [3, "skip"],
  ["all", "queue"],
])("with nodes = %s and %s, a node that returns starts no old run", async (nodes, overlap) => {
  const cluster = await start();
  const { script, schedule, machines, pass, runs, runNow, at } = cluster;
  const away = trio.at(-1);
  await schedule({ when: "@yearly", nodes, overlap });
  machines[away].killDaemon();
  const stranded = (await runNow()).find(({ tags }) => tags.includes(`node:${away}`));
  await pass(minute);
  script.job = { runMs: 5 * minute };
  await schedule({ when: "@every 10s", nodes, overlap });
  await pass(minute);
  await cluster.start(away);
  await pass(minute);
  expect(runs.map(({ node }) => node)).not.toContain(away);
  expect(runs).toHaveLength(4);
  expect(await at((control) => control.find(stranded.id))).toMatchObject({ state: "STOPPED" });
});
