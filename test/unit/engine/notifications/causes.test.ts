/**
 * Goal: the message about a failed group names what failed, at any depth.
 * Method: whole engines in virtual time. test/e2e/cli/notify.test.ts has packs and real logs.
 *
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { webhookFormats } from "../../../../src/core/notify/channel.ts";
import { webhookBody } from "../../../../src/core/notify/chat.ts";
import { mailText, messageText } from "../../../../src/core/notify/formats.ts";
import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { ops } from "../../../support/notifying-cluster.ts";

const notify = { on: ["failure"], to: ["ops"] };
const fails = { exits: [3] };

async function start(names = ["rabbit"], channel = {}) {
  const sent = [];
  const receiver = { isDown: false };
  async function send(_channel, message) {
    if (receiver.isDown) throw new Error("down");
    sent.push(message);
  }
  const channels = { ops: { ...ops, ...channel } };
  const cluster = await startGroupCluster(names, { channels, courier: { send } });
  const about = ({ id }) =>
    cluster.until("a message", async () => sent.find(({ task }) => task === id));
  const run = async (toml: string, fields = {}) =>
    about(await cluster.workflow(toml, { notify, ...fields }));
  return { ...cluster, sent, receiver, about, run };
}

const paths = ({ failed }) => failed.map(({ path }) => path);

test("an array lists its first failures in every format, and counts the rest", async () => {
  const { script, job, about } = await start();
  script.work = fails;
  const items = Array.from({ length: 8 }, (_, n) => `${n}\n<!here> \`\`\`${"é".repeat(900)}`);
  const message = await about(
    await job("work", { notify, array: { items: { kind: "list", items } } }),
  );
  expect(message).toMatchObject({ exitCode: null, node: null, moreFailed: 3 });
  expect(message.duration).toBeGreaterThan(0);
  expect(paths(message)).toEqual(["1", "2", "3", "4", "5"]);
  for (const format of webhookFormats) {
    const body = webhookBody(format, { ...message, log: `${"x\n".repeat(1_200)}disk full\n` });
    expect(body).toMatch(/rabbit[^]*disk full/);
    expect(body).toContain("exit code 3");
  }
  expect(webhookBody("slack", message)).not.toMatch(/<!here>|gt; ```/);
});

test("an array of workflows gives the path and the masked row, and no excused step", async () => {
  const { script, apply, run, upload } = await start();
  Object.assign(script, { lint: fails, "deploy/A": fails, alarm: fails });
  await apply(
    "inner",
    '[steps]\nlint = { command = "lint", allow_failure = true }\ndeploy = { command = "deploy" }',
  );
  const sheet = await upload(
    "s.csv",
    "sample,kind,token,lane\nA,x,hunter2,1\nA,x,hunter3,1\nA,x,hunter3,2\nB,x,hunter2,1\n",
  );
  const message = await run(
    `[steps]
    alarm = { command = "alarm", needs = ["site"], if = "failure" }
    site = { type = "inner", each = { file = "s.csv" } }`,
    { files: [sheet] },
  );
  expect(message.title).toContain("(2 steps: 2 failed)");
  expect(paths(message)).toEqual(["site/1/deploy", "site/2/deploy", "site/3/deploy", "alarm"]);
  expect(messageText(message)).toContain(
    "site/3/deploy (A, token=***, lane=2) on rabbit: exit code 3",
  );
  expect(JSON.stringify(message)).not.toContain("hunter");
  expect(mailText(message).split(message.reason)).toHaveLength(2);
  expect(mailText(message)).toContain(`blanket logs ${message.failed[0].task.slice(0, 8)}`);
});

test("timeouts, sensors, gangs and steps that never ran are named", async () => {
  const { script, run, apply } = await start(["rabbit", "otter"]);
  Object.assign(script, { slow: { runMs: 60_000 }, ready: { exits: [1] } });
  Object.assign(script, { "rank/0": { runMs: 60_000 }, "rank/1": fails });
  await apply("inner", '[steps]\nslow = { command = "slow" }');
  for (const [toml, failed] of [
    ['[steps]\na = { command = "slow", timeout = "1s" }', { path: "a", state: "TIMEDOUT" }],
    [
      'run_timeout = "2s"\n[steps]\na = { type = "inner" }',
      { path: "a/slow", node: expect.any(String) },
    ],
    ['[steps]\na = { wait_for = "ready", poll = "1s", timeout = "2s" }', { path: "a" }],
    ['[steps]\na = { command = "rank", gang = 2 }', { path: "a/1", exitCode: 3 }],
    [
      '[steps]\na = { command = "a", each = { file = "s.csv" } }\nb = { command = "b", each = { follow = "a" } }',
      { path: "a", task: null, reason: expect.stringContaining("s.csv") },
    ],
  ] as const)
    expect((await run(toml)).failed, toml).toMatchObject([failed]);
});

test("a rejected approval is named", async () => {
  const { workflow, about, at, pass } = await start();
  const task = await workflow('[steps]\na = { command = "a", approve = "Go?" }', { notify });
  await pass(1_000);
  await at((control) => control.answer(task.id, { step: "a", isApproved: false, by: "ada" }));
  expect((await about(task)).failed).toMatchObject([
    { path: "a", reason: expect.stringContaining("rejected") },
  ]);
});

test("after a retry, only the failures of that round are listed", async () => {
  const { script, job, ended, retry, receiver, about } = await start();
  script.work = fails;
  receiver.isDown = true;
  const task = await ended(
    await job("work", { notify, ...range(3, { maxFailures: 1, maxParallel: 1 }) }),
  );
  await retry(task);
  await ended(task);
  receiver.isDown = false;
  expect(paths(await about(task))).toEqual(["2"]);
});

test("a group alerts once for each retry that fails", async () => {
  const { script, job, ended, retry, pass, sent } = await start();
  script.work = fails;
  const task = await ended(await job("work", { notify, ...range(1) }));
  for (const count of [1, 2, 3]) {
    await pass(3_000);
    expect(sent).toHaveLength(count);
    expect(new Set(sent.map(({ id }) => id)).size).toBe(count);
    await retry(task);
    await ended(task);
  }
});

test("a log on a node that has just died does not hold up the message", async () => {
  const { script, job, ended, receiver, about, machines } = await start(trio);
  script.work = fails;
  receiver.isDown = true;
  const task = await ended(await job("work", { notify, tags: ["badger"], ...range(1) }));
  machines.badger.cutPower();
  receiver.isDown = false;
  expect((await about(task)).failed).toMatchObject([{ node: "badger", exitCode: 3 }]);
});

test("the failed runs of a schedule are still folded", async () => {
  const { script, apply, at, pass, sent } = await start(["rabbit"], { remindMs: 3_600_000 });
  script.a = fails;
  await apply("flow", '[steps]\na = { command = "a" }');
  const task = { type: "flow", environment: {}, tags: [], files: [], notify };
  const definition = { ...scheduleDefaults, when: "@every 5s", task };
  await at((control) => control.setSchedule("job", { definition }, "test"));
  await pass(20_000);
  expect(sent.map(paths)).toEqual([["a"]]);
});

test("the outcome for a queue has the failures", async () => {
  const outcomes = [];
  const { script, job, until } = await startGroupCluster(["rabbit"], {
    channels: { "queue:jobs": { kind: "queue" } },
    publish: async (_channel, batch) => void outcomes.push(...batch),
  });
  script["work/2"] = fails;
  const queued = { key: "queue:jobs:1", publishTo: "queue:jobs", ...range(2) };
  await job("work", queued);
  const outcome = await until("an outcome", async () => outcomes[0]);
  expect(outcome).toMatchObject({ exit_code: null, failed: [{ path: "2", exit_code: 3 }] });
});
