/**
 * Goal: schedules and notifications treat a workflow run like any other task.
 * Method: whole engines in virtual time. A step's command is only its label.
 */
import { describe, expect, test } from "vitest";

import { defaultEvents } from "../../../../src/core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { mostAtOnce, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const hour = 3_600_000;
const notify = { on: defaultEvents, to: ["ops"] };

async function withChannel() {
  const sent = [];
  const cluster = await startGroupCluster(trio, {
    channels: { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } },
    courier: { send: async (_channel, message) => void sent.push(message) },
  });
  return { ...cluster, sent };
}

describe("a scheduled workflow", () => {
  const twoSteps =
    '[steps]\na = { command = "a" }\nb = { command = "b", needs = ["a"], array = "1-2" }';
  const task = { type: "flow", environment: {}, tags: [], files: [] };

  test("is backfilled, and each member sees the time of its tick", async () => {
    const { apply, at, machines, pass, runs, list } = await startGroupCluster();
    await apply("flow", twoSteps);
    const definition = { ...scheduleDefaults, when: "@every 1h", task };
    await at((control) => control.setSchedule("job", { definition, paused: true }, "test"));
    const now = Math.floor(machines.rabbit.clock.now());
    const request = { from: now - 2.5 * hour, to: now - hour / 2, again: false };
    const { queued } = await at((control) => control.backfillSchedule("job", request));
    await pass(20_000);
    const ticks = await list({ schedule: "job" });
    expect([queued.length, ...ticks.map(({ state }) => state)]).toEqual([2, "SUCCESS", "SUCCESS"]);
    expect(
      runs
        .map(({ environment }) => Date.parse(environment.BLANKET_SCHEDULED_AT))
        .toSorted((a, b) => a - b),
    ).toEqual(ticks.flatMap(({ scheduledAt }) => Array(3).fill(Date.parse(scheduledAt))));
  });

  test("keeps only the members of the runs that it keeps", async () => {
    const { apply, at, pass, list } = await startGroupCluster();
    await apply("flow", twoSteps);
    const definition = { ...scheduleDefaults, when: "@every 10s", keepRuns: 2, task };
    await at((control) => control.setSchedule("job", { definition }, "test"));
    await pass(55_000);
    await at((control) => control.setSchedule("job", { definition, paused: true }, "test"));
    await pass(15_000);
    for (const node of trio) expect(await list({ members: true }, node)).toHaveLength(2 * 4);
  });

  test("notifies once for a failed run, and of the recovery by its retry", async () => {
    const { script, apply, at, pass, retry, restartAll, sent } = await withChannel();
    script.b = { exits: [1] };
    await apply("flow", twoSteps);
    const definition = { ...scheduleDefaults, when: "@every 1h", task: { ...task, notify } };
    await at((control) => control.setSchedule("job", { definition }, "test"));
    const [run] = await at((control) => control.runSchedule("job", "test"));
    await pass(10_000);
    await restartAll();
    await pass(30_000);
    const failure = { event: "failure", task: run.id, title: expect.stringContaining("b did not") };
    expect(sent).toMatchObject([failure]);
    script.b = {};
    await retry(run);
    await pass(30_000);
    expect(sent).toMatchObject([failure, { event: "recovery", task: run.id }]);
  });

  test("does not overlap itself, even if a step is held on a lost node", async () => {
    const { script, apply, at, pass, machines, runsOf, until } = await startGroupCluster();
    script.a = { runMs: 12_000 };
    await apply("flow", twoSteps);
    const definition = { ...scheduleDefaults, when: "@every 5s", task };
    await at((control) => control.setSchedule("job", { definition }, "test"));
    await until("the third run starts", async () => runsOf("a").length === 3);
    expect(mostAtOnce(runsOf("a"))).toBe(1);
    machines[runsOf("a")[2].node].cutPower();
    await pass(45_000);
    expect(runsOf("a")).toHaveLength(3);
  });
});

test("a run is reported as lost while a step is held on a lost node, and then recovers", async () => {
  const { script, workflow, started, machines, pass, sent, start } = await withChannel();
  script.a = { runMs: 4_000 };
  await workflow('[steps]\na = { command = "a" }', { notify, ...range(1) });
  const { node } = await started("a/1");
  machines[node].killDaemon();
  await pass(60_000);
  const lost = { event: "lost", title: expect.stringContaining(node) };
  expect(sent).toMatchObject([lost]);
  await start(node);
  await pass(15_000);
  expect(sent).toMatchObject([lost, { event: "recovery" }]);
});
