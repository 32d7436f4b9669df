/**
 * Goal: a tick that was neither run nor recorded is reported whatever the cause, but a wrong clock
 * causes no flood of messages, and old records cause none at all.
 * Method: whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { scheduleCells } from "../../../../src/cli/schedule/render-list.ts";
import { explainSchedule } from "../../../../src/cli/schedule/why.ts";
import { defaultEvents } from "../../../../src/core/spec/notify-rule.ts";
import { scheduleFindings } from "../../../../src/present/health/cluster.ts";
import { definitionOf } from "../../../sim/users/schedules.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const [second, minute, hour] = [1_000, 60_000, 3_600_000];
const notify = { on: defaultEvents, to: ["ops"] };

/** Only `sender` has the channel, so it does not wait for its turn. */
async function start(members, sender: string) {
  const sent = [];
  const channels = { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } };
  const courier = { send: async (_channel, message) => void sent.push(message) };
  const cluster = await startVirtualCluster({
    ...members,
    [sender]: { ...members[sender], channels, courier },
  });
  return {
    ...cluster,
    sent,
    events: () => sent.map(({ event }) => event),
    show: (node = sender) => cluster.ask(node, (control) => control.schedule("job")),
    gauge: () => cluster.machines[sender].metrics().namedValues("schedule_stuck").get("job"),
    add(fields, name = "job", paused = false) {
      const plain = definitionOf("a", fields);
      const definition = { ...plain, task: { ...plain.task, notify } };
      return cluster.ask("server", (c) => c.setSchedule(name, { definition, paused }, "test"));
    },
  };
}

/** A voice that loses the messages of these kinds while `isOn`. */
function losing(kinds: RegExp) {
  const loss = {
    isOn: false,
    voice: (message) => (loss.isOn && kinds.test(JSON.stringify(message)) ? undefined : message),
  };
  return loss;
}

test("a schedule that stops for an unknown cause is reported everywhere, and once", async () => {
  const loss = losing(/"kind":"(?:prepare|accept)"/);
  const node = { voice: loss.voice };
  const cluster = await start({ server: node, b: node, c: node }, "server");
  const { add, pass, show, gauge, events, until } = cluster;
  await add({ when: "@every 30s", catchUp: "all" });
  loss.isOn = true;
  await pass(85 * second);
  expect([(await show()).cause, gauge(), events()]).toEqual([null, 0, []]);

  await pass(15 * second);
  const stuck = await show();
  expect(stuck).toMatchObject({ state: "ACTIVE", cause: "overdue", next: { length: 3 } });
  expect([gauge(), events()]).toEqual([1, ["missed"]]);
  expect(scheduleCells(stuck, 0).slice(2, 5)).toMatchObject([{ text: "ACTIVE,stuck" }, {}, "-"]);
  expect(explainSchedule(stuck, 0).summary).toMatch(/is stuck: .*overdue/);
  expect(scheduleFindings([stuck])).toMatchObject([{ severity: "bad" }]);

  loss.isOn = false;
  await until("it recovers", async () => events().length > 1);
  expect([(await show()).cause, gauge(), events()]).toEqual([null, 0, ["missed", "recovery"]]);
});

test.each([
  ["desk", 70 * second],
  ["desk", hour],
  ["server", -70 * second],
])("if the clock of %s is off by %d ms, the channel gets one alarm", async (node, offsetMs) => {
  const { add, machines, pass, sent } = await start({ server: {}, desk: {} }, "desk");
  for (const name of ["job", "other"]) await add({ when: "@every 80s" }, name);
  machines[node].clock.set(offsetMs);
  await pass(5 * minute);
  expect(sent.filter(({ event }) => event === "missed")).toMatchObject([
    { reason: expect.stringMatching(/clock of desk is .* ahead/) },
  ]);
  expect(sent.length).toBeLessThanOrEqual(2);
});

test.each([
  ["wakes without a network", false, "suspend", "resume", 15 * second],
  ["boots without a network", false, "killDaemon", "startDaemon", 15 * second],
  ["sleeps, and wakes far from home", true, "suspend", "resume", 3 * minute],
])("a node that %s raises no alarm", async (_what, sleeps, stop, resume, awayMs) => {
  const cluster = await start({ server: {}, desk: { sleeps, slots: 0 } }, "desk");
  const { add, machines, pass, weather, events, gauge, show } = cluster;
  function link(change: typeof weather.cut): void {
    change("server", "desk");
    change("desk", "server");
  }
  await add({ when: "@every 30s" });
  machines.desk[stop]();
  link(weather.cut);
  await pass(2 * minute);
  machines.desk[resume]();
  await pass(second);
  expect((await show()).cause).not.toBe("overdue");
  await pass(awayMs);
  expect(gauge()).toBe(0);
  link(weather.mend);
  await pass(minute);
  expect([(await show()).cause, events()]).toEqual([null, []]);
});

test("a node that is far behind with its records asks the voters before it reports", async () => {
  const loss = losing(/"kind":"(?:news|compare|branches|store)"/);
  const cluster = await start({ server: { voice: loss.voice }, desk: { slots: 0 } }, "desk");
  await cluster.add({ when: "@every 20s" });
  loss.isOn = true;
  await cluster.pass(2 * minute);
  expect(await cluster.show()).toMatchObject({ cause: null, recentRuns: [] });
  expect(cluster.events()).toEqual([]);
});

test("a tick that its schedule does not want to start yet is not overdue", async () => {
  const { add, pass, ask } = await start({ server: { slots: 8 } }, "server");
  const when = "@every 20s";
  await add({ when }, "paused", true);
  await add({ when: "@always", runMs: hour }, "always");
  await add({ when: "@reboot" }, "boot");
  await add({ when, jitterMs: hour, overlap: "allow" }, "jitter");
  for (const overlap of ["skip", "queue"]) await add({ when, overlap, runMs: 40_000 }, overlap);
  await pass(4 * minute);
  const all = await ask("server", (control) => control.schedules());
  expect(all.filter(({ cause }) => cause !== null)).toEqual([]);
});

test.each([
  ["stopDaemon", false],
  ["cutPower", true],
])("after %s on two voters, the advice begins with the harmless remedy", async (stop, mayRun) => {
  const cluster = await start({ server: {}, desk1: {}, desk2: {} }, "server");
  const { add, machines, until, sent, show } = cluster;
  await add({ when: "@every 10s" });
  for (const machine of [machines.desk1, machines.desk2]) machine[stop](false);
  const message = await until("it is reported", async () => sent[0]);
  const held = await show();
  const why = explainSchedule(held, 0).details.join(" ");
  for (const text of [why, scheduleFindings([held])[0].text, message.reason]) {
    expect(text).toMatch(/Start desk. or desk.*add --sleeps HOST.*sleeps = true.*blanket recover/);
    expect(text.includes("run there")).toBe(mayRun);
  }
  expect(scheduleCells(held, 0).slice(2, 5)).toMatchObject([{ text: "HELD" }, {}, "-"]);
});

test("a schedule for a sleeping machine is not stuck until a tick waits for it", async () => {
  const cluster = await start({ server: {}, desk: { sleeps: true, tags: ["gpu"] } }, "server");
  const plain = definitionOf("a", { when: "@every 30s" });
  const definition = { ...plain, task: { ...plain.task, tags: ["gpu"] } };
  await cluster.ask("server", (control) => control.setSchedule("job", { definition }, "test"));
  cluster.machines.desk.stopDaemon(false);
  await cluster.sees("server", "desk", "left");
  expect((await cluster.show()).cause).toBeNull();
  await cluster.pass(70 * second);
  expect((await cluster.show()).cause).toBe("waiting");
});
