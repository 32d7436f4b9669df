/**
 * Goal: declared outputs can be downloaded while any node has them, and nothing passes for the
 * whole directory. Method: whole engines in virtual time, with files in memory.
 *
 * @module-tag smoke
 */
import { gunzipSync } from "node:zlib";

import { expect, it } from "vitest";

import type { ArchiveQuery } from "../../../../src/core/task/results.ts";
import { type Name, names, others, startCopyCluster } from "../../../support/copy-cluster.ts";

async function start(outputs = ["out"]) {
  const cluster = await startCopyCluster();
  const id = await cluster.run("badger", [1, 0], { type: "stubborn", outputs });
  await cluster.pass(5_000);
  const [holder] = others("badger").filter((name) => cluster.machines[name].files().blobs()[0]);
  const [via] = others("badger", holder as Name);
  const archive = (query: ArchiveQuery) =>
    cluster.ask(via as Name, async (control) => {
      const { bytes } = await control.archive(id, undefined, new AbortController().signal, query);
      return Buffer.concat(await Array.fromAsync(bytes));
    });
  const open = (path: string, isStored?: boolean) =>
    cluster.ask(via as Name, (control) => control.result(id, path, undefined, isStored));
  return { cluster, id, holder: holder as Name, via: via as Name, archive, open };
}

const hinted = { message: expect.stringContaining("--outputs"), details: { hasOutputs: true } };

it("serves outputs while the task's node is away or removed, and refuses the rest", async () => {
  const { cluster, id, via, archive, open } = await start();
  cluster.machines.badger.cutPower();
  expect(await cluster.report(via, id)).toBe("report 2");
  expect(await open("out")).toMatchObject({ entries: [{ name: "report", sizeBytes: 8 }] });
  expect(await open("", true)).toMatchObject({ entries: [{ name: "out", kind: "directory" }] });
  for (const read of [() => open(""), () => open("blanket.stdout.log"), () => archive({})])
    await expect(read()).rejects.toMatchObject({ code: "NODE_AWAY", ...hinted });
  await expect(open("blanket.stdout.log", true)).rejects.toMatchObject({ code: "FILE_UNKNOWN" });
  await expect(cluster.report(via, id, 1)).rejects.toMatchObject({ code: "NODE_AWAY" });

  await cluster.remove("badger", via);
  await expect(archive({})).rejects.toMatchObject({ code: "FILES_GONE", ...hinted });
  const whole = await archive({ outputs: true });
  expect(gunzipSync(whole).toString()).toContain("report 2");
  expect(await archive({ outputs: true, offset: 20 })).toEqual(whole.subarray(20));
});

it("serves them after the directory was deleted, but no partial listing", async () => {
  const { cluster, id, via, archive, open } = await start(["out/rep*"]);
  await expect(open("out/repeat")).rejects.not.toMatchObject(hinted);
  for (const name of names) await cluster.machines[name].files().remove(id);
  expect(await cluster.report(via, id)).toBe("report 2");
  for (const read of [() => open("out"), () => archive({})])
    await expect(read()).rejects.toMatchObject({ code: "FILE_UNKNOWN", ...hinted });
});

it("does not offer outputs that no reachable node has", async () => {
  const { cluster, holder, archive } = await start();
  for (const name of ["badger", holder] as const) cluster.machines[name].cutPower();
  const unhinted = { code: "NODE_AWAY", message: expect.not.stringContaining("--outputs") };
  await expect(archive({})).rejects.toMatchObject(unhinted);
  await expect(archive({ outputs: true })).rejects.toMatchObject(unhinted);
});
