/** Data sets in backups and restores. Whole engines in virtual time. */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { type Contents, putData } from "../../../support/data-sets.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";
import { backUp, missingIn, newNames, restore, resume, schedule } from "./steps.ts";

const actor = { owner: "test" };
const naming = (text: string) => ({ what: expect.stringContaining(text) });
const manifestOf = async (lines) => (await verifyBackup(Readable.from(lines))).manifest;
const put = (cluster, contents: Contents, options = {}, node?: string) =>
  cluster.at((control) => putData(control, "cats", contents, options), node);
const view = (cluster) => cluster.at((control) => control.dataSet(actor, { name: "cats" }));
const remove = (cluster, version?: number) =>
  cluster.at((control) => control.removeData(actor, { name: "cats", version }));
const filesOn = (cluster, node: string, { digest }) =>
  cluster.machines[node].data().trees.get(`cats/${digest}`).files;

const cutShort = (control) => async (version, frames) => {
  const bytes = Buffer.concat(await Array.fromAsync(frames));
  return control.restoreDataFiles(version, Readable.from([bytes.subarray(0, -1)]));
};

function timesIn(lines: readonly string[], content: string): number {
  const data = lines.map((line) => Buffer.from(JSON.parse(line).base64 ?? "", "base64"));
  return Buffer.concat(data).toString().split(content).length - 1;
}

test("each content is saved once, and each version returns under its number", async () => {
  const source = await startGroupCluster();
  const [stays, returns] = ["it stays", "it returns"];
  await put(source, { gone: "it was removed" }, { shared: true });
  await put(source, { a: stays, twin: stays, b: returns, empty: "", "hollow/": "" });
  await put(source, { renamed: stays, c: "third" });
  await put(source, { a: stays, d: "fourth" });
  await put(source, { "a.sh": stays, b: returns });
  await put(source, { newest: "it was removed too" });
  for (const version of [1, 6]) await remove(source, version);
  const data = [{ name: "cats", path: "cats" }];
  await source.job("reads", { data: [{ ...data[0], version: 2 }], tags: ["vole"] });
  const task = { type: "plain", environment: { LABEL: "tick" }, tags: ["stoat"], files: [], data };
  await schedule(source, "tick", false, { task });
  const before = await view(source);
  const without = ["rabbit", "otter", "badger"].find(
    (one) => !before.versions[0].nodes.includes(one),
  );
  const lines = await backUp(source, {}, without);
  expect(source.machines[without].data().trees.size).toBe(0);
  expect([stays, returns, "removed"].map((text) => timesIn(lines, text))).toEqual([1, 1, 0]);
  expect(await missingIn(lines)).toEqual([]);
  expect(await manifestOf(lines)).toMatchObject({
    counts: { "data-set": 1, "data-version": 4 },
    requires: expect.arrayContaining(["data-set", "data-version"]),
  });

  const target = await startGroupCluster(newNames);
  // The first try breaks off when a version has all but its last byte.
  const breaking = (act, node) =>
    target.at((control) => act({ ...control, restoreDataFiles: cutShort(control) }), node);
  await expect(restore({ at: breaking }, lines)).rejects.toMatchObject({ code: "UPLOAD_INVALID" });
  await target.restartAll();
  for (let repeat = 0; repeat < 2; repeat += 1)
    expect((await restore(target, lines)).leftOut).toMatchObject([naming("tick")]);
  const after = await view(target);
  const anywhere = { keepers: [expect.any(String), expect.any(String)], nodes: expect.any(Array) };
  expect(after).toEqual({
    ...before,
    versions: before.versions.map((one) => ({ ...one, ...anywhere })),
  });
  const [fifth, , , second] = after.versions;
  for (const node of fifth.keepers)
    expect(filesOn(target, node, fifth).get("a.sh")).toBe(filesOn(target, node, second).get("a"));

  await resume(target);
  await target.started("reads");
  await target.started("tick");
  expect((await put(target, { a: "new" })).version.version).toBe(7);
  await remove(target, 3);
  expect((await restore(target, lines)).leftOut).toContainEqual({
    ...naming("cats@3"),
    isMissing: false,
  });
  expect((await view(target)).versions.map(({ version }) => version)).toEqual([7, 5, 4, 2]);
});

test("a damaged copy is passed over, and a version that no node can send is missing", async () => {
  const source = await startGroupCluster();
  const { version } = await put(source, { a: "first", b: "second" }, {}, "rabbit");
  const other = version.keepers.find((node) => node !== "rabbit");
  await put(source, { a: "first", c: "third" }, {}, "rabbit");
  filesOn(source, "rabbit", version).get("b").bytes = Buffer.from("SECOND");
  expect(await missingIn(await backUp(source))).toEqual([]);

  await source.pass(60_000);
  for (const node of ["rabbit", other])
    filesOn(source, node, version).get("b").bytes = Buffer.from("SECOND");
  const lines = await backUp(source);
  expect(await missingIn(lines)).toMatchObject([naming("cats@1")]);
  const target = await startGroupCluster(["vole"]);
  await restore(target, lines);
  expect((await view(target)).versions).toMatchObject([{ version: 2, keepers: ["vole"] }]);
});

test("a version on a machine that sleeps is left out, and does not fail the backup", async () => {
  const source = await startGroupCluster(["rabbit", "desk"], {}, { desk: { sleeps: true } });
  source.machines["rabbit"].setFreeBytes(0);
  await put(source, { a: "first" }, {}, "desk");
  source.machines["desk"].cutPower();
  await source.pass(30_000);
  expect((await manifestOf(await backUp(source))).leftOut).toContainEqual({
    ...naming("cats@1"),
    isMissing: false,
    isAsleep: true,
  });
});

test("a restore does not mix its versions with those of another data set", async () => {
  const [source, target] = [await startGroupCluster(["rabbit"]), await startGroupCluster(["vole"])];
  expect((await manifestOf(await backUp(source))).requires).toEqual([]);
  for (const a of ["first", "second"]) await put(source, { a });
  await put(target, { a: "other" });
  const lines = await backUp(source);
  expect((await restore(target, lines)).leftOut).toContainEqual({
    ...naming("cats"),
    isMissing: true,
  });
  expect((await view(target)).versionCount).toBe(1);
  await remove(target);
  expect((await restore(target, lines)).leftOut).toEqual([]);
  expect((await view(target)).versionCount).toBe(2);
});

test("versions that are not wanted, or hold only backups, are named and keep their numbers", async () => {
  const [source, target] = [await startGroupCluster(["rabbit"]), await startGroupCluster(["vole"])];
  const earlier = (await backUp(source)).join("\n");
  await put(source, { earlier });
  await put(source, { earlier, notes: "frogs" });
  expect(await manifestOf(await backUp(source, { results: false }))).toMatchObject({
    counts: { "data-version": 1 },
    leftOut: expect.arrayContaining([{ ...naming("cats@1"), isMissing: false }]),
  });
  await source.job("reads", { data: [{ name: "cats", path: "cats" }], tags: ["vole"] });
  const lines = await backUp(source, { data: false });
  expect((await manifestOf(lines)).leftOut).toContainEqual({ ...naming("cats"), isMissing: false });
  expect((await restore(target, lines)).leftOut).toMatchObject([naming("cats@2")]);
  expect((await put(target, { a: "new" })).version.version).toBe(3);
});
