/** Goal: work goes where its data is, nodes fetch it before a claim, and copies are kept right. */
import { describe, expect, it } from "vitest";

import { sleep } from "../../../../src/core/sleep.ts";
import { admin, reading, startDataCluster } from "../../../support/data-cluster.ts";
import { versionOf } from "../../../support/data-sets.ts";
import { range, trio } from "../../../support/group-cluster.ts";

const cats = { "a.jpg": "aaaa", "b/c.jpg": "cccccc" };
const five = [...trio, "stoat", "vole"];
const gib = 2 ** 30;

async function withCats(names = trio, member = {}) {
  const lab = await startDataCluster(names, member);
  const { version } = await lab.put("cats", cats);
  const others = names.filter((node) => !version.keepers.includes(node));
  return { lab, version, keepers: version.keepers, others };
}

/** Makes the node's disk wait before it begins a tree, until the result is called. */
function holdBack(lab, node: string): () => void {
  const store = lab.machines[node].data();
  const { promise, resolve } = Promise.withResolvers<void>();
  const { begin } = store;
  store.begin = (...request) => promise.then(() => begin(...request));
  return resolve;
}

describe("a task with data", () => {
  it("starts on a node that has it, with the exact version, and nothing is copied", async () => {
    const { lab, version, keepers, others } = await withCats(five);
    for (const node of others) {
      const task = await lab.ended(await lab.job("read", reading("cats:in"), node));
      expect(task.data).toEqual(["cats@1:in"]);
      expect(keepers).toContain(task.node);
    }
    expect(lab.runs[0].environment["BLANKET_DATA_IN"]).toBe(
      `/memory/datasets/cats/${version.digest}`,
    );
    expect(lab.holders(version)).toEqual(keepers);
  });

  it("makes one node fetch it if the holders are busy, and holds no slot meanwhile", async () => {
    const { lab, version, keepers, others } = await withCats(five, { slots: 1 });
    lab.script["long"] = { runMs: 600_000 };
    for (const node of keepers) await lab.job("long", { tags: [node] });
    const releases = others.map((node) => holdBack(lab, node));
    const task = await lab.job("read", reading("cats"));
    await lab.pass(8_000);
    const waiting = await lab.find(task);
    expect(waiting).toMatchObject({ state: "WAITING", cause: "data" });
    const [fetcher] = waiting.reason.split(" ");
    expect(waiting.reason).toBe(`${fetcher} is fetching cats@1: 0 B of 10 B`);
    expect((await lab.ended(await lab.job("other", { tags: [fetcher] }))).state).toBe("SUCCESS");

    for (const release of releases) release();
    expect((await lab.ended(task)).node).toBe(fetcher);
    expect(lab.holders(version)).toEqual([...keepers, fetcher].map(String).toSorted());
  });

  it("spreads a sweep over all nodes, although a keeper dies", async () => {
    const { lab, keepers } = await withCats(five, { slots: 1 });
    lab.script["sweep"] = { runMs: 5_000 };
    lab.machines[keepers[0]].cutPower();
    const sweep = await lab.job("sweep", { ...reading("cats"), ...range(16) });
    expect((await lab.ended(sweep)).state).toBe("SUCCESS");
    expect(new Set(lab.runs.map(({ node }) => node)).size).toBe(4);
  });

  it("gives a gang its data on all nodes before any claims", async () => {
    const { lab, others } = await withCats();
    const release = holdBack(lab, others[0]);
    const gang = await lab.job("gang", { ...reading("cats"), gang: 3 });
    await lab.pass(5_000);
    expect(await lab.find(gang)).toMatchObject({ cause: "data" });
    expect((await lab.members(gang)).map(({ state }) => state)).toEqual(Array(3).fill("WAITING"));
    release();
    expect((await lab.ended(gang)).state).toBe("SUCCESS");
  });

  it("passes over a node without room, and says so if no other can run it", async () => {
    const { lab, others } = await withCats();
    lab.machines[others[0]].setFreeBytes(gib + 100);
    const task = await lab.job("read", { ...reading("cats"), tags: others });
    await lab.pass(3_000);
    expect((await lab.find(task)).reason).toMatch(/cannot fetch cats@1: .* to spare/);
    lab.machines[others[0]].setFreeBytes(100 * gib);
    await lab.pass(31_000);
    expect((await lab.ended(task)).state).toBe("SUCCESS");
  });

  it("still keeps its version from removal, and gets it fetched, after a restart", async () => {
    const { lab, others } = await withCats();
    const [node] = others;
    const notBefore = lab.machines[node].clock.now() + 10_000;
    const task = await lab.job("read", { ...reading("cats"), tags: others, notBefore });
    await lab.pass(1_000);
    lab.machines[node].killDaemon();
    await lab.start(node);
    await expect(lab.remove("cats@1", node)).rejects.toMatchObject({ code: "DATA_IN_USE" });
    expect((await lab.ended(task)).state).toBe("SUCCESS");
  });

  it("gets the newest version on a node that has just returned", async () => {
    const { lab } = await withCats();
    lab.machines.badger.killDaemon();
    await lab.put("cats", { newer: "file" }, "rabbit");
    await lab.start("badger");
    expect((await lab.job("read", reading("cats"), "badger")).data).toEqual(["cats@2"]);
  });
});

describe("the copies of a version", () => {
  it("get a new keeper after an hour's absence, and not after a reboot", async () => {
    const { lab, keepers, others } = await withCats();
    lab.machines[keepers[0]].cutPower();
    await lab.pass(600_000);
    expect((await lab.version("cats")).keepers).toEqual(keepers);
    await lab.pass(3_100_000);
    expect((await lab.version("cats")).keepers).toEqual(
      [keepers[1], ...others].map(String).toSorted(),
    );
  });

  it("are repaired after a task has changed one, and the record notes that", async () => {
    const { lab, version, keepers } = await withCats();
    lab.script["vandal"] = { runMs: 1_000 };
    const task = await lab.job("vandal", { ...reading("cats"), tags: [keepers[0]] });
    await lab.started("vandal");
    lab.treeOf(keepers[0], version).files.get("a.jpg").bytes = Buffer.from("oops");
    await lab.ended(task);
    await lab.pass(3_000);
    const { isWhole, files } = lab.treeOf(keepers[0], version);
    expect([isWhole, files.get("a.jpg").bytes.toString()]).toEqual([true, "aaaa"]);
  });

  it("keep tasks from a damaged last copy, until the files are put again", async () => {
    const { lab, version } = await withCats(["rabbit"]);
    lab.treeOf("rabbit", version).files.delete("a.jpg");
    await lab.ended(await lab.job("first", reading("cats")));
    await lab.pass(1_000);
    const task = await lab.job("second", reading("cats"));
    await lab.pass(15_000);
    expect((await lab.find(task)).reason).toMatch(/no reachable node with an intact copy/);
    const [{ problems }] = await lab.at(async (control) => control.dataSets(admin));
    expect(problems).toMatchObject([{ cause: "lost" }]);
    const newer = { "new.jpg": "nn" };
    await lab.put("cats", newer);
    await expect(lab.put("cats@1", newer)).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
    expect(await lab.put("cats@1", cats)).toMatchObject({ created: false, sentBytes: 4 });
    expect((await lab.ended(task)).state).toBe("SUCCESS");
    expect((await lab.version("cats")).version).toBe(2);
  });

  it.each([false, true])(
    "start no task while they may share a damaged file (restart: %s)",
    async (restarts) => {
      const { lab, version } = await withCats(["rabbit"]);
      await lab.put("cats", { ...cats, "new.jpg": "nn" });
      const store = lab.machines.rabbit.data();
      const { check } = store;
      // After such a slow check, the next one waits for minutes.
      store.check = async (...request) => {
        await sleep(lab.machines.rabbit.clock.of({ enter: (act) => act() }), 10_000);
        return check(...request);
      };
      lab.treeOf("rabbit", version).files.get("a.jpg").bytes = Buffer.from("oops");
      await lab.ended(await lab.job("first", reading("cats@1")));
      await lab.pass(11_000);
      if (restarts) await lab.restartAll();
      const task = await lab.job("second", reading("cats@2"));
      await lab.pass(30_000);
      expect(await lab.find(task)).toMatchObject({ state: "WAITING", cause: "data" });
    },
  );

  it("are checked after a restart that came between a task's end and its check", async () => {
    const { lab, version, keepers } = await withCats();
    const [node] = keepers;
    lab.script["vandal"] = { runMs: 5_000 };
    const task = await lab.job("vandal", { ...reading("cats"), tags: [node] });
    await lab.started("vandal");
    await lab.ended(await lab.job("other", { ...reading("cats"), tags: [node] }));
    await lab.pass(1_000);
    lab.treeOf(node, version).files.get("a.jpg").bytes = Buffer.from("oops");
    const store = lab.machines[node].data();
    const { check } = store;
    store.check = () => new Promise(() => {});
    await lab.ended(task);
    lab.machines[node].killDaemon();
    store.check = check;
    await lab.start(node);
    await lab.pass(5_000);
    expect(lab.treeOf(node, version).files.get("a.jpg").bytes.toString()).toBe("aaaa");
  });

  it("do not pass on damage to a version that is arriving and shares the file", async () => {
    const { lab, version } = await withCats(["rabbit"]);
    const next = versionOf({ ...cats, newer: "file" });
    const request = { name: "cats", manifest: next.manifest };
    await lab.at((control) => control.upload(ReadableStream.from([next.packed])));
    const { wanted } = await lab.at((control) => control.putData(admin, request));
    lab.treeOf("rabbit", version).files.get("a.jpg").bytes = Buffer.from("oops");
    await lab.ended(await lab.job("vandal", reading("cats")));
    await lab.pass(1_000);
    await lab.at((control) => control.sendData(admin, request, next.frames(wanted)));
    await expect(lab.at((control) => control.putData(admin, request))).rejects.toMatchObject({
      code: "DATA_DAMAGED",
    });
  });

  it("stay pinned for their record across a restart of a node that is short of space", async () => {
    const lab = await startDataCluster(["rabbit"]);
    const { packed, digest } = versionOf(cats);
    await lab.machines.rabbit.data().begin(`cats/${digest}`, packed);
    lab.machines.rabbit.killDaemon();
    lab.machines.rabbit.setFreeBytes(1);
    await lab.start("rabbit");
    await lab.pass(10_000);
    expect(lab.treeOf("rabbit", { name: "cats", digest })).toBeDefined();
  });

  it("are confirmed again after the record, before a put reports success", async () => {
    const lab = await startDataCluster(["rabbit", "otter"]);
    const { trees, touch } = lab.machines.otter.data();
    const isRecorded = () =>
      lab.machines.rabbit
        .disk()
        .rows("task")
        .some(([, { decided }]) => decided.spec.named?.kind === "data-version");
    lab.machines.otter.data().touch = (tree) => {
      if (!isRecorded()) return touch(tree);
      lab.machines.otter.data().touch = touch;
      trees.delete(tree);
      return false;
    };
    const { version } = await lab.put("cats", cats, "rabbit");
    expect(lab.machines.otter.data().touch).toBe(touch);
    expect(lab.holders(version)).toEqual(["otter", "rabbit"]);
  });

  it("can be put again while their keeper still waits for another node's files", async () => {
    const { lab, version } = await withCats(["rabbit", "otter"]);
    for (const node of version.keepers) lab.treeOf(node, version).files.delete("a.jpg");
    await lab.ended(await lab.job("first", { ...reading("cats"), tags: ["rabbit"] }));
    // The keeper renews its transfer every 5 s, and the put ends just before that.
    await lab.pass(4_000);
    await lab.put("cats", cats, "rabbit");
    await lab.pass(5_000);
    expect(lab.holders(version)).toEqual(["otter", "rabbit"]);
  });

  it("go if they are spare when space is short, but not while no keeper answers", async () => {
    const { lab, version, keepers, others } = await withCats(five);
    for (const node of others.slice(0, 2))
      await lab.ended(await lab.job("read", { ...reading("cats"), tags: [node] }));
    for (const node of [others[0], ...keepers]) lab.machines[node].setFreeBytes(1);
    await lab.pass(10_000);
    expect(lab.holders(version)).toEqual([...keepers, others[1]].map(String).toSorted());

    for (const node of keepers) lab.machines[node].cutPower();
    lab.machines[others[1]].setFreeBytes(1);
    await lab.pass(60_000);
    expect(lab.treeOf(others[1], version).isWhole).toBe(true);
  });
});
