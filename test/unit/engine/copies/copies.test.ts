/**
 * Goal: logs and results outlive the node that made them, and a reader is told what is missing.
 * Method: whole engines in virtual time, with files in memory.
 */
import { describe, expect, it } from "vitest";

import { longLog, names, others, startCopyCluster } from "../../../support/copy-cluster.ts";
import { weekly } from "../../../support/retention.ts";

const cutLine = "[cut: 11808 bytes, because only the end of the log is available]";
const whole = { text: longLog, isTailOnly: false };
const tailOnly = { text: `${cutLine}\n${longLog.slice(-8_192)}`, isTailOnly: true };
const away = { code: "NODE_AWAY" };
const gone = { code: "FILES_GONE" };

describe("the tail of a failed task's log", () => {
  it("is served by every node and every route while the whole log is unreachable", async () => {
    const cluster = await startCopyCluster();
    const succeeded = await cluster.run("badger", [0]);
    const id = await cluster.run("badger", [3]);
    await cluster.copies("rabbit", id, 1, "tail");
    expect(await cluster.onDisk(succeeded)).toEqual(["badger"]);
    expect(await cluster.log("rabbit", id)).toEqual(whole);

    // The others still take it for alive.
    cluster.machines.badger.cutPower();
    for (const via of others("badger")) expect(await cluster.log(via, id)).toEqual(tailOnly);
    expect((await cluster.log("rabbit", id, "stderr")).text).toBe("attempt 1\n");
    const lastLines = (lines) =>
      cluster.ask("otter", (control) => control.logTail(id, ["stdout", "stderr"], lines));
    expect(await lastLines(2)).toBe("line 2999\nattempt 1\n");
    expect(await lastLines(5_000)).toBe(
      `[cut: the last 8192 of 20000 bytes]\n${longLog.slice(-8_192)}attempt 1\n`,
    );
    const request = { streams: ["stdout"], from: { stdout: 0, stderr: 0 }, follow: true } as const;
    const stream = (method) =>
      cluster.ask("stoat", async (control) =>
        Array.fromAsync(await control[method](id, request, new AbortController().signal)),
      );
    expect((await stream("log"))[0]).toMatchObject({ text: cutLine });
    expect(await stream("logBytes")).toMatchObject([
      { kind: "cut", sizeBytes: 11_808, isTailOnly: true },
      { kind: "bytes", position: { stdout: 20_000 } },
      { kind: "end", state: "ERROR" },
    ]);
    await expect(cluster.report("rabbit", id)).rejects.toMatchObject(away);
    await expect(cluster.log("rabbit", succeeded)).rejects.toMatchObject(away);
  });

  it("outlives one removal after another, while the rest is gone for good", async () => {
    const cluster = await startCopyCluster();
    const succeeded = await cluster.run("badger", [0]);
    const id = await cluster.run("badger", [3]);
    const [first] = await cluster.copies("badger", id, 1, "tail");
    const [via] = others("badger", first);
    cluster.machines[first].killDaemon();
    await cluster.remove("badger", via);
    await expect(cluster.log(via, id)).rejects.toMatchObject({ ...away, details: { node: first } });
    await expect(cluster.report(via, id)).rejects.toMatchObject(gone);
    await expect(cluster.log(via, succeeded)).rejects.toMatchObject(gone);
    expect((await cluster.find(via, succeeded)).copies).toEqual([]);

    await cluster.start(first);
    await cluster.copies(via, id, 2, "tail");
    await cluster.remove(first, via);
    expect(await cluster.log(via, id)).toEqual(tailOnly);
  });
});

describe("with two copies", () => {
  it("every attempt is readable through every node after its holders are removed", async () => {
    const cluster = await startCopyCluster({ copies: 2 });
    const id = await cluster.run("badger", [1, 0], { type: "stubborn" });
    const [, second] = await cluster.copies("badger", id, 2, "all");
    const [via, last] = others("badger", second);
    cluster.machines.badger.killDaemon();
    for (const name of others("badger")) expect(await cluster.log(name, id)).toEqual(whole);
    // An unreachable holder usually comes back.
    await cluster.pass(90_000);
    expect(await cluster.onDisk(id)).toHaveLength(2);

    await cluster.remove("badger", via);
    await cluster.copies(via, id, 2, "all");
    await cluster.remove(second, via);
    expect(new Set(await cluster.copies(via, id, 2))).toEqual(new Set([via, last]));
    for (const name of [via, last]) {
      expect(await cluster.report(name, id)).toBe("report 2");
      expect(await cluster.report(name, id, 1)).toBe("report 1");
      expect((await cluster.log(name, id, "stderr", 1)).text).toBe("attempt 1\n");
    }
  });

  it("the copy is made after a restart, and after the other disks have recovered", async () => {
    const cluster = await startCopyCluster({ copies: 2 });
    const repairs = others("badger").map((name) => {
      const files = cluster.machines[name].files();
      const { stageCopy } = files;
      let isBroken = true;
      files.stageCopy = (archive) =>
        isBroken ? Promise.reject(new Error("broken disk")) : stageCopy(archive);
      return () => (isBroken = false);
    });
    const id = await cluster.run("badger", [0]);
    await cluster.pass(2_000);
    cluster.machines.badger.killDaemon();
    await cluster.start("badger");
    await cluster.pass(2_000);
    expect(await cluster.onDisk(id)).toEqual(["badger"]);
    for (const repair of repairs) repair();
    await cluster.copies("rabbit", id, 2, "all");
  });

  it("copies leave with a removed or expired task, and are not exported", async () => {
    const cluster = await startCopyCluster({ ...weekly.retention, copies: 2 });
    const [removed, expired] = [await cluster.run("badger", [3]), await cluster.run("otter", [3])];
    for (const id of [removed, expired]) await cluster.copies("rabbit", id, 2, "all");
    const lines = await cluster.ask("rabbit", (control) => Array.fromAsync(control.export({})));
    expect(lines).toHaveLength(2);
    expect(JSON.stringify(lines)).not.toContain("files@");
    await cluster.ask("rabbit", (control) => control.remove(removed));
    await cluster.pass(1_000);
    expect(await cluster.onDisk(removed)).toEqual([]);
    for (const name of names) cluster.machines[name].clock.set(8 * 24 * 3_600_000);
    await cluster.pass(125_000);
    expect(await cluster.onDisk(expired)).toEqual([]);
  });

  it("a quota deletes copies too, and they are not made again", async () => {
    const cluster = await startCopyCluster({ copies: 2, bytesMax: 10_000 });
    const id = await cluster.run("badger", [0]);
    await cluster.copies("rabbit", id, 2, "all");
    // Each node keeps its newest result.
    for (const name of names) await cluster.run(name, [0]);
    await cluster.copies("rabbit", id, 0);
    await cluster.pass(30_000);
    expect(await cluster.onDisk(id)).toEqual([]);
  });

  it("the node with the copy archives the task if the original node was removed", async () => {
    const cluster = await startCopyCluster({ copies: 2, keep: "archive" });
    const id = await cluster.run("badger", [0]);
    await cluster.copies("rabbit", id, 2, "all");
    await cluster.remove("badger", "rabbit");
    for (const name of names) cluster.machines[name].clock.set(8 * 24 * 3_600_000);
    await cluster.pass(125_000);
    const archived = [];
    for (const name of others("badger")) {
      for await (const list of cluster.machines[name].files().kept()) {
        archived.push(...(await Array.fromAsync(list, (task) => task.id)));
      }
    }
    expect(archived).toEqual([id]);
  });
});

it("a directory that was prepared for a lost claim is not taken for a copy", async () => {
  const cluster = await startCopyCluster();
  const id = await cluster.run("badger", [0]);
  const plan = { id, attempt: 1, files: [], include: [], includeFrom: "/" };
  await cluster.machines.otter.files().prepare(plan);
  await cluster.remove("badger", "rabbit");
  expect((await cluster.find("otter", id)).copies).toEqual([]);
  await expect(cluster.log("otter", id)).rejects.toMatchObject(gone);
});

it("a restored node serves the files of its previous identity through every node", async () => {
  const cluster = await startCopyCluster();
  const id = await cluster.run("badger", [0]);
  cluster.machines.badger.killDaemon();
  await cluster.sees("rabbit", "badger", "dead");
  cluster.machines.badger.loseKey();
  await cluster.start("badger");
  await cluster.copies("rabbit", id, 2);
  for (const via of names) expect(await cluster.log(via, id)).toEqual(whole);
  await cluster.ask("rabbit", (control) => control.removeNode("badger"));
  expect(await cluster.copies("otter", id, 1)).toEqual(["badger"]);
  for (const via of names) expect(await cluster.report(via, id)).toBe("report 1");
});
