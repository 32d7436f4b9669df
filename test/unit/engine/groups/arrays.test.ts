/**
 * Goal: an array runs each item once, within its limits, and a retry runs only what failed.
 * Method: whole engines in virtual time.
 *
 * @module-tag smoke
 */
import { describe, expect, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import {
  after,
  mostAtOnce,
  range,
  startGroupCluster,
  trio,
} from "../../../support/group-cluster.ts";

const alone = ["rabbit"];

test("an array that is longer than its window runs each item once, on all nodes", async () => {
  const { job, ended, runs, members } = await startGroupCluster();
  const group = await job("work", range(150));
  for (const node of trio) {
    expect(await ended(group, node)).toMatchObject({
      state: "SUCCESS",
      reason: "150 succeeded",
      group: { kind: "array", total: 150, succeeded: 150, running: 0, waiting: 0 },
    });
  }
  const indexes = Array.from({ length: 150 }, (_, position) => position + 1);
  const seen = runs.map(({ environment }) => Number(environment.BLANKET_INDEX));
  expect(seen.toSorted((a, b) => a - b)).toEqual(indexes);
  expect((await members(group)).map(({ index }) => index)).toEqual(indexes);
  expect(new Set(runs.map(({ node }) => node)).size).toBe(3);
});

test("an empty array succeeds, and its dependent runs", async () => {
  const { job, ended, labels } = await startGroupCluster();
  const group = await job("work", { array: { items: { kind: "list", items: [] } } });
  expect((await ended(await job("join", after("success", group)))).state).toBe("SUCCESS");
  expect(await ended(group)).toMatchObject({ state: "SUCCESS", group: { total: 0 } });
  expect(labels()).toEqual(["join"]);
});

test("a matrix over the limit is refused with its size, and nothing is created", async () => {
  const { job, list } = await startGroupCluster(alone);
  const values = Array.from({ length: 300 }, (_, value) => String(value));
  const axes = ["A", "B", "C"].map((name) => ({ name, values }));
  await expect(job("work", { array: { items: { kind: "matrix", axes } } })).rejects.toMatchObject({
    code: "FIELD_INVALID",
    message: expect.stringMatching(new RegExp(`27000000.*${limits.arrayItemsMax}`)),
  });
  expect(await list({ members: true })).toEqual([]);
});

test("an array on every node runs once on each", async () => {
  const { job, ended, runs } = await startGroupCluster();
  const group = await job("df", { array: { items: { kind: "nodes" } } });
  expect(await ended(group)).toMatchObject({ state: "SUCCESS", group: { total: 3 } });
  expect(runs.map(({ label, node }) => `${label} on ${node}`).toSorted()).toEqual(
    trio.map((node) => `df/${node} on ${node}`).toSorted(),
  );
});

test("a key creates one group, even if all nodes get it at once", async () => {
  const { job, ended, runs, machines, until } = await startGroupCluster();
  const fields = { ...range(5), key: "sweep" };
  const submission = { type: "plain", environment: { LABEL: "work" }, tags: [], files: [] };
  const answers = [];
  for (const node of trio) {
    void machines[node]
      .ask((control) => control.submit({ ...submission, name: "work", ...fields }, "test"))
      .then((answer) => answers.push(answer));
  }
  await until("all nodes answer", async () => answers.length === 3);
  expect(new Set(answers.map(({ task }) => task.id)).size).toBe(1);
  const { id } = await ended(answers[0].task);
  expect(await job("work", fields)).toMatchObject({ id, state: "SUCCESS" });
  await expect(job("work", { ...fields, ...range(6) })).rejects.toMatchObject({
    code: "KEY_REUSED",
  });
  expect(runs).toHaveLength(5);
});

describe("times", () => {
  test("no member exists before notBefore", async () => {
    const { job, ended, runs, machines, members, pass } = await startGroupCluster();
    const notBefore = Math.ceil(machines.rabbit.clock.now()) + 30_000;
    const group = await job("work", { ...range(3), notBefore });
    await pass(29_000);
    expect([group.state, await members(group)]).toEqual(["SCHEDULED", []]);
    expect((await ended(group)).state).toBe("SUCCESS");
    expect(runs[0].startedAt - notBefore).toSatisfy((ms) => ms >= 0 && ms < 1_000);
  });

  test("a group expires only if it has not started", async () => {
    const { script, job, ended, runsOf, machines } = await startGroupCluster();
    script.slow = { runMs: 4_000 };
    const expires = Math.ceil(machines.rabbit.clock.now()) + 5_000;
    const slow = await job("slow", { ...range(3, { maxParallel: 1 }), expires });
    const late = await job("late", { ...range(3), expires, ...after("success", slow) });
    expect(await ended(late)).toMatchObject({ state: "EXPIRED", group: { skipped: 3 } });
    expect(await ended(slow)).toMatchObject({ state: "SUCCESS", group: { succeeded: 3 } });
    expect(runsOf("late")).toEqual([]);
  });
});

describe("maxParallel", () => {
  test("holds across nodes and retries", async () => {
    const { script, job, ended, runs } = await startGroupCluster();
    script.work = { runMs: 2_000, exits: [1, 1, 0] };
    const group = await job("work", { type: "stubborn", ...range(8, { maxParallel: 3 }) });
    expect(await ended(group)).toMatchObject({ state: "SUCCESS", group: { succeeded: 8 } });
    expect([runs.length, mostAtOnce(runs)]).toEqual([24, 3]);
  });

  test("is not used up by a member that waits for its retry", async () => {
    const { script, job, ended, labels } = await startGroupCluster();
    script["work/1"] = { exits: [1, 0] };
    await ended(await job("work", { type: "stubborn", ...range(3, { maxParallel: 1 }) }));
    expect(labels()).toEqual(["work/1", "work/2", "work/3", "work/1"]);
  });
});

test("maxFailures stops an array early, and a retry runs the rest", async () => {
  const { script, job, ended, retry, runs } = await startGroupCluster(alone, { slots: 1 });
  script["work/2"] = script["work/4"] = { exits: [1] };
  const group = await job("work", range(20, { maxFailures: 2 }));
  expect(await ended(group)).toMatchObject({
    state: "ERROR",
    reason: expect.stringContaining("limit of failures"),
    group: { succeeded: 2, failed: 2, skipped: 16 },
  });
  expect(runs).toHaveLength(4);
  script["work/2"] = script["work/4"] = {};
  expect(await ended(await retry(group))).toMatchObject({
    state: "SUCCESS",
    group: { succeeded: 20, failed: 0, skipped: 0 },
  });
  expect(runs).toHaveLength(22);
});

describe("retry", () => {
  async function withFailures() {
    const cluster = await startGroupCluster();
    cluster.script["work/2"] = cluster.script["work/5"] = { exits: [1] };
    const group = await cluster.ended(await cluster.job("work", range(6)));
    expect(group).toMatchObject({ state: "ERROR", group: { succeeded: 4, failed: 2 } });
    await cluster.pass(1_000);
    cluster.runs.length = 0;
    return { ...cluster, group };
  }

  test("reruns only the failed members, in the same group, round after round", async () => {
    const { group, script, retry, ended, labels, members, list } = await withFailures();
    script["work/2"] = {};
    const again = await retry(group, "otter");
    expect(again).toMatchObject({ id: group.id, finishedAt: null });
    expect((await ended(again, "otter")).group).toMatchObject({ succeeded: 5, failed: 1 });
    script["work/5"] = {};
    await retry(group, "otter");
    expect(await ended(group, "otter")).toMatchObject({ state: "SUCCESS", reason: "6 succeeded" });
    expect(labels().toSorted()).toEqual(["work/2", "work/5", "work/5"]);
    const current = await members(group, { retried: false }, "otter");
    expect(current.map(({ state }) => state)).toEqual(Array(6).fill("SUCCESS"));
    expect(await list({})).toHaveLength(1);
    await expect(retry(group, "otter")).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
  });

  test("survives restarts before and after it", async () => {
    const { group, script, retry, ended, labels, restartAll } = await withFailures();
    script["work/2"] = script["work/5"] = { runMs: 10_000 };
    await restartAll();
    await retry(group);
    await restartAll();
    for (const node of trio) expect((await ended(group, node)).state).toBe("SUCCESS");
    expect(labels().toSorted()).toEqual(["work/2", "work/5"]);
  });

  test("on all nodes at once reruns each member once", async () => {
    const { group, script, machines, ended, labels, pass } = await withFailures();
    script["work/2"] = script["work/5"] = {};
    for (const node of trio) {
      machines[node].ask((control) => control.retry(group.id, "test")).catch(() => undefined);
    }
    await pass(5_000);
    expect((await ended(group)).state).toBe("SUCCESS");
    expect(labels().toSorted()).toEqual(["work/2", "work/5"]);
  });

  test("reaches a node that was down", async () => {
    const { group, script, machines, retry, ended, start, reaches } = await withFailures();
    script["work/2"] = script["work/5"] = {};
    machines.badger.killDaemon();
    await ended(await retry(group));
    await start("badger");
    expect((await reaches("badger", group.id, "SUCCESS")).group.succeeded).toBe(6);
  });

  test("and rm of one member are refused, and name the group", async () => {
    const { group, members, retry, at } = await withFailures();
    const [member] = await members(group, { states: ["ERROR"] });
    const refusal = { code: "TRANSITION_ILLEGAL", details: { parent: group.id } };
    await expect(retry(member)).rejects.toMatchObject(refusal);
    await expect(at((control) => control.remove(member.id))).rejects.toMatchObject(refusal);
  });
});

test("listings and counts leave members out unless asked, also after a restart", async () => {
  const { script, job, ended, list, at, restartAll, pass } = await startGroupCluster();
  script["work/3"] = { exits: [1] };
  await ended(await job("single"));
  await ended(await job("work", range(4)));
  await job("stuck", { ...range(2), tags: ["nowhere"] });
  await pass(2_000);
  const cases = [
    [{}, 3],
    [{ members: true }, 9],
    [{ parent: "work" }, 4],
    [{ parent: "work", states: ["ERROR"] }, 1],
    [{ states: ["SUCCESS"] }, 1],
    [{ states: ["SUCCESS"], members: true }, 4],
    [{ states: ["ERROR"] }, 1],
    [{ states: ["WAITING"] }, 1],
    [{ states: ["WAITING"], members: true }, 3],
    [{ types: ["plain"] }, 3],
    [{ search: "work" }, 1],
  ];
  for (const step of [async () => {}, restartAll]) {
    await step();
    for (const node of trio) {
      for (const [filter, count] of cases) {
        const counted = await at((control) => control.count(filter), node);
        const listed = (await list(filter, node)).length;
        expect({ filter, counted, listed }).toEqual({ filter, counted: count, listed: count });
      }
    }
  }
});

test("an edit of a member can change any variable except those of its item", async () => {
  const { job, upload, until, members, at } = await startGroupCluster(["rabbit"]);
  const files = [await upload("s.csv", "id,LR\na,1\n")];
  const array = { items: { kind: "file", path: "s.csv" } };
  const group = await job("work", {
    files,
    array,
    environment: { LABEL: "work", SEED: "1" },
    tags: ["absent"],
  });
  const { id } = await until("a member exists", async () => (await members(group))[0]);
  const edit = (environment) => at((control) => control.edit(id, { environment }));
  for (const LR of ["2", null])
    await expect(edit({ LR })).rejects.toMatchObject({
      code: "FIELD_INVALID",
      details: { name: "LR" },
    });
  expect((await edit({ LR: "1", SEED: "2" })).defaultEnv).toMatchObject({ LR: "1", SEED: "2" });
});
