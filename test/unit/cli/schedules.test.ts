/** What the CLI says about a schedule that a real engine reports as HELD. */
import { expect, test } from "vitest";

import { scheduleOf } from "../../../src/cli/crontab/crontab-schedules.ts";
import { pausedEarlier } from "../../../src/cli/schedule/change.ts";
import { lastRunOf } from "../../../src/cli/schedule/describe.ts";
import { readPolicies } from "../../../src/cli/schedule/policy-flags.ts";
import { explainSchedule } from "../../../src/cli/schedule/why.ts";
import { importedCommand } from "../../../src/core/schedule/imported.ts";
import { scheduleDefaults } from "../../../src/core/spec/schedule-definition.ts";
import { scheduleFindings } from "../../../src/present/health/cluster.ts";
import { startVirtualCluster } from "../../support/virtual-cluster.ts";

test("why and doctor name the missing quorum", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  await cluster.pass(10_000);
  const task = { type: "plain", environment: {}, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@daily", task };
  await cluster.ask("rabbit", (control) => control.setSchedule("job", { definition }, "test"));
  const show = () => cluster.ask("rabbit", (control) => control.schedule("job"));
  expect(scheduleFindings([await show()])).toMatchObject([{ severity: "ok" }]);

  cluster.machines.otter.killDaemon();
  cluster.machines.badger.killDaemon();
  await cluster.pass(30_000);
  const held = await show();
  expect(explainSchedule(held, 0)).toMatchObject({
    summary: expect.stringMatching(/^schedule job is held: .*2 of its 3/),
    details: [
      expect.stringContaining("quorum"),
      expect.stringContaining("--sleeps"),
      expect.stringContaining("blanket recover"),
    ],
  });
  expect(scheduleFindings([held])).toMatchObject([{ severity: "bad", command: "blanket why job" }]);
});

test.each([
  // Days of 23 and 25 hours, and one whose midnight is skipped.
  ["Europe/Berlin", "2027-03-28", "2027-03-27T23:00:00.000Z", "2027-03-28T21:59:59.999Z"],
  ["Europe/Berlin", "2027-10-31", "2027-10-30T22:00:00.000Z", "2027-10-31T22:59:59.999Z"],
  ["America/Havana", "2027-03-14", "2027-03-14T05:00:00.000Z", "2027-03-15T03:59:59.999Z"],
  ["Asia/Tokyo", "2027-01-05T09:00Z", "2027-01-05T09:00:00.000Z", "2027-01-05T09:00:00.000Z"],
])("in %s, %s lasts from %s to %s", (zone, time, startAt, endAt) => {
  expect(readPolicies({ start: time, end: time }, zone)).toEqual({ startAt, endAt });
});

test("the last run of a tick on several nodes is one that failed", () => {
  const recentRuns = [
    { id: "c", state: "SUCCESS", scheduledAt: "2" },
    { id: "b", state: "ERROR", scheduledAt: "2" },
    { id: "a", state: "ERROR", scheduledAt: "1" },
  ];
  expect(lastRunOf({ recentRuns }).id).toBe("b");
  expect(lastRunOf({ recentRuns: recentRuns.toSpliced(1, 1) }).id).toBe("c");
});

test("an imported job is listed with the command of its crontab", () => {
  const command = `echo 'a' "$HOME" &`;
  const entry = {
    schedule: "@daily",
    command,
    stdin: "x\n",
    environment: { PATH: "/bin" },
    user: null,
  };
  const { task } = scheduleOf(entry, { node: "rabbit", origin: "stdin", timezone: "UTC" });
  expect(importedCommand(task)).toBe(command);
});

test("resume all names the schedules that an earlier command paused", () => {
  const at = (name: string, ms: number, paused = true) => ({
    name,
    paused,
    updatedAt: new Date(1e12 + ms).toISOString(),
  });
  const together = [at("a", 60_000), at("b", 61_500), at("c", 63_000), at("running", 0, false)];
  expect(pausedEarlier(together)).toEqual([]);
  expect(pausedEarlier([...together, at("broken", 0)])).toEqual(["broken"]);
});
