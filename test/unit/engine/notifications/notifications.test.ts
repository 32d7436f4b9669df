import { describe, expect, test } from "vitest";

import { orUndefined } from "../../../../src/core/errors.ts";
import { limits } from "../../../../src/core/limits.ts";
import { withLink } from "../../../../src/core/notify/message.ts";
import { assertInputAllowed, inputRulesOf } from "../../../../src/core/rights/restriction.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { notify, startNotifying as start } from "../../../support/notifying-cluster.ts";

const [second, minute, hour] = [1_000, 60_000, 3_600_000];
const trio = ["rabbit", "otter", "badger"];
const page = { limit: 1_000, offset: 0, newestFirst: false };

test("a failure is sent once, after the last retry, and every node shows it", async () => {
  const { cluster, submit, sent, messagesOf, restart } = await start(trio);
  const { id } = await submit(3, { type: "stubborn", name: "backup" });
  await cluster.pass(2 * minute);
  for (const name of trio) await restart(name);
  await cluster.pass(2 * minute);
  expect(sent).toMatchObject([
    { event: "failure", task: id, title: "backup failed: exit code 3", attempt: 3, exitCode: 3 },
  ]);
  const [{ id: message, sender: node }] = sent;
  for (const name of trio) {
    expect(await messagesOf(id, name)).toMatchObject([{ id: message, state: "delivered", node }]);
  }
});

test("recovery is the first success of the same type and name after a failure", async () => {
  const { cluster, run, submit, sent, at, restart } = await start(["rabbit"]);
  await run(0, { name: "a" });
  const failed = await run(1, { name: "a" });
  await run(0, { name: "b" });
  const cancelled = await submit(0, { name: "a" }, hour);
  await at((control) => control.cancel(cancelled.id));
  await restart("rabbit");
  const recovered = await run(0, { name: "a" });
  await run(0, { name: "a" });
  await restart("rabbit");
  await cluster.pass(minute);
  expect(sent.map(({ event, task }) => [event, task])).toEqual([
    ["failure", failed.id],
    ["recovery", recovered.id],
  ]);
});

test("a recovery is not repeated once its task has been deleted", async () => {
  const retention = { successMs: hour };
  const { cluster, run, events, at } = await start(["rabbit"], { rabbit: { retention } });
  await run(1);
  await run(0);
  await cluster.pass(hour + 2 * minute);
  expect(await at((control) => control.list({}, page))).toHaveLength(1);
  await run(0);
  expect(events()).toEqual(["failure", "recovery"]);
});

test.each(trio)("another node sends the message and the log if %s dies first", async (victim) => {
  const { cluster, submit, sent, tries, broken } = await start(trio);
  for (const name of trio) broken.add(name);
  const { id } = await submit(1, { tags: [victim] });
  await cluster.pass(3 * second);
  cluster.machines[victim].killDaemon();
  broken.clear();
  await cluster.pass(2 * minute);
  expect(sent).toMatchObject([{ id: tries[0].id, task: id, node: victim, log: tries[0].log }]);
  expect(sent[0].log).not.toContain("not available");
});

test("a node that keeps failing backs off, and the next one takes over", async () => {
  const { cluster, submit, sent, tries, broken, at, messagesOf } = await start(trio);
  const [{ nodes }] = await at((control) => control.channels());
  broken.add(nodes[0]);
  const { id } = await submit(1);
  await cluster.pass(20 * second);
  const error = "the receiver is down";
  expect(await messagesOf(id)).toMatchObject([{ state: "pending", node: nodes[0], error }]);
  expect(await at((control) => control.channels())).toMatchObject([{ pending: 1, error }]);
  await cluster.pass(2 * minute);
  expect(sent).toMatchObject([{ sender: nodes[1] }]);
  expect(tries.length).toBeLessThan(8);
  expect(new Set(tries.map((one) => one.id)).size).toBe(1);
});

test("a pending message survives a restart and the removal of its task", async () => {
  const { cluster, run, sent, tries, broken, restart, at } = await start(["rabbit"]);
  broken.add("rabbit");
  const { id } = await run(1);
  await at((control) => control.remove(id));
  broken.clear();
  await restart("rabbit");
  await cluster.pass(minute);
  expect(sent).toMatchObject([{ id: tries[0].id, task: id }]);
});

test("a node that returns does not send what was delivered meanwhile", async () => {
  const { cluster, submit, sent, broken, at } = await start(trio);
  const [{ nodes }] = await at((control) => control.channels());
  broken.add(nodes[0]);
  await submit(1);
  await cluster.pass(3 * second);
  cluster.machines[nodes[0]].killDaemon();
  await cluster.pass(minute);
  broken.clear();
  await cluster.start(nodes[0]);
  await cluster.pass(minute);
  expect(sent).toHaveLength(1);
});

test("a message outlasts its task's retention, and is given up after a week", async () => {
  const retention = { errorMs: hour };
  const { cluster, run, broken, messagesOf, restart, at } = await start(["rabbit"], {
    rabbit: { retention },
  });
  broken.add("rabbit");
  const { id } = await run(1);
  await restart("rabbit", 2 * hour);
  await cluster.pass(2 * minute);
  expect(await messagesOf(id)).toMatchObject([{ state: "pending" }]);
  await restart("rabbit", limits.messageAgeMsMax);
  await cluster.pass(5 * second);
  expect(await messagesOf(id)).toMatchObject([{ state: "failed", error: "the receiver is down" }]);
  await cluster.pass(2 * minute);
  expect(await at((control) => control.list({}, page))).toEqual([]);
});

test(
  "a storm is summarised, and counts as delivered only when its summary is",
  { tags: "smoke" },
  async () => {
    const { cluster, submit, sent, broken, at } = await start(["rabbit", "otter"]);
    const states = async () =>
      (await at((control) => control.list({}, page))).map(
        ({ notifications }) => notifications[0].state,
      );
    broken.add("rabbit").add("otter");
    for (let count = 0; count < 60; count += 1) await submit(1);
    await cluster.pass(5 * second);
    expect(new Set(await states())).toEqual(new Set(["pending"]));
    broken.clear();
    for (let count = 0; count < 60; count += 1) await submit(1);
    await cluster.pass(2 * minute);
    expect(await states()).toEqual(Array.from({ length: 120 }, () => "delivered"));
    expect(sent.length).toBeLessThanOrEqual(limits.messageBurstMax + 3);
    expect(sent.reduce((sum, { count = 1 }) => sum + count, 0)).toBe(120);
  },
);

describe("lost", () => {
  test("has the time at which a task without a quorum was given up", async () => {
    const { cluster, submit, sent, at } = await start(trio);
    const { id } = await submit(0, { tags: ["gpu"] });
    await cluster.pass(15 * minute);
    for (const name of ["otter", "badger"]) cluster.machines[name].cutPower();
    await cluster.reaches("rabbit", id, "HELD");
    const forcedAt = cluster.machines.rabbit.clock.now();
    await at((control) => control.cancel(id, true));
    await cluster.pass(minute);
    expect(sent).toMatchObject([{ event: "lost", task: id }]);
    expect(Math.abs(Date.parse(sent[0].at) - forcedAt)).toBeLessThan(5 * second);
  });

  test.each([
    ["hold", "HELD"],
    ["skip", "SKIPPED"],
  ])("is sent once for %s, but not for a short restart", async (onLost, state) => {
    const { cluster, submit, sent, restart } = await start(trio);
    const { id } = await submit(0, { tags: ["otter"], onLost }, hour);
    await cluster.reaches("rabbit", id, "RUNNING");
    if (onLost === "hold") await restart("otter", 15 * second);
    await cluster.pass(40 * second);
    expect(sent).toEqual([]);
    cluster.machines.otter.killDaemon();
    await cluster.pass(3 * minute);
    expect(sent).toMatchObject([{ event: "lost", task: id, node: "otter", state }]);
  });

  test.each(["hold", "skip"])(
    "is followed by recovery if a %s task succeeds after all",
    async (onLost) => {
      const { cluster, submit, sent, restart } = await start(trio);
      const { id } = await submit(0, { tags: ["otter"], onLost }, minute);
      await cluster.reaches("rabbit", id, "RUNNING");
      await restart("otter", 2 * minute);
      await cluster.pass(2 * minute);
      expect(sent.map(({ event }) => event)).toEqual(["lost", "recovery"]);
    },
  );
});

test("overdue is sent once for a task that waits or runs too long", async () => {
  const { cluster, submit, sent } = await start(["rabbit"]);
  const fields = { notify: { on: ["overdue"], to: ["ops"], overdueMs: 10 * second } };
  await submit(0, { ...fields, name: "quick" }, 8 * second);
  const { createdAt } = await submit(0, { ...fields, name: "slow" }, 30 * second);
  await submit(0, { ...fields, name: "stuck", tags: ["gpu"] });
  await submit(0, { ...fields, name: "later", notBefore: Date.parse(createdAt) + 30 * second });
  await cluster.pass(12 * second);
  expect(sent).toHaveLength(2);
  await cluster.pass(minute);
  expect(sent.map(({ name, state }) => `${name} ${state}`).toSorted()).toEqual([
    "slow RUNNING",
    "stuck WAITING",
  ]);
});

test("a task channel gets the message as variables, and its failure sends nothing", async () => {
  const channels = { ops: { kind: "task", type: "plain" } };
  const { cluster, run, at, messagesOf } = await start(["rabbit"], { rabbit: { channels } });
  const { id } = await run(1);
  await cluster.pass(minute);
  const [, handler, ...more] = await at((control) => control.list({}, page));
  expect(more).toEqual([]);
  expect(handler).toMatchObject({
    key: (await messagesOf(id))[0].id,
    notify: null,
    defaultEnv: { NOTIFY_EVENT: "failure", NOTIFY_TASK: id },
  });
});

test("a channel that no live node has is reported, and any node can test one", async () => {
  const members = { rabbit: { channels: {} } };
  const { cluster, at, sent, broken, messagesOf } = await start(["rabbit", "otter"], members);
  expect(await at((control) => control.testChannel("ops"))).toMatchObject({ node: "otter" });
  broken.add("otter");
  await expect(at((control) => control.testChannel("ops"))).rejects.toMatchObject({
    code: "DELIVERY_FAILED",
    details: { reason: "the receiver is down" },
  });
  broken.clear();
  cluster.machines.otter.killDaemon();
  await cluster.sees("rabbit", "otter", "dead");
  const environment = environmentOf(10, [1], false);
  const submission = { type: "plain", environment, tags: [], files: [], notify };
  const { task, warnings } = await at((control) => control.submit(submission, "test"));
  expect(warnings).toEqual([expect.stringContaining("no live node has the channel ops")]);
  await cluster.pass(5 * second);
  expect(await messagesOf(task.id)).toMatchObject([
    { state: "pending", error: expect.any(String) },
  ]);
  await cluster.start("otter");
  await cluster.pass(10 * second);
  expect(sent.map(({ event }) => event)).toEqual(["test", "failure"]);
});

test("a restricted token cannot choose channels", async () => {
  const { at } = await start(["rabbit"]);
  const submission = { type: "plain", environment: {}, tags: [], files: [], notify };
  await expect(
    at((control) => control.restrictedTo(["plain"]).submit(submission, "test")),
  ).rejects.toMatchObject({ code: "SCOPE_EXCEEDED", details: { field: "notify" } });
});

test.each([
  [{ on: ["failure", "overdue", "success"], overdueMs: 1_000 }, true],
  [{ on: ["success", "overdue"], overdueMs: 1_000 }, false],
  [{ on: ["failure"] }, false],
  [{ on: ["failure", "overdue"], overdueMs: 7_200_000 }, false],
  [{ on: ["failure", "overdue"], overdueMs: 1_000, afterFailures: 9 }, false],
])("a restricted token cannot silence its type's channel with %j", (rule, isAllowed) => {
  const rules = inputRulesOf("job", { notify: { to: ["ops"], on: ["Failure"], overdue: "1h" } });
  const check = () => assertInputAllowed(rules, { notify: { to: ["ops"], ...rule } });
  expect(orUndefined(() => check() ?? true) ?? false).toBe(isAllowed);
});

describe("a schedule", () => {
  test("reports each outage's missed ticks once, in order", async () => {
    const { cluster, schedule, restart, sent, broken, at } = await start(["rabbit"]);
    await schedule({ catchUp: "none" });
    broken.add("rabbit");
    await restart("rabbit", 35 * second);
    await cluster.pass(second);
    await restart("rabbit", 48 * second);
    broken.clear();
    await cluster.pass(10 * second);
    await restart("rabbit");
    await cluster.pass(minute);
    expect(sent).toMatchObject([
      { event: "missed", schedule: "job", count: 3 },
      { event: "missed", schedule: "job", count: 5 },
    ]);
    const { notifications } = await at((control) => control.schedule("job"));
    expect(notifications).toMatchObject([{ id: sent[1].id, state: "delivered" }]);
  });

  test("reports a tick whose type is missing", async () => {
    const members = { rabbit: { types: ["picky"] } };
    const { cluster, schedule, sent } = await start(["rabbit", "otter"], members);
    await schedule({ when: "@every 1m" });
    cluster.machines.otter.killDaemon();
    await cluster.pass(70 * second);
    const reason = "could not start: no live node has the type plain";
    expect(sent).toMatchObject([{ event: "failure", schedule: "job", reason }]);
  });

  test("leaves out a reason that it cannot mask without the type", async () => {
    const members = { rabbit: { types: ["picky"] } };
    const { cluster, schedule, restart, sent } = await start(["rabbit", "otter"], members);
    await schedule({ when: "@every 5m", catchUp: "none" });
    cluster.machines.otter.killDaemon();
    await restart("rabbit", 7 * minute);
    await cluster.pass(2 * minute);
    const reason = expect.stringMatching(/^\[left out.*the type plain\]$/);
    expect(sent).toMatchObject([{ event: "missed", schedule: "job", reason }]);
  });

  test("sends no hash of an imported line, and links to the list instead", async () => {
    const { cluster, schedule, restart, sent } = await start(["rabbit"]);
    await schedule({ catchUp: "none" }, 1, "cron-job-3fa94c-rabbit");
    await restart("rabbit", 35 * second);
    await cluster.pass(15 * second);
    expect(sent.map(({ event }) => event)).toEqual(expect.arrayContaining(["missed", "failure"]));
    expect(withLink(sent[0], "https://rabbit").url).toBe("https://rabbit/ui/schedules");
    expect(JSON.stringify(sent)).not.toContain("3fa94c");
  });

  test("keeps runs beyond keepRuns until they are reported", async () => {
    const { cluster, schedule, events, broken, at } = await start(["rabbit"]);
    broken.add("rabbit");
    await schedule({ keepRuns: 1 }, 1);
    await cluster.pass(35 * second);
    await schedule({ keepRuns: 1 }, 0);
    await cluster.pass(20 * second);
    broken.clear();
    await cluster.pass(80 * second);
    expect(events().toSorted()).toEqual(["failure", "failure", "failure", "recovery"]);
    expect((await at((control) => control.list({}, page))).length).toBeLessThanOrEqual(2);
  });
});
