/**
 * Goal: a leaving node is reported as safe only once staying nodes have all of its files.
 * Method: whole engines in virtual time, with files in memory. Nodes are killed during transfers.
 */
import { expect, it } from "vitest";

import { BlanketError } from "../../../../src/core/errors.ts";
import { longLog, others, startCopyCluster, type Name } from "../../../support/copy-cluster.ts";

async function start() {
  const cluster = await startCopyCluster();
  const progress = (name: Name) => cluster.ask(name, (control) => control.evacuationProgress(name));
  return {
    ...cluster,
    progress,
    evacuate: (...leaving: Name[]) => cluster.ask("rabbit", (control) => control.evacuate(leaving)),
    untilSafe: (name: Name) =>
      cluster.until(`${name} is safe`, async () => (await progress(name)).isSafe),
    filesLost: async (...nodes: Name[]) =>
      (await cluster.ask("rabbit", (control) => control.previewRemoval(nodes))).filesLost,
    /** Replaces how the other nodes take a directory. Returns a function that undoes it. */
    intercept(instead: (name: Name) => Promise<never>) {
      let isOn = true;
      for (const name of others("badger")) {
        const files = cluster.machines[name].files();
        const { stageCopy } = files;
        files.stageCopy = (archive) => (isOn ? instead(name) : stageCopy(archive));
      }
      return () => void (isOn = false);
    },
  };
}

it("three nodes leave together, and the last one has every attempt", async () => {
  const cluster = await start();
  const retried = await cluster.run("badger", [1, 0], { type: "stubborn" });
  const failed = await cluster.run("otter", [3]);
  await cluster.pass(1_000);
  expect([await cluster.filesLost("badger"), await cluster.filesLost("badger", "otter")]).toEqual([
    1, 2,
  ]);
  // The first one may copy to nodes that leave a moment later.
  await cluster.evacuate("badger");
  await cluster.untilSafe("badger");
  await cluster.evacuate("otter", "stoat");
  for (const name of others("rabbit")) await cluster.untilSafe(name);
  expect(await cluster.filesLost(...others("rabbit"))).toBe(0);
  for (const name of others("rabbit")) await cluster.remove(name, "rabbit");
  expect(await cluster.log("rabbit", failed)).toEqual({ text: longLog, isTailOnly: false });
  expect(await cluster.report("rabbit", retried, 1)).toBe("report 1");
  expect(await cluster.report("rabbit", retried)).toBe("report 2");
});

it("passes on the tails that it keeps, and earlier attempts of unfinished tasks", async () => {
  const cluster = await start();
  const failed = await cluster.run("badger", [3]);
  const [keeper] = await cluster.copies("badger", failed, 1, "tail");
  const [via] = others("badger", keeper);
  const unfinished = await cluster.run(keeper, [1], { type: "stubborn" });
  await cluster.ask(via, (control) => control.pause(unfinished));
  await cluster.remove("badger", via);
  const keepers = await cluster.copies(via, failed, 2, "tail");
  const [last] = others("badger", ...keepers);
  await cluster.ask(last, (control) => control.evacuate(keepers));
  for (const name of keepers) await cluster.untilSafe(name);
  for (const name of keepers) await cluster.remove(name, last);
  expect((await cluster.log(last, failed)).text).toContain("line 2999\n");
  expect(await cluster.report(last, unfinished)).toBe("report 1");
});

it.each(["sender", "receiver"])("resumes after the %s is killed in a transfer", async (victim) => {
  const cluster = await start();
  const id = await cluster.run("badger", [0]);
  let receiver: Name | undefined;
  const undo = cluster.intercept((name) => {
    receiver = name;
    return new Promise(() => undefined);
  });
  await cluster.evacuate("badger");
  const target = await cluster.until("a transfer has begun", async () => receiver);
  expect(await cluster.progress("badger")).toMatchObject({ isSafe: false, files: 1 });
  const killed = victim === "sender" ? "badger" : target;
  undo();
  // The transfer that hangs must end with its daemon, as a real one ends with its connection.
  for (const name of new Set([killed, target] as const)) cluster.machines[name].killDaemon();
  await cluster.start(...new Set([killed, target] as const));
  await cluster.untilSafe("badger");
  await cluster.remove("badger", "rabbit");
  for (const via of others("badger")) expect(await cluster.report(via, id)).toBe("report 1");
});

it("does not rely on a copy whose node is unreachable", async () => {
  const cluster = await start();
  const id = await cluster.run("badger", [0]);
  await cluster.evacuate("badger");
  const [, first] = await cluster.copies("badger", id, 2);
  cluster.machines[first].killDaemon();
  expect(await cluster.copies("badger", id, 3)).toContain(first);
});

it("says so if no node has room for the files, and finishes once one has", async () => {
  const cluster = await start();
  await cluster.run("badger", [0]);
  const full = new BlanketError("STORE_UNAVAILABLE", "the disk is full.");
  const undo = cluster.intercept(() => Promise.reject(full));
  await cluster.evacuate("badger");
  await cluster.pass(5_000);
  expect(await cluster.progress("badger")).toMatchObject({
    isSafe: false,
    files: 1,
    problem: expect.stringContaining("the disk is full"),
  });
  undo();
  await cluster.untilSafe("badger");
});

it("is not safe while the outcome of its last task is being written", async () => {
  const cluster = await start();
  const { id } = await cluster.submit("badger", 5_000, { tags: ["badger"] });
  await cluster.reaches("badger", id, "RUNNING");
  cluster.machines.badger.files().write(id, "out/report", "report 1");
  await cluster.evacuate("badger");
  await cluster.pass(3_000);
  cluster.machines.badger.disk().slowness = 1_000;
  await cluster.untilSafe("badger");
  await cluster.remove("badger", "rabbit");
  expect(await cluster.report("rabbit", id)).toBe("report 1");
});
