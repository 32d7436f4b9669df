/**
 * Goal: a machine that only runs a schedule needs no care.
 * Method: one engine in virtual time, whose clock is set to the next night 365 times.
 *
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

test("a year of nightly runs leaves as much as a month does", async () => {
  const { script, machines, at, pass, submit, upload, ended, runsOf } = await startGroupCluster([
    "rabbit",
  ]);
  const { rabbit } = machines;
  script.dump = { compute: ({ BLANKET_SCHEDULED_AT: night }) => ({ out: night }) };
  const task = {
    type: "plain",
    environment: { LABEL: "dump" },
    tags: [],
    files: [],
    outputs: ["out"],
  };
  const definition = {
    ...scheduleDefaults,
    when: "@daily",
    catchUpWindowMs: 0,
    task,
  };
  await at((control) => control.setSchedule("dump", { definition }, "test"));

  async function sizesAfter(first: number, last: number) {
    for (let night = first; night <= last; night += 1) {
      rabbit.clock.set(night * 86_400_000);
      await pass(61_000);
      const files = [await upload("report", `night ${night}`)];
      await ended(await submit({ files, submittedFrom: runsOf("dump").at(-1).id }));
    }
    const disk = rabbit.disk();
    return {
      records: disk.rows("task").length,
      registers: disk.rows("register").length,
      directories: (await rabbit.files().ids()).length,
      uploads: rabbit.files().blobs().length,
      tombstones: disk.rows("gone").flatMap(([, boots]) => Object.values(boots).flat()).length,
    };
  }

  const month = await sizesAfter(1, 30);
  const year = await sizesAfter(31, 365);
  expect(runsOf("dump")).toHaveLength(365);
  // A task that is a week old may go in this round or the next.
  for (const [name, size] of Object.entries(year))
    expect(size, name).toBeLessThanOrEqual(month[name] + 1);
  expect(year.records).toBeLessThan(25);
});
