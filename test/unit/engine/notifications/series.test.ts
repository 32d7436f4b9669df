import { describe, expect, test } from "vitest";

import { Refusal } from "../../../../src/ports/courier.ts";
import { scheduleFindings } from "../../../../src/present/health/cluster.ts";
/**
 * Goal: a channel gets the messages that people keep reading, and each recipient gets them once.
 */
import { environmentOf } from "../../../sim/host/program.ts";
import { notify, ops, startNotifying } from "../../../support/notifying-cluster.ts";

const [second, minute, hour] = [1_000, 60_000, 3_600_000];
const trio = ["rabbit", "otter", "badger"];
const withChannels = (names: string[], channels) =>
  startNotifying(names, Object.fromEntries(names.map((name) => [name, { channels }])));
const titles = (sent) => sent.map(({ title }) => title.replace(/\d+ (times|failures)/, "N $1"));

describe("a channel that folds", () => {
  const folding = { ops: { ...ops, remindMs: 10 * minute } };

  test("gets the first failure, reminders and the recovery, whichever node sends", async () => {
    const { cluster, schedule, sent, restart } = await withChannels(trio, folding);
    await schedule({ keepRuns: 1 }, 1);
    await cluster.pass(2 * minute);
    await restart(sent[0].sender, 2 * minute);
    await cluster.pass(8 * minute);
    await schedule({ keepRuns: 1 }, 0);
    await cluster.pass(minute);
    expect(titles(sent)).toEqual([
      "job failed: exit code 1",
      "job failed N times in a row: exit code 1",
      "job recovered after N failures",
    ]);
    expect(sent[1].failures).toBeGreaterThan(50);
    await schedule({ keepRuns: 1 }, 2);
    await cluster.pass(minute);
    expect(titles(sent.slice(3))).toEqual(["job failed: exit code 2"]);
  });

  test("gets one message when it is back, and shows why the others were not sent", async () => {
    const { cluster, schedule, sent, broken, at, messagesOf } = await withChannels(
      ["rabbit"],
      folding,
    );
    broken.add("rabbit");
    await schedule({}, 1);
    await cluster.pass(3 * minute);
    broken.clear();
    await cluster.pass(5 * minute);
    expect(titles(sent)).toEqual(["job failed: exit code 1"]);
    const { recentRuns } = await at((control) => control.schedule("job"));
    expect(await messagesOf(recentRuns[1].id)).toMatchObject([
      { state: "withheld", error: expect.stringContaining("folded") },
    ]);
  });

  test("gets every failure of tasks that belong to no schedule", async () => {
    const { run, events } = await withChannels(["rabbit"], folding);
    for (const exit of [1, 2]) await run(exit);
    expect(events()).toEqual(["failure", "failure"]);
  });
});

test("after_failures waits for a series, and a shorter one has no recovery", async () => {
  const { run, sent } = await startNotifying(["rabbit"]);
  const fields = { name: "probe", notify: { ...notify, afterFailures: 3 } };
  for (const exit of [1, 1, 0, 1, 1, 1, 1, 0]) await run(exit, fields);
  expect(sent.map(({ event, failures }) => [event, failures])).toEqual([
    ["failure", 3],
    ["failure", 4],
    ["recovery", 4],
  ]);
});

test("a job that floods a channel does not bury another job's failure", async () => {
  const { cluster, schedule, sent } = await startNotifying(["rabbit"]);
  await schedule({ when: "@every 2s" }, 1, "flood");
  await cluster.pass(minute);
  await schedule({ when: "@every 25s" }, 7, "backup");
  await cluster.pass(27 * second);
  expect(sent.filter(({ event }) => event === "summary")).not.toEqual([]);
  expect(sent.filter(({ schedule: name }) => name === "backup")).toMatchObject([
    { title: "backup failed: exit code 7", log: expect.any(String) },
  ]);
});

describe("a mail", () => {
  const channels = { ops: { kind: "mail", to: ["a@example.org", "b@example.org"] } };

  test("that one recipient has refused for good is not repeated, and the channel shows it", async () => {
    const { cluster, run, refusals, tries, at, messagesOf } = await withChannels(trio, channels);
    refusals.push(new Refusal("550 gone", { isFinal: true, accepted: ["a@example.org"] }));
    const { id } = await run(1);
    await cluster.pass(10 * minute);
    expect(tries).toHaveLength(1);
    expect(await messagesOf(id)).toMatchObject([{ state: "delivered", error: "550 gone" }]);
    const listed = (name) => at((control) => control.channels(), name);
    for (const name of trio) expect(await listed(name)).toMatchObject([{ error: "550 gone" }]);
    await run(1);
    expect(await listed("otter")).toMatchObject([{ error: null }]);
  });

  test("is tried again only for those who lack it, also after a restart", async () => {
    const { cluster, submit, refusals, tries, restart } = await withChannels(["rabbit"], channels);
    refusals.push(new Refusal("450 later", { accepted: ["a@example.org"] }), new Error("down"));
    await submit(1);
    await cluster.pass(3 * second);
    await restart("rabbit");
    await cluster.pass(minute);
    expect(tries.map(({ channel }) => channel.to.length)).toEqual([2, 1, 1]);
  });

  test("that a full mailbox lacks delays no later mail, and ends with a lasting refusal", async () => {
    const { cluster, run, receiver, tries, messagesOf } = await withChannels(["rabbit"], channels);
    receiver.refuse = ({ channel: { to } }) =>
      new Refusal("452 full", { isAboutMail: true, accepted: to.slice(0, -1) });
    const { id } = await run(1);
    await cluster.pass(2 * minute);
    await run(1);
    await run(1);
    expect(tries.filter(({ channel }) => channel.to.length === 2)).toHaveLength(3);
    receiver.refuse = () => new Refusal("550 gone", { isAboutMail: true, isLasting: true });
    await cluster.pass(10 * second);
    expect(await messagesOf(id)).toMatchObject([{ state: "delivered", error: "550 gone" }]);
  });
});

test("all nodes honour Retry-After, and a final refusal ends the retries", async () => {
  const { cluster, run, refusals, tries, messagesOf } = await startNotifying(trio);
  refusals.push(
    new Refusal("429", { retryAfterMs: 2 * minute }),
    new Refusal("550", { isFinal: true }),
  );
  const { id } = await run(1);
  await cluster.pass(110 * second);
  expect(tries).toHaveLength(1);
  await cluster.pass(hour);
  expect(tries.length).toBeGreaterThan(1);
  expect((await messagesOf(id)).map(({ state }) => state)).toEqual([
    expect.not.stringMatching("pending"),
  ]);
});

describe("a heartbeat", () => {
  const channels = { ops, beat: { kind: "heartbeat", url: "http://127.0.0.1/" } };
  const both = { ...notify, to: ["ops", "beat"] };
  const calls = (tries) => tries.map(({ channel, event }) => `${channel.kind} ${event}`);

  test("is called after each success, and for nothing else", async () => {
    const { cluster, run, tries, restart } = await withChannels(trio, channels);
    for (const exit of [0, 1, 0]) await run(exit, { notify: both });
    await restart("otter");
    await cluster.pass(10 * minute);
    expect(calls(tries).toSorted()).toEqual([
      "heartbeat success",
      "heartbeat success",
      "webhook failure",
      "webhook recovery",
    ]);
  });

  test("is not called for a success that is old, or that lacks a node", async () => {
    const { cluster, run, schedule, sent, broken } = await withChannels(trio, channels);
    const rule = { on: ["failure"], to: ["beat"] };
    for (const name of trio) broken.add(name);
    await run(0, { notify: rule });
    await cluster.pass(10 * minute);
    broken.clear();
    cluster.machines.badger.killDaemon();
    await cluster.pass(minute);
    await schedule({ nodes: "all" }, 0, "job", rule);
    await cluster.pass(10 * minute);
    expect(sent).toEqual([]);
  });
});

test("a channel that a schedule names and no node has is listed with that schedule", async () => {
  const { schedule, at } = await startNotifying(["rabbit"]);
  await schedule({ when: "@yearly" }, 0, "backup", { ...notify, to: ["opz"] });
  expect(await at((control) => control.channels())).toMatchObject([
    { name: "ops", error: null },
    { name: "opz", error: expect.stringContaining("backup") },
  ]);
});

test("only the retry of the latest tick is a recovery", async () => {
  const { cluster, schedule, events, at } = await withChannels(["rabbit"], {
    ops: { ...ops, remindMs: hour },
  });
  const show = () => at((control) => control.schedule("job"));
  async function retry({ id }) {
    await at((control) =>
      control.retry(id, "test", false, undefined, {
        edit: { environment: environmentOf(10, [0], false) },
      }),
    );
    await cluster.pass(5 * second);
  }
  await schedule({ when: "@every 1m" }, 1);
  await cluster.pass(2 * minute + 5 * second);
  await retry((await show()).recentRuns.at(-1));
  await cluster.pass(minute);
  expect(events()).toEqual(["failure"]);
  await retry((await show()).recentRuns[0]);
  expect(events()).toEqual(["failure", "recovery"]);
  expect(scheduleFindings([await show()])).toMatchObject([{ severity: "ok" }]);
});
