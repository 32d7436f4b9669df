/**
 * Goal: the members of a gang start together on distinct nodes or not at all, and end together.
 * Method: whole engines in virtual time. test/sim mixes gangs and faults at random.
 *
 * @module-tag smoke
 */
import { describe, expect, test } from "vitest";

import { after, mostAtOnce, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const four = [...trio, "vole"];

/** Nodes with one slot each, and helpers that act on gangs. */
async function startCluster(names = trio) {
  const cluster = await startGroupCluster(names, { slots: 1 });
  const { script, job, started, until, find, list } = cluster;
  return {
    ...cluster,
    start(node: string) {
      cluster.machines[node].restorePower();
      return cluster.start(node);
    },
    /** Keeps the slot of this node busy. */
    async occupy(node: string, runMs = 3_600_000) {
      script[`on-${node}`] = { runMs };
      const task = await job(`on-${node}`, { tags: [node] });
      await started(`on-${node}`);
      return task;
    },
    says: (task, reason: RegExp, node?: string) =>
      until(`the reason is ${reason}`, async () => reason.test((await find(task, node)).reason)),
    holders: async ({ id }) =>
      (await list({ parent: id, states: ["CLAIMED"] })).map(({ node }) => node),
    cancel: ({ id }) => cluster.at((control) => control.cancel(id)),
  };
}

test("the members start together on distinct nodes, and know each other", async () => {
  const { job, ended, runs } = await startGroupCluster();
  const gang = await ended(await job("g", { gang: 3 }));
  expect(gang).toMatchObject({ state: "SUCCESS", group: { succeeded: 3, gang: { tries: 1 } } });
  const { hosts } = gang.group.gang;
  expect([new Set(hosts).size, new Set(runs.map(({ node }) => node)).size]).toEqual([3, 3]);
  const seen = runs.map(({ environment: { BLANKET_RANK, BLANKET_SIZE, BLANKET_HOSTS } }) =>
    [BLANKET_RANK, BLANKET_SIZE, BLANKET_HOSTS].join(" "),
  );
  expect(seen.toSorted()).toEqual([0, 1, 2].map((rank) => `${rank} 3 ${hosts.join(",")}`));
});

test("a gang of one runs on a node without peers", async () => {
  const { job, ended } = await startGroupCluster(["rabbit"]);
  expect((await ended(await job("g", { gang: 1 }))).state).toBe("SUCCESS");
});

test("no member starts while a node is busy, and why says so", async () => {
  const { occupy, job, says, cancel, ended, runsOf, at, holders } = await startCluster();
  const busy = await occupy("badger");
  const gang = await job("g", { gang: 3 });
  await says(gang, /^2 of 3 nodes have room; the slot on badger is busy$/);
  const why = await at((control) => control.why(gang.id));
  expect(why.task).toMatchObject({ state: "WAITING", group: { waiting: 3, running: 0 } });
  expect([runsOf("g"), await holders(gang)]).toEqual([[], []]);
  await cancel(busy);
  expect((await ended(gang)).state).toBe("SUCCESS");
});

test("a gang with too few nodes warns, holds nothing, and starts once there are enough", async () => {
  const { at, says, job, ended, holders, occupy, machines, start, cancel } = await startCluster();
  const submission = { type: "plain", environment: {}, tags: [], files: [], gang: 4 };
  const { task, warnings } = await at((control) => control.submit(submission, "test"));
  expect(warnings).toEqual(["the gang needs 4 nodes, but only 3 can run it"]);
  await says(task, /needs 4 nodes/);

  const busy = await occupy("badger");
  const gang = await job("g", { gang: 3 });
  await says(gang, /^2 of 3/);
  machines.badger.killDaemon();
  await says(gang, /needs 3 nodes, but only 2/);
  expect((await ended(await job("other"))).state).toBe("SUCCESS");
  expect([await holders(task), await holders(gang)]).toEqual([[], []]);
  await start("badger");
  await cancel(busy);
  expect((await ended(gang)).state).toBe("SUCCESS");
});

test("gangs that compete for the same nodes run one after another", async () => {
  const { job, ended, runs, script } = await startCluster();
  const gangs = [];
  for (let number = 0; number < 6; number += 1) {
    script[`g${number}`] = { runMs: 500 };
    gangs.push(await job(`g${number}`, { gang: 3 - (number % 2) }, trio[number % 3]));
  }
  for (const gang of gangs) expect((await ended(gang)).state).toBe("SUCCESS");
  expect(runs.map(({ label }) => label[1]).join("")).toBe("000112223344455");
});

test("a gang of higher priority takes the room of one that has not started", async () => {
  const { occupy, job, says, ended, cancel, runs } = await startCluster();
  const busy = await occupy("badger");
  const low = await job("low", { gang: 3 });
  await says(low, /^2 of 3/);
  const high = await job("high", { gang: 3, priority: 5 });
  await says(high, /^2 of 3/);
  await says(low, new RegExp(`kept for task ${high.id.slice(0, 8)}`));
  await cancel(busy);
  expect((await ended(low)).group).toMatchObject({ succeeded: 3, gang: { tries: 1 } });
  expect(runs.map(({ label }) => label[0]).join("")).toBe("ohhhlll");
});

test("a stream of ordinary tasks does not starve a gang", async () => {
  const { job, script, pass, find } = await startCluster();
  script.small = { runMs: 1_000 };
  let gang;
  for (let number = 0; number < 50; number += 1) {
    await job("small", {}, trio[number % 3]);
    if (number === 8) gang = await job("g", { gang: 3 });
    await pass(150);
  }
  expect((await find(gang)).state).toBe("SUCCESS");
});

test("a gang that is paused, cancelled or expired gives its slots back", async () => {
  const { occupy, job, says, at, until, holders, cancel, ended, machines, runsOf } =
    await startCluster();
  await occupy("badger");
  const isFree = (gang) => until("it holds nothing", async () => !(await holders(gang)).length);
  const gang = await job("g", { gang: 3 });
  await says(gang, /^2 of 3/);
  const [member] = await at((control) =>
    control.list({ parent: gang.id }, { limit: 1, offset: 0 }),
  );
  await expect(at((control) => control.pause(member.id))).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
    details: { parent: gang.id },
  });
  for (const { id } of [gang, member]) {
    const edit = at((control) => control.edit(id, { priority: 1 }));
    await expect(edit).rejects.toThrow(/cancel .*and (submit it again|pass the changes)/);
  }
  await at((control) => control.pause(gang.id));
  await isFree(gang);
  await at((control) => control.resume(gang.id));
  await says(gang, /^2 of 3/);
  expect((await cancel(gang)).state).toBe("STOPPED");

  const late = await job("g", { gang: 3, expires: machines.rabbit.clock.now() + 5_000 });
  await says(late, /^2 of 3/);
  expect(await ended(late)).toMatchObject({ state: "EXPIRED", startedAt: null });
  await isFree(late);
  expect(runsOf("g")).toEqual([]);
});

test("if one member fails the others are stopped, and a retry reruns all", async () => {
  const { job, script, ended, retry, runs, members } = await startCluster();
  script["g/1"] = { exits: [3], runMs: 1_000 };
  script["g/2"] = { runMs: 3_600_000 };
  const gang = await ended(await job("g", { gang: 3 }));
  expect(gang).toMatchObject({ state: "ERROR", group: { succeeded: 1, failed: 1, cancelled: 1 } });
  expect(gang.reason).toMatch(/^rank 1 on \w+ exited with code 3/);
  const [member] = await members(gang);
  await expect(retry(member)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
  script["g/1"] = script["g/2"] = {};
  expect((await ended(await retry(gang))).group).toMatchObject({ succeeded: 3, failed: 0 });
  expect([runs.length, (await members(gang, { retried: false })).length]).toEqual([6, 3]);
});

test("retries apply to the whole gang", async () => {
  const { job, script, ended, runs } = await startCluster();
  script["g/0"] = { exits: [1] };
  const gang = await ended(await job("g", { gang: 2, retries: 2 }));
  expect(gang).toMatchObject({ state: "ERROR", group: { gang: { tries: 3 } } });
  expect(runs.map(({ environment }) => environment["BLANKET_GANG_TRY"]).join("")).toBe("112233");
});

describe("before the start, the gang assembles again", () => {
  test.each(["killDaemon", "cutPower"])("elsewhere after %s", async (fault) => {
    const { occupy, job, says, machines, ended, cancel, start, pass, runsOf } =
      await startCluster(four);
    const busy = [await occupy("badger"), await occupy("vole")];
    const gang = await job("g", { gang: 3 });
    await says(gang, /^2 of 3/);
    machines.otter[fault]();
    await says(gang, /^1 of 3/);
    for (const task of busy) await cancel(task);
    expect((await ended(gang)).state).toBe("SUCCESS");
    await start("otter");
    await pass(5_000);
    const nodes = runsOf("g").map(({ node }) => node);
    expect(nodes.toSorted()).toEqual(["badger", "rabbit", "vole"]);
  });

  test.each(["killDaemon", "cutPower"])("when the node is back at once after %s", async (fault) => {
    const { occupy, job, says, machines, ended, cancel, start, pass, runsOf } =
      await startCluster();
    const busy = await occupy("badger");
    const gang = await job("g", { gang: 3 });
    await says(gang, /^2 of 3/);
    machines.otter[fault]();
    await start("otter");
    await pass(3_000);
    await cancel(busy);
    expect([(await ended(gang)).state, runsOf("g").length]).toEqual(["SUCCESS", 3]);
  });
});

test("a node that is cut off does not keep its slot for a gang", async () => {
  const { occupy, job, says, weather, ended } = await startCluster();
  await occupy("badger");
  await says(await job("g", { gang: 3 }), /^2 of 3/);
  for (const other of ["rabbit", "badger"]) {
    weather.cut("otter", other);
    weather.cut(other, "otter");
  }
  expect((await ended(await job("own", {}, "otter"), "otter")).state).toBe("SUCCESS");
});

describe("after the start", () => {
  async function startGang(names: string[], fields = {}) {
    const cluster = await startCluster(names);
    cluster.script.g = { runMs: 100_000 };
    const gang = await cluster.job("g", { gang: 3, ...fields });
    await cluster.until("all start", async () => cluster.runs.length === 3);
    const victim = cluster.runs.find(({ node }) => node !== "rabbit").node;
    await cluster.pass(1_000);
    return { ...cluster, gang, victim };
  }

  test("a restart of a daemon changes nothing", async () => {
    const { machines, victim, start, ended, gang, runs } = await startGang(trio);
    machines[victim].killDaemon();
    await start(victim);
    expect([(await ended(gang)).state, runs.length]).toEqual(["SUCCESS", 3]);
  });

  test("the loss of a node fails the gang, and a retry waits for its member", async () => {
    const { machines, victim, ended, gang, retry, says, start, script, runs } = await startGang(
      four,
      { retries: 1 },
    );
    machines[victim].cutPower();
    const failed = await ended(gang);
    expect(failed).toMatchObject({ state: "ERROR", group: { failed: 1, cancelled: 2 } });
    expect(failed.reason).toContain(`on ${victim} was lost`);
    expect(failed.reason).toContain("may still be running");
    script.g = {};
    await says(await retry(gang), /unreachable/);
    expect(runs.length).toBe(3);
    await start(victim);
    expect([(await ended(gang)).state, runs.length]).toEqual(["SUCCESS", 6]);
  });

  test("with rerun, the whole gang runs again without the lost node", async () => {
    const { machines, victim, ended, gang, script, runs } = await startGang(four, {
      onLost: "rerun",
    });
    machines[victim].cutPower();
    script.g = {};
    expect([(await ended(gang)).state, runs.length]).toEqual(["SUCCESS", 6]);
  });
});

test("a gang can be a step, and passes on its outputs", async () => {
  const { workflow, script, ended, started, read, submit } = await startGroupCluster();
  script.train = { files: { "model.txt": "weights" } };
  const run = await workflow(`[steps]
train = { command = "train", gang = 2, outputs = ["model.txt"] }
report = { command = "report", needs = ["train"] }`);
  expect(await read(await started("report"), "inputs/train/1/model.txt")).toBe("weights");
  expect((await ended(run)).state).toBe("SUCCESS");
  await expect(submit({ type: "flow", gang: 2 })).rejects.toMatchObject({
    details: { field: "gang" },
  });
});

test("a gang can wait for a task", async () => {
  const { job, ended, labels } = await startGroupCluster();
  await ended(await job("g", { gang: 2, ...after("success", await job("first")) }));
  expect(labels().toSorted()).toEqual(["first", "g/0", "g/1"]);
});

test("gangs that share a pool take turns, and one that exceeds its limit is refused", async () => {
  const { apply, job, ended, runs, script } = await startGroupCluster();
  // The second gang starts beside the first one's slow member, and the third must wait for it.
  for (const node of trio) script[`${node}/1`] = { runMs: 10_000 };
  await apply("licensed", `command = "true"\nconcurrency = { limit = 3 }`);
  await expect(job("g", { type: "licensed", gang: 4 })).rejects.toMatchObject({
    details: { field: "gang" },
  });
  const gangs = [];
  for (const node of trio) gangs.push(await job(node, { type: "licensed", gang: 2 }, node));
  for (const gang of gangs) expect((await ended(gang)).state).toBe("SUCCESS");
  expect([runs.length, mostAtOnce(runs)]).toEqual([6, 3]);
});

test("the next try waits for the cleanups of the last one", async () => {
  const { apply, submit, script, ended, runs, find } = await startGroupCluster();
  await apply("messy", `command = "work"\ncleanup = { command = "tidy" }`);
  Object.assign(script, { work: { exits: [1] }, tidy: { runMs: 10_000 } });
  const gang = await ended(await submit({ type: "messy", gang: 1, retries: 1 }));
  const [, cleanup, second] = runs;
  expect([cleanup.label, second.startedAt >= cleanup.endsAt]).toEqual(["tidy/0", true]);
  const { BLANKET_RANK, BLANKET_SIZE, BLANKET_HOSTS, BLANKET_GANG_TRY } = runs[0].environment;
  const shared = { BLANKET_RANK, BLANKET_SIZE, BLANKET_HOSTS, BLANKET_GANG_TRY };
  expect(cleanup.environment).toMatchObject(shared);
  expect((await find(cleanup)).name).toContain(`rank 0 of ${gang.id.slice(0, 8)}`);
});

test("external workers take the members of a gang, also if one comes late", async () => {
  const { machines, at, job, pass, list } = await startGroupCluster();
  const ranks = [];
  const workers = [];
  for (const node of ["otter", "badger"]) {
    const [{ id }] = await at((control) => control.addExternalWorkers(["far"], 1, 600_000), node);
    workers.push(async () => {
      const signal = new AbortController().signal;
      let work;
      while (work === undefined)
        work = await machines[node].ask((control) => control.claimTask(id, signal));
      ranks.push(work.environment["BLANKET_RANK"]);
    });
  }
  void workers[0]();
  const gang = await job("g", { gang: 2, tags: ["far"] });
  await pass(120_000);
  const members = await list({ parent: gang.id });
  expect([ranks, members.every(({ attempt }) => attempt < 7)]).toEqual([[], true]);
  void workers[1]();
  await pass(5_000);
  expect(ranks.toSorted((a, b) => a - b)).toEqual(["0", "1"]);
});
