/**
 * Goal: `{owner}` gives each person their own mail, and nobody else its private text.
 * Method: whole engines in virtual time. test/systems/owner-mail.test.ts has real users and SMTP.
 *
 * @module-tag smoke
 */
import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { Refusal } from "../../../../src/ports/courier.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";
import { notify } from "../../../support/notifying-cluster.ts";

const as = (account: string) => ({ owner: account, person: { account } });
const fixed = { kind: "mail", to: ["ops@lab.test"] };
const both = { ...fixed, toOwner: "{owner}@lab.test" };
const personal = { ...both, to: [] };

/** `others` has the channel `ops` of further nodes. */
async function start(ops, others = {}) {
  const sent = [];
  const full = new Set<string>();
  const tried = [];
  /** By address, or `*` for all. */
  const refusals = new Map<string, Error>();
  async function send({ to }, message) {
    tried.push(to.join());
    const refusal = refusals.get("*") ?? refusals.get(to.join());
    if (refusal) throw refusal;
    if (full.has(to.join())) throw new Refusal("452 about canary", { isAboutMail: true });
    sent.push({ ...message, to: to.join() });
  }
  const channels = { ops };
  const cluster = await startGroupCluster(
    ["rabbit", ...Object.keys(others)],
    { channels, courier: { send }, hasAccounts: true, slots: 8 },
    Object.fromEntries(
      Object.entries(others).map(([name, own]) => [name, { channels: { ops: own } }]),
    ),
  );
  cluster.script.work = { exits: [3] };
  return {
    ...cluster,
    sent,
    full,
    tried,
    refusals,
    mailOf: (name: string) => sent.filter(({ to }) => to === `${name}@lab.test`),
    async fail(fields) {
      const task = await cluster.job("work", { notify, ...fields });
      await cluster.pass(2_000);
      return task;
    },
    async restart(changed = channels.ops, afterMs = 0) {
      cluster.machines.rabbit.killDaemon();
      channels.ops = changed;
      await cluster.pass(afterMs);
      await cluster.start("rabbit");
      await cluster.pass(3_000);
    },
    schedule(who, taskFields = {}, fields = {}) {
      const task = { type: "plain", environment: {}, tags: [], files: [], ...taskFields };
      const definition = { ...scheduleDefaults, when: "@every 1m", task, ...fields };
      return cluster.at((control) =>
        control.setSchedule(who.owner, { definition, ...who }, "test"),
      );
    },
  };
}

test("a full mailbox delays and repeats no other mail, and outlasts a restart", async () => {
  const { fail, full, mailOf, restart, at, find } = await start(both);
  full.add("ada@lab.test");
  const task = await fail(as("ada"));
  await fail(as("ben"));
  expect(mailOf("ben")).toMatchObject([{ owner: "ben", exitCode: 3, log: expect.any(String) }]);
  const [channel] = await at((control) => control.channels());
  expect(channel).toMatchObject({
    pending: 1,
    ownerNodes: ["rabbit"],
    error: expect.stringContaining("ada"),
  });
  expect(channel.error).not.toContain("canary");
  expect((await find(task)).notifications).toMatchObject([
    { channel: "ops", state: "delivered" },
    { channel: "ops", account: "ada", state: "pending", error: "452 about canary" },
  ]);
  full.clear();
  await restart();
  expect(mailOf("ada")).toMatchObject([{ task: task.id, reason: "exit code 3" }]);
  expect(mailOf("ben")).toHaveLength(1);
  expect(mailOf("ops")).toMatchObject([
    { owner: "ada", reason: null },
    { owner: "ben", reason: null },
  ]);
});

test("a wrong password is tried once for all people, who cannot read each other's error", async () => {
  const { job, pass, refusals, tried, sent, restart, find, at } = await start(personal);
  refusals.set("*", new Refusal("535 canary", { isLasting: true }));
  const tasks = [];
  for (const name of ["ada", "ben", "pat"]) tasks.push(await job("work", { notify, ...as(name) }));
  await pass(60_000);
  expect(tried).toHaveLength(1);
  const other = tasks.find(({ owner }) => !tried[0].startsWith(owner));
  const shown = [await at((control) => control.channels()), (await find(other)).notifications];
  const paused = { pausedUntil: expect.any(String), error: expect.not.stringContaining("canary") };
  expect(shown).toMatchObject([[paused], [paused]]);
  refusals.clear();
  await restart();
  expect(sent).toHaveLength(3);
});

test("a person's bad address pauses only their mail, which is kept", async () => {
  const { fail, pass, refusals, tried, mailOf, find, at } = await start(personal);
  refusals.set("ada@lab.test", new Refusal("550", { isLasting: true, isAboutMail: true }));
  await fail(as("ada"));
  const held = await fail(as("ada"));
  expect((await find(held)).notifications).toMatchObject([{ pausedUntil: expect.any(String) }]);
  expect((await at((control) => control.channels()))[0]).not.toHaveProperty("pausedUntil");
  await fail(as("ben"));
  expect(tried).toEqual(["ada@lab.test", "ben@lab.test"]);
  refusals.clear();
  await pass(300_000);
  expect(mailOf("ada")).toHaveLength(2);
});

test("a person whose mail always times out does not keep the others from probing", async () => {
  const { fail, pass, refusals, mailOf } = await start(personal);
  refusals.set("*", new Error("down")).set("ada@lab.test", new Error("no response"));
  await fail(as("ada"));
  await fail(as("ben"));
  await pass(5_000);
  refusals.delete("*");
  await pass(60_000);
  expect(mailOf("ben")).toHaveLength(1);
});

test("one person's flood is summarised for them alone", async () => {
  const { job, pass, mailOf } = await start(both);
  const people = [...Array.from({ length: 14 }, () => "ada"), "ben", "ben"];
  for (const name of people) await job("work", { notify, ...as(name) });
  await pass(3_000);
  expect(mailOf("ben").map(({ event }) => event)).toEqual(["failure", "failure"]);
  await pass(30_000);
  expect(mailOf("ada").at(-1)).toMatchObject({ event: "summary", owner: "ada" });
  expect(JSON.stringify(mailOf("ada"))).not.toContain("ben");
  expect(JSON.stringify(mailOf("ops"))).not.toContain("exit code");
});

test("a chosen owner and an unfit account get no mail, and that is reported", async () => {
  const { fail, find, sent, schedule, at } = await start({ ...personal, isDefault: true });
  expect((await find(await fail({ owner: "ada" }))).notifications).toMatchObject([
    { state: "withheld" },
  ]);
  expect((await find(await fail(as("ada@ad.test")))).notifications).toMatchObject([
    { state: "failed" },
  ]);
  const warnings = [expect.stringContaining("only to people")];
  expect(await schedule({ owner: "ada" })).toMatchObject({ schedule: { alerts: null }, warnings });
  expect(await schedule({ owner: "ben" }, { notify })).toMatchObject({ warnings });
  await expect(at((control) => control.testChannel("ops"))).rejects.toMatchObject({
    code: "DELIVERY_FAILED",
  });
  expect(sent).toEqual([]);
});

test("adding {owner} repeats nothing, and removing it sends nobody the private mail", async () => {
  const { workflow, pass, restart, retry, mailOf, full, fail, at } = await start(fixed);
  const run = await workflow('[steps]\na = { command = "work" }', { notify, ...as("ada") });
  await pass(3_000);
  await restart(both);
  expect(mailOf("ada")).toEqual([]);
  await retry(run);
  await pass(5_000);
  expect(mailOf("ada")).toMatchObject([{ failed: [{ path: "a", exitCode: 3 }] }]);
  full.add("ada@lab.test");
  await fail(as("ada"));
  await restart(fixed);
  expect(mailOf("ops").map(({ reason }) => reason)).toEqual([null, null, null]);
  expect(await at((control) => control.channels())).toMatchObject([{ pending: 0, error: null }]);
});

test("only the person reads a question, and why a schedule is stuck or missed", async () => {
  const { workflow, schedule, pass, mailOf, restart } = await start({ ...both, isDefault: true });
  await workflow('[steps]\na = { command = "a", approve = "canary?" }', { notify, ...as("ada") });
  await schedule(as("ben"), { tags: ["canary"] });
  await schedule(as("pat"), {}, { catchUp: "none" });
  await pass(130_000);
  expect(mailOf("ada")).toMatchObject([
    { event: "approval", reason: expect.stringContaining("canary") },
  ]);
  expect(mailOf("ben")).toMatchObject([
    { event: "missed", owner: "ben", reason: expect.stringContaining("canary") },
  ]);
  await restart(undefined, 600_000);
  expect(mailOf("pat")).toMatchObject([{ event: "missed", reason: expect.any(String) }]);
  expect(JSON.stringify(mailOf("ops"))).not.toContain("canary");
});

test("failures are folded for each recipient", async () => {
  const { schedule, pass, mailOf, full } = await start({ ...both, remindMs: 3_600_000 });
  full.add("ada@lab.test");
  await schedule(as("ada"), { notify, environment: { LABEL: "work" } }, { when: "@every 10s" });
  await pass(35_000);
  full.clear();
  await pass(45_000);
  for (const name of ["ada", "ops"]) expect(mailOf(name)).toMatchObject([{ failures: 1 }]);
});

test.for([
  [personal, fixed],
  [fixed, personal],
])("nodes with different addresses each serve their own: %#", async ([first, otter]) => {
  const { fail, pass, sent } = await start(first, { otter });
  await pass(6_000);
  await fail({ ...as("ada"), tags: ["otter"] });
  await pass(40_000);
  expect(sent.toSorted((a, b) => a.to.localeCompare(b.to))).toMatchObject([
    { to: "ada@lab.test", node: "otter", log: expect.not.stringContaining("not available") },
    { to: "ops@lab.test", reason: null },
  ]);
});
