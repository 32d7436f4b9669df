/** Goal: caps and preemption share GPUs, and lose no work. Method: clusters in virtual time. */
import { describe, expect, it } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { mostAtOnce, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const gpus = (count, owner = "ada") => ({
  owner,
  resources: readResources({ gpus: count }, "task", expect.unreachable),
});
const idle = { ...gpus(1, "sweeper"), preemptible: true };
const cards = (length) => ({
  capacity: { amounts: { gpus: length }, gpus: Array.from({ length }, (_, id) => String(id)) },
});

async function start(names = ["rabbit"], member = {}) {
  const cluster = await startGroupCluster(names, { slots: 4, ...cards(2), ...member });
  cluster.script.sweep = cluster.script.long = { runMs: 600_000 };
  cluster.script.a = cluster.script.b = { runMs: 2_000 };
  async function fill(fields = {}) {
    const sweep = await cluster.job("sweep", { ...idle, ...fields });
    await cluster.pass(3_000);
    return sweep;
  }
  async function preemptions() {
    const attempts = [];
    for (const id of new Set(cluster.runs.map((run) => run.id)))
      attempts.push(...(await cluster.find({ id })).attempts);
    return attempts.filter(({ cause }) => cause === "preempted").length;
  }
  return { ...cluster, fill, preemptions };
}

it.each([
  [2, 1],
  [1, 0.25],
])("gives tasks of %d and of %d GPUs equal amounts", async (large, small) => {
  const { job, pass, runsOf } = await start(["rabbit"], { slots: 20, ...cards(4) });
  await job("a", { ...gpus(large), ...range(500) });
  await job("b", { ...gpus(small, "bob"), ...range(500) });
  await pass(40_000);
  const [a, b] = [runsOf("a").length * large, runsOf("b").length * small];
  expect(Math.abs(a / (a + b) - 0.5)).toBeLessThan(0.1);
});

describe("gpus_per_owner", () => {
  const capped = { gpusPerOwner: 2 };

  it("holds on three idle nodes, for two arrays, and leaves cards to others", async () => {
    const { job, ended, runsOf, pass, members } = await start(trio, capped);
    const first = await job("a", { ...gpus(1), ...range(12) });
    const second = await job("a", { ...gpus(1), ...range(6), type: "stubborn" }, "otter");
    await pass(1_500);
    expect((await members(first, { states: ["WAITING"] })).at(-1)).toMatchObject({
      cause: "gpu-cap",
      reason: "ada holds 2 GPUs, and gpus_per_owner is 2",
    });
    await ended(await job("other", gpus(2, "bob")));
    expect(runsOf("a").length).toBeLessThan(6);
    await ended(second);
    expect(mostAtOnce(runsOf("a"))).toBe(2);
  });

  it.each([[["rabbit"]], [trio]])("names no obstacle while %j claims a task", async (names) => {
    const { job, find, pass } = await start(names, capped);
    let task = await job("a", { ...gpus(2), tags: ["rabbit"] });
    for (; task.state !== "RUNNING"; task = await find(task)) {
      expect(task.reason).toBeNull();
      await pass(1);
    }
  });

  it("does not let an owner's small tasks starve their large one", async () => {
    const { job, pass, labels, ended } = await start(["rabbit"], { ...capped, ...cards(4) });
    await job("a", gpus(1));
    await pass(1_000);
    const large = await job("large", gpus(2));
    await pass(10);
    await job("b", { ...gpus(1), ...range(50) });
    await ended(large);
    expect(labels().slice(0, 2)).toEqual(["a", "large"]);
  });

  it("passes over the owner's tasks that wait for a busy node", async () => {
    const { job, ended, started } = await start(["rabbit", "otter"], capped);
    await job("long", { ...gpus(2, "bob"), tags: ["otter"] });
    await started("long");
    await job("a", { ...gpus(2), tags: ["otter"] });
    expect((await ended(await job("b", gpus(1)))).state).toBe("SUCCESS");
  });

  it("leaves a pool's permits to other owners", async () => {
    const { job, ended, apply, pass, runsOf } = await start(["rabbit"], { gpusPerOwner: 1 });
    await apply("pooled", 'command = "true"\n[concurrency]\nlimit = 2');
    await job("long", { ...gpus(1), ...range(5), type: "pooled" });
    await pass(1_000);
    await ended(await job("b", { ...gpus(1, "bob"), type: "pooled" }));
    expect(runsOf("long")).toHaveLength(1);
  });

  it("does not let two gangs on different nodes each reserve half of it", async () => {
    const node = (...tags) => ({ ...capped, ...cards(1), slots: 1, tags });
    const { ask, pass, reaches } = await startVirtualCluster({
      rabbit: node("east"),
      otter: node("east", "busy"),
      badger: node("west"),
      stoat: node("west", "busy"),
    });
    async function submit(tag, fields) {
      const environment = environmentOf(10_000, [0], false);
      const submission = { type: "plain", environment, tags: [tag], files: [], ...fields };
      await pass(1_000);
      return (await ask("rabbit", (control) => control.submit(submission, "test"))).task;
    }
    await submit("busy", range(2));
    await submit("east", { ...gpus(1), gang: 2 });
    const { id } = await submit("west", { ...gpus(1), gang: 2 });
    expect((await reaches("rabbit", id, "SUCCESS")).group.succeeded).toBe(2);
  });

  it("lets two gangs of one owner run in turn", async () => {
    const { job, ended } = await start([...trio, "stoat"], capped);
    const gang = { ...gpus(1), gang: 2 };
    const both = [await job("a", gang), await job("b", gang)];
    for (const each of both) expect((await ended(each)).state).toBe("SUCCESS");
  });

  it("spares preemptible tasks, and preempts nothing for a task that it holds back", async () => {
    const { job, fill, ended, runsOf, preemptions } = await start(trio, capped);
    await fill({ ...range(20), owner: "ada" });
    expect(runsOf("sweep")).toHaveLength(6);
    await ended(await job("a", { ...gpus(1), ...range(12) }));
    expect([await preemptions(), mostAtOnce(runsOf("a"))]).toEqual([2, 2]);
  });
});

describe("preemption", () => {
  it.each([
    ["one GPU", gpus(1), 1],
    ["two GPUs", gpus(2), 2],
    ["an array", { ...gpus(1), ...range(3) }, 3],
    ["shares of one GPU", { ...gpus(0.5), ...range(2) }, 1],
    ["a gang", { ...gpus(1), gang: 2 }, 2],
    ["only a free slot", {}, 0],
  ])("stops no more than is needed for %s", async (_, fields, count) => {
    const { job, fill, ended, pass, preemptions, find } = await start(trio);
    const sweep = await fill(range(20));
    expect((await ended(await job("a", fields))).state).toBe("SUCCESS");
    await pass(5_000);
    expect(await preemptions()).toBe(count);
    expect((await find(sweep)).group).toMatchObject({ running: 6, failed: 0, cancelled: 0 });
  });

  it.each([
    ["an ordinary task", { preemptible: false }, { ...gpus(1), priority: 9 }],
    ["for a lower priority", {}, { ...gpus(1), priority: -1 }],
    ["for another preemptible task", {}, { ...idle, priority: 9 }],
    ["if that would not be enough", {}, gpus(2)],
  ])("never stops %s", async (_, running, waiting) => {
    const { job, fill, pass, find, labels } = await start();
    await job("long", gpus(1, "bob"));
    const sweep = await fill(running);
    await job("a", waiting);
    await pass(30_000);
    expect(await find(sweep)).toMatchObject({ state: "RUNNING", attempt: 1 });
    expect(labels()).toEqual(["long", "sweep"]);
  });

  it("does not plan a gang's second member on the node of its first", async () => {
    const { job, fill, pass, runsOf } = await start(["rabbit", "otter"]);
    await fill({ ...gpus(2), tags: ["otter"] });
    await job("a", { ...gpus(1), gang: 2 });
    await pass(5_000);
    expect(runsOf("a")).toHaveLength(2);
  });

  it("says so if the task saved nothing, or expires before it resumes", async () => {
    const { job, fill, ended, machines } = await start();
    const victim = await fill({
      ...gpus(2),
      expires: Math.round(machines.rabbit.clock.now()) + 1_000,
    });
    await ended(await job("a", gpus(1)));
    expect(await ended(victim)).toMatchObject({
      state: "EXPIRED",
      reason: expect.stringContaining("preempted"),
      attempts: [{ reason: expect.stringContaining("no checkpoint") }],
    });
  });

  it("frees a slot too, and uses none of the task's retries", async () => {
    const { job, fill, ended, pass, script } = await start(["rabbit"], { slots: 1 });
    script.sweep = { runMs: 20_000, exits: [1] };
    const sweep = await fill({ retries: 1 });
    for (const name of ["a", "b"]) {
      await ended(await job(name));
      await pass(1_000);
    }
    const causes = (await ended(sweep)).attempts.map(({ cause }) => cause);
    expect(causes).toEqual(["preempted", "preempted", "exit-code", "exit-code"]);
  });

  it("returns a member to an array that limits its failures and its places", async () => {
    const { job, fill, ended, script, preemptions } = await start();
    script.sweep = { runMs: 10_000 };
    const sweep = await fill(range(4, { maxParallel: 2, maxFailures: 1 }));
    await job("a", gpus(2));
    expect([(await ended(sweep)).group.succeeded, await preemptions()]).toEqual([4, 2]);
  });

  it("stops no further task for the cleanup of a victim", async () => {
    const { job, fill, apply, pass, script, preemptions, runsOf } = await start();
    await apply("tidy", 'command = "sweep"\n[cleanup]\ncommand = "a"');
    script.sweep = { runMs: 600_000, isDeaf: true };
    await fill({ type: "tidy", resources: {}, environment: {}, ...range(6) });
    await job("b");
    await pass(40_000);
    expect([await preemptions(), runsOf("a").length]).toEqual([1, 1]);
  });

  /** The victim ignores SIGTERM, and is in its grace period. */
  async function stopping(fields = {}) {
    const cluster = await start(trio);
    const { job, fill, find, until, script } = cluster;
    script.sweep = { runMs: 600_000, isDeaf: true };
    const victim = await fill({ ...gpus(2), tags: ["otter"], ...fields });
    const task = await job("a", { ...gpus(1, "bob"), tags: ["otter"] });
    await until("the stop begins", async () => (await find(victim)).cause === "preempting");
    return { ...cluster, victim, task };
  }

  it("explains both sides on another node, and survives a restart", async () => {
    const { victim, task, find, restartAll, reaches } = await stopping();
    expect((await find(task)).reason).toContain(`${victim.id.slice(0, 8)} on otter`);
    await restartAll();
    await reaches("rabbit", task.id, "RUNNING");
    const { reason } = await reaches("rabbit", victim.id, "WAITING");
    expect(reason).toContain(`preempted by task ${task.id.slice(0, 8)}`);
    expect((await reaches("rabbit", victim.id, "RUNNING")).attempt).toBe(2);
  });

  it("yields to a cancel during the grace period", async () => {
    const { victim, at, ended } = await stopping();
    await at((control) => control.cancel(victim.id));
    expect(await ended(victim)).toMatchObject({ state: "STOPPED", cause: "cancelled", attempt: 1 });
  });

  it("is named as the cause if the task was given up meanwhile", async () => {
    const { victim, machines, start: boot, reaches } = await stopping({ onLost: "skip" });
    machines.otter.killDaemon();
    await reaches("rabbit", victim.id, "SKIPPED");
    await boot("otter");
    expect((await reaches("rabbit", victim.id, "STOPPED")).cause).toBe("preempted");
  });

  it("leaves an attempt whose end is not confirmed to on_lost", async () => {
    const { victim, machines, start: boot, ended, runsOf } = await stopping();
    machines.otter.cutPower();
    machines.otter.restorePower();
    await boot("otter");
    expect([(await ended(victim)).state, runsOf("sweep").length]).toEqual(["LOST", 1]);
  });
});
