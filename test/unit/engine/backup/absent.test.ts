/** What a backup or a restore must do without, and whether that fails it. Whole engines. */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { verifyBackup } from "../../../../src/archive/backup-lines.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";
import { backUp, missingIn, restore, resume, schedule } from "./steps.ts";

const naming = (text: string) => ({ what: expect.stringContaining(text) });

test("the results on an unreachable node are missing, unless they are not wanted", async () => {
  const source = await startGroupCluster();
  const task = await source.ended(await source.job("a", { tags: ["otter"] }));
  source.machines["otter"].cutPower();
  await source.sees("rabbit", "otter", "dead");
  expect(await missingIn(await backUp(source))).toMatchObject([naming(task.id.slice(0, 8))]);
  expect(await missingIn(await backUp(source, { results: false }))).toEqual([]);
});

test("deleted results are named, and are not missing", async () => {
  const source = await startGroupCluster(["rabbit"]);
  const { id } = await source.ended(await source.job("a"));
  await source.machines["rabbit"].files().remove(id);
  const { manifest } = await verifyBackup(Readable.from(await backUp(source)));
  expect(manifest.leftOut).toContainEqual({ ...naming(id.slice(0, 8)), isMissing: false });
});

test("a secret without a passphrase is missing, unless it is not wanted", async () => {
  const source = await startGroupCluster(["rabbit"]);
  await source.at((control) => control.setSecret("PASSWORD", "hunter22", "test"));
  expect(await missingIn(await backUp(source))).toMatchObject([naming("PASSWORD")]);
  expect(await missingIn(await backUp(source, { secrets: false }))).toEqual([]);
});

test("a restore misses a definition whose name the cluster uses for another", async () => {
  const [source, target] = [await startGroupCluster(["rabbit"]), await startGroupCluster(["vole"])];
  for (const cluster of [source, target]) await schedule(cluster, "same", true);
  await schedule(source, "tick", true);
  await schedule(target, "tick", true, { when: "@yearly" });
  const lines = await backUp(source);
  const missed = async () => (await restore(target, lines)).leftOut.filter((one) => one.isMissing);
  expect(await missed()).toMatchObject([naming("tick")]);
  await resume(target);
  expect(await missed()).toEqual([]);
});
