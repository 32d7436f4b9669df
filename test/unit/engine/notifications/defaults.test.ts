import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { notify, ops, startNotifying } from "../../../support/notifying-cluster.ts";

const channels = { ops, phone: { ...ops, isDefault: true } };

function job(exit: number, fields = {}, settings = {}) {
  const environment = environmentOf(10, [exit], false);
  const task = { type: "plain", environment, tags: [], files: [], ...fields };
  return { definition: { ...scheduleDefaults, when: "@every 10s", task, ...settings } };
}

test("another node's default channel hears a failure and the recovery, and no more", async () => {
  const { at, cluster, events, run } = await startNotifying(["rabbit", "otter"], {
    otter: { channels },
  });
  const { schedule } = await at((control) => control.setSchedule("job", job(3), "test"));
  expect(schedule.alerts).toMatchObject({ to: ["phone"], isDefault: true });
  expect(schedule.task.notify).toBeUndefined();
  await cluster.pass(13_000);
  await at((control) => control.setSchedule("job", job(0), "test"));
  await run(3, { notify: undefined });
  await cluster.pass(25_000);
  expect(events()).toEqual(["failure", "recovery"]);
});

test("a schedule that names channels, or nobody, keeps exactly that", async () => {
  const { at, cluster, messagesOf } = await startNotifying(["rabbit"], { rabbit: { channels } });
  for (const to of [["ops"], [], undefined]) {
    const settings = job(3, to && { notify: { ...notify, to } }, { when: "@yearly" });
    await at((control) => control.setSchedule("job", settings, "test"));
    const [{ id }] = await at((control) => control.runSchedule("job", "test"));
    await cluster.pass(2_000);
    expect((await messagesOf(id)).map(({ channel }) => channel)).toEqual(to ?? ["phone"]);
  }
});

test("a default channel hears of a stuck schedule, under its title", async () => {
  const { at, cluster, sent } = await startNotifying(["rabbit"], { rabbit: { channels } });
  const settings = job(0, { tags: ["gone"] }, { when: "@every 1m", title: "Photos" });
  await at((control) => control.setSchedule("job", settings, "test"));
  await cluster.pass(6 * 60_000);
  expect(sent[0]).toMatchObject({
    schedule: "job",
    title: expect.stringMatching(/^Photos is stuck/),
  });
});

test("a default channel gets only the public facts of a person's run", async () => {
  const rabbit = { channels, hasAccounts: true };
  const { at, cluster, sent } = await startNotifying(["rabbit"], { rabbit });
  const settings = { ...job(3, {}, { title: "hidden" }), owner: "ada", person: { account: "ada" } };
  await at((control) => control.setSchedule("job", settings, "test"));
  await cluster.pass(13_000);
  expect(sent).toMatchObject([{ event: "failure", reason: null, exitCode: null }]);
  expect(JSON.stringify(sent)).not.toMatch(/"log"|"command"|hidden/);
});

test("a restricted token retries a run with default channels, but not with others", async () => {
  const { at, cluster } = await startNotifying(["rabbit"], { rabbit: { channels } });
  async function retried(fields) {
    const settings = job(3, { environment: {}, ...fields }, { when: "@yearly", overlap: "allow" });
    await at((control) => control.setSchedule("job", settings, "test"));
    const [{ id }] = await at((control) => control.runSchedule("job", "test"));
    await cluster.pass(2_000);
    return at((control) => control.restrictedTo(["plain"]).retry(id, "test"));
  }
  expect((await retried({})).notify.to).toEqual(["phone"]);
  await expect(retried({ notify })).rejects.toMatchObject({ details: { field: "notify" } });
});
