/** Goal: a put stores each content once, on two nodes, or leaves no version. */
import { Readable } from "node:stream";

import { describe, expect, it } from "vitest";

import { admin, reading, startDataCluster } from "../../../support/data-cluster.ts";
import { putData, versionOf } from "../../../support/data-sets.ts";
import { trio } from "../../../support/group-cluster.ts";

const cats = { "a.jpg": "aaaa", "b/c.jpg": "cccccc", "b/twin.jpg": "aaaa", "empty/": "", zero: "" };
const gib = 2 ** 30;

describe("a put", () => {
  it("numbers new content, asks only for changes on any node, and reuses no number", async () => {
    const lab = await startDataCluster();
    const first = await lab.put("cats", cats, "rabbit");
    expect(first).toMatchObject({ created: true, sentBytes: 10, warnings: [] });
    expect(first.version).toMatchObject({ version: 1, files: 4, bytes: 14 });
    expect(lab.holders(first.version)).toEqual(first.version.keepers);
    expect(first.version.keepers).toHaveLength(2);

    const third = trio.find((node) => !first.version.keepers.includes(node));
    const { "a.jpg": renamed, ...rest } = cats;
    const changed = { ...rest, "moved.jpg": renamed, "new.jpg": "new" };
    const second = await lab.put("cats", changed, third);
    expect(second).toMatchObject({ created: true, sentBytes: 3, version: { version: 2 } });
    expect(await lab.put("cats", changed, "otter")).toMatchObject({
      created: false,
      sentBytes: 0,
      version: { version: 2 },
    });

    expect(await lab.remove("cats")).toEqual([1, 2]);
    await lab.pass(135_000);
    expect(trio.flatMap((node) => [...lab.machines[node].data().trees])).toEqual([]);
    expect((await lab.put("cats", cats)).version.version).toBe(3);
  });

  it("gives two puts at once a number each", async () => {
    const lab = await startDataCluster();
    const both = await lab.at(() =>
      Promise.all(
        ["rabbit", "otter"].map((node) =>
          lab.machines[node].ask((control) => putData(control, "cats", { file: node })),
        ),
      ),
    );
    expect(both.map(({ version }) => version.version).toSorted((a, b) => a - b)).toEqual([1, 2]);
  });

  it("continues inside a file after a restart, and refuses one that has changed", async () => {
    const lab = await startDataCluster(["rabbit"]);
    const { packed, manifest, files } = versionOf({ big: "0123456789", small: "abc" });
    const request = { name: "cats", manifest };
    const state = () => lab.at((control) => control.putData(admin, request));
    const send = (text: string) =>
      lab.at((control) => control.sendData(admin, request, Readable.from([Buffer.from(text)])));
    await lab.at((control) => control.upload(Readable.from([packed])));
    await expect(send(`${files[0].sha256} 0 10\n0123`)).rejects.toThrow("ends within a file");
    await lab.restartAll();
    expect(await state()).toEqual({
      state: "sending",
      wanted: { ranges: [[0, 2]], offset: 4 },
      missingBytes: 9,
    });
    await expect(
      send(`${files[0].sha256} 4 6\n456789${files[1].sha256} 0 3\nabd`),
    ).rejects.toMatchObject({ code: "UPLOAD_INVALID", details: { path: "small" } });
    expect(await lab.at(async (control) => control.dataSets(admin))).toEqual([]);
    expect(await state()).toMatchObject({ wanted: { ranges: [[1, 2]] } });
  });

  it("is refused by a full disk, and says so if only one node has room", async () => {
    const lab = await startDataCluster();
    for (const node of ["otter", "badger"]) lab.machines[node].setFreeBytes(gib + 100);
    await expect(lab.put("cats", cats, "otter")).rejects.toMatchObject({
      code: "UPLOAD_TOO_LARGE",
      details: { node: "otter" },
    });
    expect(lab.machines.otter.data().trees.size).toBe(0);

    const { version, warnings } = await lab.put("cats", cats, "rabbit");
    expect(version.keepers).toEqual(["rabbit"]);
    expect(warnings).toEqual([
      expect.stringMatching(/^only rabbit has cats@1 so far: .* to spare/),
    ]);
    const [{ problems }] = await lab.at(async (control) => control.dataSets(admin));
    expect(problems).toMatchObject([{ version: 1, cause: "one-copy" }]);

    lab.machines.badger.setFreeBytes(100 * gib);
    await lab.pass(120_000);
    expect((await lab.version("cats")).keepers).toEqual(["badger", "rabbit"]);
  });

  it("gets the room of one that was given up", async () => {
    const lab = await startDataCluster(["rabbit"]);
    lab.machines.rabbit.setFreeBytes(gib + 600_000);
    const [first, second] = ["a", "b"].map((letter) => ({ big: letter.repeat(400_000) }));
    const { packed, manifest } = versionOf(first);
    await lab.at((control) => control.upload(Readable.from([packed])));
    await lab.at((control) => control.putData(admin, { name: "cats", manifest }));
    await expect(lab.put("cats", second)).rejects.toMatchObject({ code: "UPLOAD_TOO_LARGE" });
    await lab.pass(11_000);
    expect((await lab.put("cats", second)).created).toBe(true);
  });

  it("from a laptop ends on two machines that stay on, and work goes on without it", async () => {
    const lab = await startDataCluster([...trio, "laptop"], {}, { laptop: { sleeps: true } });
    const { version } = await lab.put("cats", cats, "laptop");
    expect(version.keepers).toHaveLength(2);
    expect(version.keepers).not.toContain("laptop");
    lab.machines.laptop.cutPower();
    expect((await lab.ended(await lab.job("read", reading("cats")))).state).toBe("SUCCESS");
  });
});

describe("a removal", () => {
  it("frees the space although the node restarts at once, but keeps a later put's files", async () => {
    const lab = await startDataCluster(["rabbit"]);
    await lab.put("cats", cats);
    await lab.remove("cats");
    await lab.pass(1_000);
    const { packed, manifest, digest } = versionOf({ later: "file" });
    await lab.at((control) => control.upload(Readable.from([packed])));
    await lab.at((control) => control.putData(admin, { name: "cats", manifest }));
    await lab.restartAll();
    await lab.pass(3_700_000);
    expect([...lab.machines.rabbit.data().trees.keys()]).toEqual([`cats/${digest}`]);
  });

  it("is refused while a task or a schedule needs the version", async () => {
    const lab = await startDataCluster();
    await lab.put("cats", cats);
    const task = await lab.job("later", { ...reading("cats"), tags: ["nobody"] }, "rabbit");
    await lab.put("cats", { other: "file" });
    for (const reference of ["cats", "cats@1"]) {
      await expect(lab.remove(reference, "otter")).rejects.toMatchObject({
        code: "DATA_IN_USE",
        details: { id: task.id },
      });
    }
    expect(await lab.remove("cats@2")).toEqual([2]);
    await lab.at((control) => control.cancel(task.id));
    expect(await lab.remove("cats@1")).toEqual([1]);
    await expect(lab.remove("cats")).rejects.toMatchObject({ code: "DATA_UNKNOWN" });
    await expect(lab.retry(task)).rejects.toMatchObject({ code: "DATA_UNKNOWN" });
  });
});

describe("with accounts, a data set", () => {
  const [ada, bob] = ["ada", "bob"].map((name) => {
    return { owner: name, account: name, scope: "submit", own: true } as const;
  });
  const refused = { code: "SCOPE_EXCEEDED" };

  it("is private until it is shared, and its name passes on without its files", async () => {
    const lab = await startDataCluster(["rabbit"], { hasAccounts: true });
    const run = (account: string) => lab.job(account, { ...reading("cats"), person: { account } });
    const { readers } = lab.machines.rabbit.data();
    await lab.put("cats", cats, "rabbit", { actor: ada });
    expect(await lab.at(async (control) => control.dataSets(bob))).toEqual([]);
    await expect(lab.at((api) => api.dataManifest(bob, { name: "cats" }))).rejects.toMatchObject(
      refused,
    );
    await expect(lab.put("cats", cats, "rabbit", { actor: bob })).rejects.toMatchObject(refused);
    await expect(run("bob")).rejects.toMatchObject(refused);
    const mistyped = (actor) => lab.at((control) => control.dataSet(actor, { name: "catz" }));
    await expect(mistyped(ada)).rejects.toThrow(/cats/);
    await expect(mistyped(bob)).rejects.not.toThrow(/cats/);
    const guess = lab.job("guess", { ...reading("catz"), person: { account: "bob" } });
    await expect(guess).rejects.not.toThrow(/cats/);
    await lab.ended(await run("ada"));
    expect(readers.get("cats+ada")).toEqual({ userId: expect.any(Number) });

    await lab.at((control) => control.shareData(ada, "cats", true));
    expect((await lab.ended(await run("bob"))).state).toBe("SUCCESS");
    expect(readers.get("cats+ada")).toBe("all");
    await expect(lab.remove("cats", "rabbit", bob)).rejects.toMatchObject(refused);
    await lab.at((control) => control.shareData(ada, "cats", false));
    await lab.pass(100);
    expect(readers.get("cats+ada")).not.toBe("all");

    await lab.at((control) => control.shareData(ada, "cats", true));
    await lab.remove("cats", "rabbit", ada);
    await lab.put("cats", cats, "rabbit", { actor: ada });
    await lab.pass(100);
    expect(readers.get("cats+ada")).not.toBe("all");

    // The node has these hashes, and still asks for the content.
    expect((await lab.put("mine", cats, "rabbit", { actor: bob })).sentBytes).toBe(10);
    await lab.remove("cats", "rabbit", ada);
    const taken = await lab.put("cats", cats, "rabbit", { actor: bob });
    expect(taken).toMatchObject({ sentBytes: 10, version: { version: 3 } });
  });
});
