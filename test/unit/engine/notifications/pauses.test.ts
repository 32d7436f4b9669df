/**
 * Goal: only one message probes a failing receiver, and the pause loses no message.
 * Method: whole engines in virtual time. test/faults/ntfy.test.ts has a real server.
 */
import { expect, test } from "vitest";

import { Refusal } from "../../../../src/ports/courier.ts";
import { channelFindings } from "../../../../src/present/health/cluster.ts";
import { startNotifying } from "../../../support/notifying-cluster.ts";

const [second, minute, day] = [1_000, 60_000, 86_400_000];
const stale = new Refusal("401 stale token", { isLasting: true });

/** The receiver throws whatever `refuse` returns. `count` tasks fail at once. */
async function start(refuse, count: number, names = ["rabbit"]) {
  const site = await startNotifying(names);
  site.receiver.refuse = refuse;
  const tasks = [];
  for (let index = 0; index < count; index += 1)
    tasks.push(await site.submit(1, { name: `job${index}` }));
  const channel = async (name?: string) =>
    (await site.at((control) => control.channels(), name))[0];
  return { ...site, tasks, channel, pass: site.cluster.pass };
}

test.for([
  ["is down", new Error("down"), 6],
  ["is busy", new Refusal("429", {}), 4],
  ["refuses", stale, 1],
] as const)("eight messages ask a receiver that %s as often as one", async ([, error, count]) => {
  const { pass, tries } = await start(() => error, 8);
  await pass(minute);
  expect(tries).toHaveLength(count);
});

test("the pause after a refusal grows, is shown, and ends with a restart", async () => {
  const site = await start(() => stale, 7);
  const { cluster, pass, tries, sent, tasks, receiver, channel, messagesOf, restart } = site;
  await pass(16 * minute);
  expect(new Set(tries.map(({ id }) => id)).size).toBe(3);
  expect(tries).toHaveLength(3);
  const paused = await channel();
  const { pausedUntil, error } = paused;
  expect(paused).toMatchObject({ pending: 7, error: stale.message });
  const leftMs = Date.parse(pausedUntil) - cluster.machines.rabbit.clock.now();
  expect(Math.round(leftMs / minute)).toBe(19);
  for (const { id } of tasks)
    expect(await messagesOf(id)).toMatchObject([{ state: "pending", pausedUntil, error }]);
  expect(channelFindings(paused)[0].text).toContain(pausedUntil);
  receiver.refuse = undefined;
  await restart("rabbit");
  await pass(5 * second);
  expect(sent).toHaveLength(7);
  expect(await channel()).toEqual({ ...paused, pending: 0, error: null, pausedUntil: undefined });
});

test.for([stale, new Refusal("429", { retryAfterMs: 30 * minute })])(
  "only a test that succeeds ends the pause after %s",
  async (refusal) => {
    const { pass, at, tries, events, receiver } = await start(() => refusal, 2);
    await pass(5 * second);
    await expect(at((control) => control.testChannel("ops"))).rejects.toThrow(refusal.message);
    await pass(5 * second);
    expect(tries).toHaveLength(2);
    receiver.refuse = undefined;
    await at((control) => control.testChannel("ops"));
    await pass(5 * second);
    expect(events()).toEqual(["test", "failure", "failure"]);
  },
);

test("a message that is refused for its content delays the others only once", async () => {
  const { pass, run, sent, tries } = await start(({ name }) => name === "job0" && stale, 3);
  await pass(6 * minute);
  expect(sent.map(({ name }) => name)).toEqual(["job1", "job2"]);
  expect(tries).toHaveLength(4);
  await run(1, { name: "later" });
  expect(sent).toHaveLength(3);
});

test("a refused summary is followed by one message, and then by the rest", async () => {
  const { pass, sent, tries, receiver } = await start(() => stale, 13);
  await pass(6 * minute);
  expect(tries.at(-1).event).toBe("failure");
  receiver.refuse = undefined;
  await pass(10 * minute);
  expect(sent.reduce((sum, { count = 1 }) => sum + count, 0)).toBe(13);
});

test("each node tries once, all show the pause, and one with a good token takes over", async () => {
  const names = ["rabbit", "otter"];
  const { pass, tries, sent, receiver, channel, restart } = await start(() => stale, 4, names);
  await pass(minute);
  const { nodes, pausedUntil } = await channel();
  expect(tries.map(({ sender }) => sender)).toEqual(nodes);
  expect(pausedUntil).toBeDefined();
  expect(await channel("otter")).toMatchObject({ pausedUntil });
  receiver.refuse = ({ sender }) => sender === nodes[0] && stale;
  await restart(nodes[1]);
  await pass(45 * second);
  expect(sent).toHaveLength(4);
  expect(await channel()).not.toHaveProperty("pausedUntil");
});

test("a message that was never tried outlasts its cause and a long weekend", async () => {
  const { pass, at, submit, events, receiver, restart } = await start(() => stale, 1);
  await pass(2 * second);
  // It is overdue only while it waits.
  const notify = { on: ["overdue"], to: ["ops"], overdueMs: 2 * second };
  const { id } = await submit(0, { notify, tags: ["gpu"] });
  await pass(5 * second);
  await at((control) => control.cancel(id));
  await restart("rabbit", 4 * day);
  await pass(5 * second);
  receiver.refuse = undefined;
  await restart("rabbit");
  await pass(5 * second);
  expect(events().toSorted()).toEqual(["failure", "overdue"]);
});

test("messages that a pause holds are given up after a week", async () => {
  const { pass, restart, tries, tasks, messagesOf } = await start(() => stale, 3);
  await pass(2 * second);
  await restart("rabbit", 7 * day - minute);
  await pass(2 * minute);
  expect(tries).toHaveLength(2);
  for (const { id } of tasks) expect(await messagesOf(id)).toMatchObject([{ state: "failed" }]);
});
