/**
 * Goal: the driver crontab runs jobs as cron and anacron do. Method: engines in virtual time.
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { defaultEvents } from "../../../../src/core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { createCrontabDriver } from "../../../../src/engine/drivers/crontab-driver.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];

async function start() {
  const sent = [];
  const cluster = await startGroupCluster(["rabbit"], {
    drivers: (_clock, runner) => [{ ...createCrontabDriver(runner, "ada"), attemptsMax: 3 }],
    channels: { ops: { kind: "webhook", url: "http://127.0.0.1/", format: "json" } },
    courier: { send: async (_channel, message) => void sent.push(message) },
  });
  function schedule(fields, variables = {}, more = {}) {
    const [environment, notify] = [
      { LABEL: "job", ...variables },
      { on: defaultEvents, to: ["ops"] },
    ];
    const task = {
      type: "plain",
      driver: "crontab",
      environment,
      tags: [],
      files: [],
      notify,
      ...more,
    };
    const definition = { ...scheduleDefaults, ...fields, task };
    return cluster.at((control) => control.setSchedule("job", { definition }, "test"));
  }
  return { ...cluster, sent, schedule };
}

test("jobs start without a slot and take none, up to a limit that is reported", async () => {
  const { script, job, schedule, pass, runs, sent, restartAll, ended } = await start();
  Object.assign(script, { hog: { runMs: 2 * minute }, job: { runMs: day } });
  await Promise.all([job("hog"), job("hog")]);
  await schedule({ when: "@every 10s", overlap: "allow", catchUp: "none" });
  await pass(90 * second);
  await restartAll();
  await pass(minute);
  const jobs = runs.filter(({ label }) => label === "job");
  expect(jobs.map(({ environment }) => environment["LOGNAME"])).toEqual(["ada", "ada", "ada"]);
  expect(sent).toMatchObject([
    { event: "missed", reason: expect.stringContaining("all 3 jobs of crontab") },
  ]);
  expect(await ended(await job("other"))).toMatchObject({ state: "SUCCESS" });
});

test("an anacron job that is caught up or repeated waits for its hours", async () => {
  const { script, schedule, pass, machines, start: restart, runs, list, sent } = await start();
  const { rabbit } = machines;
  const now = new Date(rabbit.clock.now());
  const due = (now.getUTCHours() + 2) % 24;
  const when = `0 ${due} ${new Date(now.getTime() + 2 * hour).getUTCDate()} * *`;
  const hours = { START_HOURS_RANGE: `${due}-${due + 1}` };
  await schedule({ when, catchUpWindowMs: 0 }, hours, { onLost: "rerun" });
  script.job = { runMs: 10 * minute };
  const isDue = () => new Date(rabbit.clock.now()).getUTCHours() === due;
  for (const count of [1, 2]) {
    rabbit.cutPower();
    await pass(5 * hour);
    rabbit.restorePower();
    await restart("rabbit");
    await pass(minute);
    expect(await list({})).toMatchObject([
      { state: "SCHEDULED", reason: expect.stringContaining(`${due}:00`) },
    ]);
    expect(runs).toHaveLength(count - 1);
    while (!isDue()) await pass(5 * minute);
    await pass(second);
    expect(runs).toHaveLength(count);
  }
  await pass(15 * minute);
  expect([await list({}), sent]).toMatchObject([[{ state: "SUCCESS" }], []]);
});
