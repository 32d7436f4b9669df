/** A checkpoint reaches the task that replaces its own. Whole engines in virtual time. */
import { expect, test } from "vitest";

import { range, startGroupCluster } from "../../../support/group-cluster.ts";
import { restored, resume } from "../backup/steps.ts";

const runMs = 10_000;
const failing = { runMs, exits: [1] };

async function start(names?: readonly string[]) {
  const cluster = await startGroupCluster(names);
  /** The command with this label, once it has started that many times. */
  const nth = (label: string, count: number) =>
    cluster.until(`run ${count} of ${label} starts`, async () =>
      cluster.runs.filter((run) => run.label === label).at(count - 1),
    );
  return {
    ...cluster,
    nth,
    /** Saves `text` as the checkpoint's text, and in its file. */
    async save(label: string, text: string, count = 1) {
      const { id, node } = await nth(label, count);
      await cluster.pass(500);
      cluster.machines[node].files().write(id, "model", text);
      await cluster.at((control) => control.checkpoint(id, text, undefined, ["model"]), node);
    },
    /** The text that the command started with, which must be in its file too. */
    async given(label: string, count: number) {
      const run = await nth(label, count);
      const text = run.environment["BLANKET_CHECKPOINT"];
      expect(await cluster.read(run, "model")).toBe(text);
      return text;
    },
  };
}

async function failedTask() {
  const cluster = await start();
  cluster.script["train"] = failing;
  const task = await cluster.job("train");
  await cluster.save("train", "90");
  await cluster.ended(task);
  return { cluster, task };
}

test("retries resume long after the end, until one is fresh", async () => {
  const { cluster, task } = await failedTask();
  await cluster.pass(400_000);
  const second = await cluster.retry(task, "badger");
  expect(second.checkpoint).toBe("90");
  await cluster.at((control) => control.remove(task.id));
  await cluster.pass(400_000);
  const third = await cluster.retry(second);
  expect(await cluster.given("train", 3)).toBe("90");
  await cluster.save("train", "95", 3);
  expect(await cluster.ended(third)).toMatchObject({ checkpoint: "95" });
  const fourth = await cluster.retryWith(third, { isFresh: true });
  expect([fourth.checkpoint, await cluster.given("train", 4)]).toEqual([null, undefined]);
});

test("the retry of a success starts over", async () => {
  const cluster = await start();
  cluster.script["train"] = { runMs };
  const task = await cluster.job("train");
  await cluster.save("train", "90");
  await cluster.retry(await cluster.ended(task));
  expect(await cluster.given("train", 2)).toBeUndefined();
});

test("a retry starts over if no node has the files, but not while one may", async () => {
  const { cluster, task } = await failedTask();
  for (const machine of Object.values(cluster.machines)) machine.files().loseBlobs();
  cluster.machines.badger.killDaemon();
  await expect(cluster.retry(task)).rejects.toMatchObject({ code: "NODE_AWAY" });
  await cluster.start("badger");
  await cluster.pass(10_000);
  await cluster.retry(task);
  expect(await cluster.given("train", 2)).toBeUndefined();
});

test("a forced retry resumes, also if the node that took it is lost at once", async () => {
  const cluster = await start(["rabbit", "otter", "badger", "stoat", "vole"]);
  cluster.script["train"] = { runMs: 3_000_000 };
  const task = await cluster.job("train");
  await cluster.save("train", "90");
  cluster.machines[cluster.runs[0].node].cutPower();
  await cluster.reaches("vole", task.id, "HELD");
  const options = { edit: { notBefore: cluster.machines.vole.clock.now() + 60_000 } };
  await cluster.at((control) => control.retry(task.id, "test", true, undefined, options), "vole");
  cluster.machines.vole.cutPower();
  expect(await cluster.given("train", 2)).toBe("90");
});

test("a restricted token's retry resumes", async () => {
  const { cluster, task } = await failedTask();
  await cluster.apply("own", 'command = "own"');
  cluster.script["own"] = failing;
  const own = await cluster.submit({ type: "own" });
  await cluster.save("own", "3");
  await cluster.ended(own);
  const retry = ({ id }) => cluster.at((control) => control.restrictedTo(["own"]).retry(id, "ci"));
  await expect(retry(task)).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
  await retry(await cluster.ended(await retry(own)));
  expect(await cluster.given("own", 3)).toBe("3");
});

test("a backup keeps the checkpoint of a task that has ended", async () => {
  const { cluster, task } = await failedTask();
  const target = await restored(cluster);
  await resume(target);
  await target.retry(task);
  expect(await target.read(await target.started("train"), "model")).toBe("90");
});

test("each rank of a gang resumes in every later try, until a retry is fresh", async () => {
  const cluster = await start();
  const ranks = (count: number) =>
    Promise.all([cluster.given("gang/0", count), cluster.given("gang/1", count)]);
  Object.assign(cluster.script, { "gang/0": { runMs: runMs / 2 }, "gang/1": failing });
  const gang = await cluster.job("gang", { gang: 2, retries: 1 });
  await cluster.save("gang/0", "zero");
  await cluster.save("gang/1", "one");
  expect(await ranks(2)).toEqual(["zero", "one"]);
  await cluster.save("gang/1", "later", 2);
  await cluster.retry(await cluster.ended(gang));
  expect(await ranks(3)).toEqual(["zero", "later"]);
  await cluster.retryWith(await cluster.ended(gang), { isFresh: true });
  expect(await ranks(5)).toEqual([undefined, undefined]);
  await cluster.save("gang/1", "anew", 5);
  expect(await ranks(6)).toEqual([undefined, "anew"]);
});

test.each([false, true])(
  "the forced retry of a gang that was given up (fresh: %s)",
  async (isFresh) => {
    const cluster = await start();
    cluster.script["gang"] = { runMs: 3_000_000 };
    const gang = await cluster.job("gang", { gang: 2 });
    await cluster.save("gang/0", "zero");
    await cluster.save("gang/1", "one");
    await cluster.pass(2_000);
    for (const name of ["otter", "badger"]) cluster.machines[name].cutPower();
    await cluster.reaches("rabbit", gang.id, "HELD");
    await cluster.at((control) => control.retry(gang.id, "test", true, undefined, { isFresh }));
    for (const name of ["otter", "badger"]) cluster.machines[name].restorePower();
    await cluster.start("otter", "badger");
    expect(await cluster.given("gang/1", 2)).toBe(isFresh ? undefined : "one");
  },
);

test("the failed members of an array resume, unless their input has changed", async () => {
  const cluster = await start();
  cluster.script["each/2"] = failing;
  const array = await cluster.job("each", range(2));
  await cluster.save("each/2", "two");
  await cluster.retry(await cluster.ended(array));
  expect(await cluster.given("each/2", 2)).toBe("two");
  await cluster.retryWith(await cluster.ended(array), { edit: { environment: { RATE: "2" } } });
  expect(await cluster.given("each/2", 3)).toBeUndefined();
});

test.each([
  ["step", 'command = "fit"', "fit"],
  ["gang", 'command = "fit"\ngang = 2', "fit/1"],
  ["nested run", 'type = "inner"', "fit"],
])("a workflow's %s resumes, but not after --fresh or --from", async (_, work, label) => {
  const cluster = await start();
  cluster.script[label] = failing;
  await cluster.apply("inner", '[steps.deep]\ncommand = "fit"');
  const run = await cluster.workflow(`[steps.fit]\n${work}`);
  let count = 1;
  for (const options of [{}, { isFresh: true }, {}, { from: ["fit"] }, {}]) {
    await cluster.save(label, `run ${count}`, count);
    await cluster.retryWith(await cluster.ended(run), options);
    const expected = Object.keys(options).length === 0 ? `run ${count}` : undefined;
    count += 1;
    expect(await cluster.given(label, count)).toBe(expected);
  }
});
