/**
 * Goal: nothing depends on a machine with `sleeps`, except the tasks that it runs and their files.
 * Method: a server and two desktops, as whole engines in virtual time.
 */
import { describe, expect, it } from "vitest";

import { after, range } from "../../../support/group-cluster.ts";
import { serverWithDesktops, startHomeCluster, waysOff } from "../../../support/home-cluster.ts";

const desks = ["desk1", "desk2"];
const onServer = (count) => Array.from({ length: count }, () => "server");

describe("while the desktops are off", () => {
  it.each(waysOff)("the server's work goes on after a %s", async (how) => {
    const home = await startHomeCluster({ ...serverWithDesktops, server: { slots: 3 } });
    home.script.array = { runMs: 5_000 };
    home.script.long = { runMs: 90_000 };
    await home.addSchedule("backup", {}, {}, "desk1");
    const tags = ["server"];
    const long = await home.job("long", { tags, onLost: "rerun" }, "desk2");
    await home.pass(500);
    expect(home.labels()).toContain("long");
    const array = await home.job("array", { ...range(16, { maxParallel: 1 }), tags }, "desk1");
    for (const desk of desks) await home.turnOff(desk, how);
    expect(home.runsOf("backup").length).toBeGreaterThanOrEqual(30);
    expect((await home.ended(array)).state).toBe("SUCCESS");
    expect(await home.ended(long)).toMatchObject({ state: "SUCCESS", attempt: 1 });
    await home.setSecret("KEY");
    await home.at((control) => control.removeSchedule("backup"));
    expect(home.machines.server.metrics().gaugeValue("nodes_unreachable")).toBe(0);
  });

  it("a schedule for every node has not missed them", async () => {
    const home = await startHomeCluster();
    await home.turnOff("desk1");
    await home.addSchedule("trim", { nodes: "all" });
    expect(new Set(await home.ticksIn("trim", 6_000))).toEqual(new Set(["server", "desk2"]));
    const view = await home.at((control) => control.schedule("trim"));
    expect(JSON.stringify(view)).not.toContain("desk1");
  });

  it("a task that needs one of them names it, and runs when it is back", async () => {
    const home = await startHomeCluster();
    for (const desk of desks) await home.turnOff(desk, "shutdown");
    const task = await home.job("render", { tags: ["desk2"] });
    expect(task).toMatchObject({
      cause: "no-node",
      reason: expect.stringContaining("when desk2 wakes"),
    });
    await home.turnOn("desk2");
    expect((await home.ended(task)).state).toBe("SUCCESS");
  });

  it("the server has their outputs, their copies and the files submitted there", async () => {
    const home = await startHomeCluster({
      server: {},
      desk1: { sleeps: true, retention: { copies: 2 } },
      desk2: { sleeps: true },
    });
    const builds = [];
    for (const name of ["a", "b", "c", "d", "e"]) {
      home.script[name] = { files: { out: name } };
      builds.push(await home.ended(await home.job(name, { tags: ["desk1"], outputs: ["out"] })));
    }
    await home.pass(3_000);
    const files = [await home.upload("in", "text", "desk1")];
    const notBefore = home.machines.server.clock.now() + 70_000;
    await home.job("ship", { ...after("success", ...builds), files, notBefore }, "desk1");
    for (const desk of desks) await home.turnOff(desk);
    const ship = await home.started("ship");
    expect(await home.read(ship, "in")).toBe("text");
    for (const { id, name } of builds) {
      expect(await home.read(ship, `inputs/${name}/out`)).toBe(name);
      expect(await home.read({ node: "server", id }, "out")).toBe(name);
    }
  });

  it("a rerun task that one of them had accepted and started runs again", async () => {
    const home = await startHomeCluster();
    home.script.train = { runMs: 20_000 };
    const task = await home.job("train", { onLost: "rerun" }, "desk1");
    expect((await home.started("train")).node).toBe("desk1");
    await home.turnOff("desk1");
    expect(await home.ended(task)).toMatchObject({ state: "SUCCESS", attempt: 2 });
  });
});

describe("a scheduled run", () => {
  it.each([
    ["a task", {}, {}],
    ["an array", {}, range(2)],
    ["a task for one node", { nodes: 1 }, {}],
  ])("of %s stays on the server", async (_, fields, task) => {
    const home = await startHomeCluster();
    await home.addSchedule("job", fields, task);
    expect(new Set(await home.ticksIn("job", 20_000))).toEqual(new Set(["server"]));
  });

  it("goes to a desktop if it needs one, or if the server is full", async () => {
    const home = await startHomeCluster();
    await home.addSchedule("gpu", {}, { tags: ["desk1"] });
    expect(await home.ticksIn("gpu", 4_200)).toEqual(["desk1", "desk1"]);
    home.script.busy = { runMs: 60_000 };
    await home.job("busy", { ...range(2), tags: ["server"] });
    await home.started("busy/2");
    await home.addSchedule("job");
    expect(desks).toContain((await home.started("job")).node);
  });
});

describe("the votes", () => {
  it("leave members that get the setting later, and return if they lose it", async () => {
    const home = await startHomeCluster({ desk1: {}, server: {}, desk2: {} });
    async function restartDesks(sleeps) {
      for (const desk of desks) {
        await home.turnOff(desk, "shutdown");
        home.machines[desk].sleeps = sleeps;
        await home.turnOn(desk);
        await home.pass(10_000);
      }
    }
    await home.addSchedule("backup");
    await restartDesks(true);
    for (const desk of desks) await home.turnOff(desk);
    await home.stop("server");
    await home.start("server");
    await home.setSecret("KEY");
    expect(await home.ticksIn("backup", 10_000)).toEqual(onServer(5));
    expect(home.machines.server.metrics().gaugeValue("nodes_unreachable")).toBe(0);
    await restartDesks(false);
    expect(await home.votersOf("backup")).toHaveLength(3);
  });

  it("stay on a desktop only while it reaches no server", async () => {
    const home = await startHomeCluster();
    await home.turnOff("server");
    const own = await home.job("own", { onLost: "rerun" }, "desk1");
    expect((await home.ended(own)).state).toBe("SUCCESS");
    const submission = { type: "plain", environment: {}, tags: ["nowhere"], files: [] };
    const { task, warnings } = await home.at((control) => control.submit(submission, "test"));
    expect(warnings.join()).toMatch(/desk1, which sleeps.*server/);
    await home.turnOn("server");
    await home.pass(5_000);
    expect((await home.find(task)).voters).toEqual(["server"]);
  });

  it("ignore the setting if every member has it", async () => {
    const sleeps = { sleeps: true };
    const home = await startHomeCluster({ a: sleeps, b: sleeps, c: sleeps });
    expect((await home.job("job")).voters).toHaveLength(3);
  });

  it("go to the desktops if the only server is evacuated", async () => {
    const home = await startHomeCluster();
    await home.addSchedule("backup");
    await home.at((control) => control.evacuate(["server"]));
    await home.until("it is safe", async () => {
      return (await home.at((control) => control.evacuationProgress("server"))).isSafe;
    });
    await home.turnOff("server");
    expect(await home.ticksIn("backup", 10_000)).toHaveLength(5);
  });

  it("are recovered on a desktop, once every desktop is on", async () => {
    const home = await startHomeCluster();
    await home.addSchedule("backup");
    const notBefore = home.machines.server.clock.now() + 10_000;
    const task = await home.job("later", { notBefore });
    for (const name of ["server", "desk2"]) await home.turnOff(name);
    const recover = () => home.at((control) => control.recover(["server"]));
    await expect(recover()).rejects.toMatchObject({ details: { nodes: ["desk2"] } });
    await home.turnOn("desk2");
    await home.pass(30_000);
    expect((await recover()).remaining).toBe(0);
    expect((await home.ended(task)).state).toBe("SUCCESS");
    expect((await home.ticksIn("backup", 10_000)).length).toBeGreaterThanOrEqual(5);
  });
});
