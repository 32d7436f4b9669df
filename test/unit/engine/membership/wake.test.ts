/**
 * Goal: waiting work wakes a machine with `wake_on_lan`, and no machine is woken in vain for long.
 * Method: whole engines in virtual time. A stand-in for the network card boots its machine.
 */
import { describe, expect, it } from "vitest";

import { parseCards, parseProcesses } from "../../../../src/core/gpu/smi.ts";
import { noCapacity } from "../../../../src/core/resources/room.ts";
import { createSimPower } from "../../../sim/host/sim-power.ts";
import { range } from "../../../support/group-cluster.ts";
import { startHomeCluster, waysOff } from "../../../support/home-cluster.ts";
import { smiAnswers } from "../../../support/nvidia-smi.ts";

const minuteMs = 60_000;
const desktop = (more = {}) => ({ sleeps: true, wakeOnLan: true, ...more });
const gpuDesktop = desktop({ capacity: { amounts: { gpus: 1 }, gpus: ["0"] } });
const onDesk = { tags: ["desk"] };

/** Every machine with the setting is off when this returns. */
async function startHome(members = { desk: desktop() }, how = "shutdown") {
  const packets = [];
  const deaf = new Set();
  const inhibitors = { held: 0, refusal: undefined as string | undefined, timeouts: 0 };
  let bootMs = 40_000;
  const bootAt = new Map();
  const all = Object.entries({ server: {}, ...members }).map(([name, { subnet, ...member }]) => {
    const onPacket = (to) => {
      packets.push({ from: name, to });
      if (!deaf.has(to) && !deaf.has(name) && !bootAt.has(to)) bootAt.set(to, passedMs + bootMs);
    };
    const power = { ...createSimPower(name, onPacket, subnet), inhibitSleep };
    return [name, { power, capacity: noCapacity, ...member }];
  });
  async function inhibitSleep() {
    if (inhibitors.refusal) throw new Error(inhibitors.refusal);
    if (inhibitors.timeouts > 0) {
      inhibitors.timeouts -= 1;
      throw new Error("Connection timed out");
    }
    let isHeld = true;
    inhibitors.held += 1;
    const release = () => {
      inhibitors.held -= Number(isHeld);
      isHeld = false;
    };
    return { isHeld: () => isHeld, release };
  }
  let passedMs = 0;
  const home = await startHomeCluster(Object.fromEntries(all));
  await home.pass(5_000);

  /** Unlike `pass`, it boots the machines that have heard a packet. */
  async function run(ms) {
    for (const end = passedMs + ms; passedMs < end; passedMs += 1_000) {
      await home.pass(1_000);
      for (const [name, at] of bootAt) {
        if (at > passedMs) continue;
        await home.turnOn(name);
        bootAt.delete(name);
      }
    }
  }

  if (how !== "none")
    for (const [name, { wakeOnLan }] of all) if (wakeOnLan) await home.turnOff(name, how);
  return {
    ...home,
    packets,
    deaf,
    inhibitors,
    run,
    setBootMs: (ms) => (bootMs = ms),
    woken: () => [...new Set(packets.map(({ to }) => to))],
    view: (name = "desk", via?) => home.at((control) => control.node(name), via),
    why: ({ id }) => home.at((control) => control.why(id)),
  };
}

describe("a waiting task", () => {
  it.each(waysOff)("wakes the only machine that can run it at once, after a %s", async (how) => {
    const home = await startHome({ desk: gpuDesktop }, how);
    const task = await home.job("train", { resources: { gpus: 1 } });
    expect(task.reason).toMatch(/; desk will be woken for it$/);
    await home.run(3_000);
    expect(home.packets).toEqual([{ from: "server", to: "desk" }]);
    expect(await home.why(task)).toMatchObject({
      summary: expect.stringMatching(/; waking desk$/),
      nodes: [{ node: "server" }, { node: "desk", reason: "is being woken" }],
    });
    await home.run(70_000);
    expect(await home.find(task)).toMatchObject({ state: "SUCCESS", node: "desk" });
    expect((await home.view()).wakeOnLan).toMatchObject({ state: "ready", sender: "server" });
  });

  it("waits half a minute for a busy machine, and then wakes one of two", async () => {
    const home = await startHome({ server: { slots: 1 }, desk: desktop(), spare: desktop() });
    home.script.busy = { runMs: 10 * minuteMs };
    await home.job("busy");
    const task = await home.job("next");
    await home.run(28_000);
    expect(home.packets).toEqual([]);
    await home.run(3 * minuteMs);
    expect(await home.find(task)).toMatchObject({ state: "SUCCESS", node: "desk" });
    expect(home.woken()).toEqual(["desk"]);
  });

  it("wakes further machines while an array still waits", async () => {
    const home = await startHome({ desk: desktop(), spare: desktop() });
    home.script.sweep = { runMs: 10 * minuteMs };
    await home.job("sweep", range(8));
    await home.run(4 * minuteMs);
    expect(new Set(home.runsOf("sweep").map(({ node }) => node)).size).toBe(3);
  });

  it("wakes as many machines as its gang lacks", async () => {
    const home = await startHome({ a: desktop(), b: desktop(), c: desktop() });
    const gang = await home.job("ddp", { gang: 3 });
    await home.run(2 * minuteMs);
    expect((await home.find(gang)).state).toBe("SUCCESS");
    expect(home.woken()).toEqual(["a", "b"]);
  });

  it("wakes a machine although its pool has granted it nothing yet", async () => {
    const home = await startHome();
    await home.apply("limited", 'command = "x"\ntags = ["desk"]\n[concurrency]\nlimit = 1\n');
    await home.turnOn("desk");
    await home.pass(5_000);
    await home.turnOff("desk");
    const task = await home.submit({ type: "limited" });
    await home.run(70_000);
    expect((await home.find(task)).state).toBe("SUCCESS");
  });

  it.each([
    ["is preemptible", { ...onDesk, preemptible: true }],
    ["needs another machine", { tags: ["elsewhere"] }],
    ["is not due yet", { ...onDesk, notBefore: 4e12 }],
  ])("wakes nothing if it %s", async (_, fields) => {
    const home = await startHome();
    await home.job("job", fields);
    await home.run(minuteMs);
    expect(home.packets).toEqual([]);
  });

  it("does not wake a cordoned machine, though a user can", async () => {
    const home = await startHome(undefined, "none");
    await home.at((control) => control.cordon("desk", true));
    await home.turnOff("desk");
    const task = await home.job("job", onDesk);
    await home.run(minuteMs);
    expect(home.packets).toEqual([]);
    expect((await home.why(task)).nodes[1].reason).toContain("cordoned");
    await home.at((control) => control.wake("desk"));
    expect(home.woken()).toEqual(["desk"]);
  });
});

it("a type that only a sleeping machine has is refused with the remedy", async () => {
  const home = await startHome({ server: { types: [] }, desk: desktop() });
  await expect(home.job("job")).rejects.toMatchObject({
    code: "TYPE_UNKNOWN",
    message: expect.stringMatching(/^only desk has .*blanket apply/),
  });
});

describe("the sender", () => {
  it("is one node on the subnet, and every node reports its try", async () => {
    const home = await startHome({ server: { subnet: "cloud" }, a: {}, b: {}, desk: desktop() });
    const events = [];
    await home.at(async (control) => {
      const { signal } = new AbortController();
      const stream = await control.events(new Set(["node:waking"]), undefined, signal);
      void (async () => {
        for await (const each of stream) events.push(each);
      })();
    });
    await home.job("job", onDesk);
    await home.run(20_000);
    expect(new Set(home.packets.map(({ from }) => from))).toEqual(new Set(["a"]));
    expect((await home.view()).wakeOnLan).toMatchObject({ state: "waking", sender: "a" });
    expect(JSON.stringify(events).match(/"node:waking","node":"desk"/g)).toHaveLength(1);
  });

  it("changes after a try that was not heard, and then stays", async () => {
    const home = await startHome({ server: {}, far: {}, desk: desktop() });
    home.deaf.add("far");
    const task = await home.job("job", onDesk);
    await home.run(22 * minuteMs);
    expect((await home.find(task)).state).toBe("SUCCESS");
    expect((await home.view()).wakeOnLan).toMatchObject({ state: "ready", sender: "server" });
  });

  it("takes a request from a node on another subnet", async () => {
    const home = await startHome({ server: { subnet: "cloud" }, near: {}, desk: desktop() });
    await home.at((control) => control.wake("desk"));
    await home.at((control) => control.wake("desk"));
    expect(home.packets).toEqual([{ from: "near", to: "desk" }]);
  });

  it("is missing if no live node is on the subnet", async () => {
    const home = await startHome({ desk: desktop({ subnet: "attic" }) });
    expect((await home.view()).wakeOnLan).toMatchObject({ state: "no-sender", sender: null });
    await expect(home.at((control) => control.wake("desk"))).rejects.toMatchObject({
      code: "TRANSITION_ILLEGAL",
    });
  });

  it("still knows the machine after its own restart", async () => {
    const home = await startHome();
    await home.stop("server");
    await home.start("server");
    const task = await home.job("job", onDesk);
    await home.run(2 * minuteMs);
    expect((await home.find(task)).state).toBe("SUCCESS");
  });
});

describe("a machine that does not come", () => {
  it(
    "gets fewer than 100 packets in a day, and other work goes on",
    { tags: "smoke" },
    async () => {
      const home = await startHome();
      home.deaf.add("desk");
      await home.job("stuck", onDesk);
      await home.addSchedule("hourly", { when: "@every 1h" });
      await home.pass(24 * 60 * minuteMs);
      expect(home.packets).toHaveLength(45);
      expect(home.runsOf("hourly")).toHaveLength(24);
    },
  );

  it("is left alone until someone asks for it, or has turned it on", async () => {
    const home = await startHome();
    home.deaf.add("desk");
    const task = await home.job("job", onDesk);
    await home.run(6 * minuteMs);
    expect(home.packets).toHaveLength(5);
    expect((await home.why(task)).summary).toMatch(/; desk did not answer .* for 1[45]m$/);
    await home.at((control) => control.wake("desk"));
    await home.run(6 * minuteMs);
    expect(home.packets).toHaveLength(10);
    await home.turnOn("desk");
    await home.pass(5_000);
    expect((await home.view()).wakeOnLan).toMatchObject({ state: "no-answer", pausedUntil: null });
  });

  it("is replaced by another that can run the task", async () => {
    const home = await startHome({ a: desktop(onDesk), b: desktop(onDesk) });
    home.deaf.add("a");
    const task = await home.job("job", onDesk);
    await home.run(7 * minuteMs);
    expect(await home.find(task)).toMatchObject({ state: "SUCCESS", node: "b" });
  });
});

it("a machine that comes and takes nothing is left alone, except for other tasks", async () => {
  const game = { processes: [{ pid: 7, mib: 5_000, name: "/bin/game" }] };
  const { cards, processes } = smiAnswers([game]);
  const reading = {
    kind: "listed",
    cards: parseCards(cards),
    processes: parseProcesses(processes),
  };
  const gpus = { read: async () => reading };
  const home = await startHome({ desk: { ...gpuDesktop, gpus, gpuBusyMemoryBytes: 1e9 } });
  const task = await home.job("train", { resources: { gpus: 1 } });
  await home.run(6 * minuteMs);
  expect((await home.view()).wakeOnLan.state).toBe("took-nothing");
  await home.turnOff("desk");
  const sent = home.packets.length;
  await home.run(5 * minuteMs);
  expect(home.packets).toHaveLength(sent);
  expect((await home.why(task)).nodes[1].reason).toMatch(/^was woken, but took no task/);
  const other = await home.job("backup", onDesk);
  await home.run(minuteMs);
  expect((await home.find(other)).state).toBe("SUCCESS");
});

describe("a scheduled run", () => {
  const nightly = { when: "@every 10m", catchUp: "none" };

  it.each([{}, { nodes: 1 }, { nodes: "all" }])(
    "with %j neither fails, expires nor is stuck during a slow boot",
    async (fields) => {
      const home = await startHome();
      home.setBootMs(4 * minuteMs);
      await home.addSchedule("nightly", { ...nightly, ...fields }, onDesk);
      for (let looks = 0; looks < 90; looks += 1) {
        await home.run(10_000);
        expect(await home.at((control) => control.schedule("nightly"))).toMatchObject({
          cause: null,
        });
      }
      expect(home.runsOf("nightly")).toHaveLength(1);
    },
  );

  it("expires after the try, and its schedule is in trouble", async () => {
    const home = await startHome();
    home.deaf.add("desk");
    await home.addSchedule("nightly", nightly, onDesk);
    await home.run(18 * minuteMs);
    expect((await home.list({})).map(({ state }) => state)).toEqual(["EXPIRED"]);
    expect((await home.at((control) => control.schedule("nightly"))).cause).toBe("missed");
  });
});

describe("a machine that sleeps", () => {
  it("is neither kept awake nor woken by a service", async () => {
    const home = await startHome(undefined, "none");
    home.script.agent = { runMs: 60 * minuteMs };
    await home.addSchedule("agent", { when: "@always", nodes: "all" }, onDesk);
    await home.started("agent");
    await home.pass(10_000);
    expect(home.inhibitors.held).toBe(0);
    await home.turnOff("desk");
    await home.addSchedule("single", { when: "@always" }, onDesk);
    await home.run(2 * minuteMs);
    expect(home.packets).toEqual([]);
  });

  it("inhibits sleep only while it runs a task", async () => {
    const home = await startHome({ desk: { sleeps: true } });
    home.script.train = { runMs: minuteMs };
    await home.job("elsewhere", { tags: ["server"] });
    await home.pass(2_000);
    expect(home.inhibitors.held).toBe(0);
    await home.job("train", onDesk);
    await home.pass(55_000);
    expect(home.inhibitors.held).toBe(1);
    await home.pass(15_000);
    expect(home.inhibitors.held).toBe(0);
  });

  it("reports a refusal to the others until logind allows it", async () => {
    const home = await startHome({ desk: { sleeps: true } });
    home.inhibitors.refusal = "Access denied";
    await home.stop("desk");
    await home.start("desk");
    await home.pass(5_000);
    expect((await home.view()).inhibitorProblem).toBe("Access denied");
    home.inhibitors.refusal = undefined;
    await home.pass(minuteMs);
    expect(await home.view()).not.toHaveProperty("inhibitorProblem");
  });

  it("asks logind again after one failure, and does not report it", async () => {
    const home = await startHome({ desk: { sleeps: true } });
    home.inhibitors.timeouts = 1;
    home.script.train = { runMs: minuteMs };
    await home.job("train", onDesk);
    await home.pass(5_000);
    expect(home.inhibitors).toMatchObject({ held: 1, timeouts: 0 });
    expect(await home.view()).not.toHaveProperty("inhibitorProblem");
  });

  it("leaves the end of a success's log behind, and its files name it as wakeable", async () => {
    const home = await startHome(undefined, "none");
    const { id } = await home.ended(await home.job("job", onDesk));
    await home.pass(2_000);
    await home.turnOff("desk");
    expect((await home.find({ id })).copies).toEqual([
      { node: "desk", holds: "all" },
      { node: "server", holds: "tail" },
    ]);
    await expect(home.at((control) => control.result(id, ""))).rejects.toMatchObject({
      code: "NODE_AWAY",
      details: { wakeable: "desk" },
    });
  });
});
