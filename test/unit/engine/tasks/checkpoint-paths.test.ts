import { describe, expect, it } from "vitest";

/**
 * Goal: a program that knows nothing of Blanket goes on from its own files, however it was ended.
 * Method: whole engines in virtual time. Each attempt adds one to the epoch that it finds.
 */
import { taskDetail } from "../../../../src/cli/present/task-detail.ts";
import { BlanketError } from "../../../../src/core/errors.ts";
import { createTransfers, largeBytes } from "../../../sim/host/sim-transfers.ts";
import { createChance } from "../../../support/chance.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { backUp, newNames, restore } from "../backup/steps.ts";

const hourMs = 3_600_000;

async function start(names = trio, member = {}) {
  const cluster = await startGroupCluster(names, member);
  /** What each attempt found. */
  const epochs: number[] = [];
  function behave({ writes = true, ...behaviour }) {
    const compute = (_variables, found) => {
      epochs.push(Number(found["ckpt/epoch"] ?? 0));
      return writes ? { "ckpt/epoch": String(epochs.at(-1) + 1) } : {};
    };
    cluster.script["train"] = { compute, ...behaviour };
  }
  behave({ runMs: hourMs });
  return {
    ...cluster,
    epochs,
    behave,
    train: (fields = {}) => cluster.job("train", { checkpointPaths: ["ckpt", "later"], ...fields }),
    again: async (task) => cluster.ended(await cluster.retry(task)),
    attempts: (count) => cluster.until(`attempt ${count}`, async () => epochs.length >= count),
    /** Calls `before` whenever a node begins to pack. */
    async intercept(before: () => Promise<void> | void) {
      for (const machine of Object.values(cluster.machines)) {
        const pack = machine.files().packCheckpoint.bind(undefined);
        machine.files().packCheckpoint = async (...args) => (await before(), pack(...args));
      }
      await cluster.restartAll();
    },
  };
}

describe("the next attempt has the files", () => {
  it("after a failure, a timeout and a cancel, on any node", async () => {
    const lab = await start();
    lab.behave({ exits: [1] });
    const failed = await lab.ended(await lab.train({ retries: 1, timeoutMs: 5_000 }));
    lab.behave({ runMs: hourMs });
    const late = await lab.again(failed);
    expect(late).toMatchObject({ state: "TIMEDOUT", cause: "timeout" });
    const cancelled = await lab.retry(late);
    await lab.attempts(5);
    await lab.at((control) => control.cancel(cancelled.id));
    lab.behave({});
    await lab.again(await lab.again(cancelled));
    expect(lab.epochs).toEqual([0, 1, 2, 3, 4, 5, 0]);
    expect(new Set(lab.runs.map(({ node }) => node)).size).toBeGreaterThan(1);
  });

  it.for([["rabbit"], trio])("after a power cut in %j", async (names) => {
    const lab = await start(names);
    await lab.train({ onLost: "rerun" });
    const { node } = await lab.started("train");
    await lab.pass(5_000);
    lab.machines[node].cutPower();
    lab.machines[node].restorePower();
    await lab.start(node);
    await lab.attempts(2);
    expect(lab.epochs).toEqual([0, 1]);
  });

  it("when the node that saved them is gone, and after a restore", async () => {
    const lab = await start();
    const task = await lab.ended(await lab.train({ timeoutMs: 1_000 }));
    const target = await start(newNames);
    await restore(target, await backUp(lab));
    await target.again(task);
    lab.machines[task.node].cutPower();
    await lab.pass(30_000);
    await lab.again(task);
    expect([lab.epochs, target.epochs]).toEqual([[0, 1], [1]]);
  });

  it("of its own member, in the retry of an array", async () => {
    const lab = await start();
    await lab.again(await lab.ended(await lab.train({ ...range(2), timeoutMs: 1_000 })));
    expect(lab.epochs).toEqual([0, 0, 1, 1]);
  });
});

it("a task that preempts does not wait for the save, which outlasts a restart", async () => {
  const lab = await start(["rabbit"], { slots: 1 });
  let packing = new Promise<void>(() => {});
  await lab.intercept(() => packing);
  const victim = await lab.train({ preemptible: true });
  await lab.attempts(1);
  lab.script["urgent"] = { runMs: 20_000 };
  await lab.job("urgent");
  await lab.started("urgent");
  expect(await lab.find(victim)).toMatchObject({ state: "RUNNING", cause: "saving-checkpoint" });
  await lab.restartAll();
  expect(await lab.ended(await lab.job("next"))).toMatchObject({ state: "SUCCESS" });
  packing = Promise.resolve();
  await lab.restartAll();
  await lab.attempts(2);
  expect(lab.epochs).toEqual([0, 1]);
  const [first] = (await lab.find(victim)).attempts;
  expect(first.reason).toMatch(/^preempted by task \w+$/);
});

describe("the earlier checkpoint", () => {
  it("stays if the save fails before it has looked at the files, and the task says so", async () => {
    const lab = await start(["rabbit"]);
    await lab.intercept(() => {
      if (lab.epochs.length === 2) throw new BlanketError("STORE_UNAVAILABLE", "the disk is full.");
    });
    lab.behave({ exits: [3] });
    const second = await lab.again(await lab.ended(await lab.train()));
    expect(second).toMatchObject({ state: "ERROR", exitCode: 3, cause: "exit-code" });
    expect(second.reason).toContain("not saved, so the earlier one stays: the disk is full");
    await lab.again(second);
    expect(lab.epochs).toEqual([0, 1, 1]);
  });

  it.for([
    ["returns if a program fails on files from a kill", true, { exits: [1] }, 1],
    ["does not return if that program is only stopped", true, { runMs: hourMs }, 2],
    ["does not return if the files are from a clean stop", false, { exits: [1] }, 2],
  ] as const)("%s", async ([, isDeaf, third, epoch]) => {
    const lab = await start();
    let task = await lab.ended(await lab.train({ timeoutMs: 1_000 }));
    lab.behave({ runMs: hourMs, isDeaf });
    task = await lab.again(task);
    lab.behave({ ...third, writes: false });
    task = await lab.again(task);
    expect(task.reason.includes("may be damaged")).toBe(epoch === 1);
    await lab.again(task);
    expect(lab.epochs).toEqual([0, 1, 2, epoch]);
  });
});

it("every rank gets the newest files of rank 0, below those that it wrote itself", async () => {
  const lab = await start();
  const seen = {};
  function compute({ BLANKET_RANK: rank, BLANKET_GANG_TRY: round }, found) {
    seen[rank] = found;
    if (rank === "0") return { "ckpt/model": round, "ckpt/seed": "of 0" };
    if (rank === "2") return {};
    return round === "1" ? { "ckpt/seed": "of 1" } : { "ckpt/shard": round };
  }
  lab.script["train"] = { compute, runMs: hourMs };
  await lab.again(await lab.ended(await lab.train({ gang: 3, retries: 1, timeoutMs: 2_000 })));
  expect(seen).toEqual({
    0: { "ckpt/model": "3", "ckpt/seed": "of 0" },
    1: { "ckpt/model": "3", "ckpt/seed": "of 1", "ckpt/shard": "3" },
    2: { "ckpt/model": "3", "ckpt/seed": "of 0" },
  });
});

it.for([0, 1])("a large checkpoint goes to the voter that can resume it (%i)", async (index) => {
  const lab = await start(trio, {
    transfers: createTransfers(createChance(7), { received() {}, forwarded() {} }),
  });
  lab.script["train"] = { runMs: hourMs, compute: () => ({ "ckpt/a": "x".repeat(largeBytes) }) };
  const task = await lab.train({ timeoutMs: 20_000 });
  const { node } = await lab.started("train");
  const cordoned = trio.filter((name) => name !== node)[index];
  await lab.at((control) => control.cordon(cordoned, true));
  expect((await lab.ended(task)).checkpointBytes).toBeGreaterThan(largeBytes);
  const { blob } = await lab.machines[node]
    .files()
    .packCheckpoint(task.id, 1, { patterns: ["ckpt"], bytesMax: Infinity });
  const lacking = trio.filter((name) => lab.machines[name].files().heldBytes(blob.sha256) === 0);
  expect(lacking).toEqual([cordoned]);
});

it("a task says that its paths matched nothing, or that its only checkpoint may be damaged", async () => {
  const lab = await start(["rabbit"]);
  const mistyped = await lab.ended(await lab.train({ checkpointPaths: ["chkpt"], timeoutMs: 500 }));
  expect(mistyped).toMatchObject({ state: "TIMEDOUT", cause: "timeout" });
  expect(taskDetail(mistyped, 0)).toContain("it wrote nothing to chkpt, so there is no checkpoint");

  const saved = await lab.ended(await lab.train({ timeoutMs: 500 }));
  lab.behave({ exits: [1], writes: false });
  expect(taskDetail(await lab.again(saved), 0)).toMatch(/code 1; .* retry with --fresh/);
});
