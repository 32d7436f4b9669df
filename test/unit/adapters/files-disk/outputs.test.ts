/**
 * Goal: outputs keep links and executable bits, and never contain a file from outside the task's
 * directory.
 * Method: a real temporary directory. The outputs are unpacked as another task's upload.
 */
import { execFileSync } from "node:child_process";
import { lstat, mkdir, readFile, readlink, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { tarOf } from "../../../../src/archive/pack.ts";
import { setModifiedAt } from "../../../../src/archive/write-file.ts";
import { modifiedAtOf } from "../../../../src/core/output/file-times.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { taskIdAt } from "../../../support/stored.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

async function start() {
  const dataDirectory = await tempDirectory();
  const ports = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(ports, { dataDirectory });
  const plan = { id: taskIdAt(1), attempt: 1, files: [], include: [], includeFrom: "/" };
  await files.prepare(plan);
  const root = files.directoryOf(plan.id);
  await mkdir(join(root, "out"));
  const outside = await tempDirectory();
  await writeFile(join(outside, "private"), "private");
  const pack = (pattern: string) => files.packOutputs(plan.id, 1, [pattern], 100_000);
  return { files, plan, root, outside, pack };
}

it("a link to an output stays a link, and a link to another file becomes that file", async () => {
  const { files, plan, root, pack } = await start();
  await writeFile(join(root, "out/run"), "run", { mode: 0o755 });
  await writeFile(join(root, "scratch"), "scratch");
  await symlink(join(root, "out/run"), join(root, "out/latest"));
  await symlink("../scratch", join(root, "out/copy"));
  await symlink("./run", join(root, "out/exact"));
  await mkdir(join(root, "tmp"));
  await symlink("../tmp/../out/run", join(root, "out/detour"));
  await symlink("../tmp/../out", join(root, "out/around"));
  const packed = await pack("out");
  if (packed.kind !== "packed") throw new Error("nothing was packed");
  const id = taskIdAt(2);
  await files.prepare({ ...plan, id, files: [{ path: "in", ...packed.blob, unpack: true }] });
  const received = join(files.directoryOf(id), "in/out");
  expect(await readlink(join(received, "latest"))).toBe("run");
  expect(await readlink(join(received, "exact"))).toBe("./run");
  expect(await readFile(join(received, "detour"), "utf8")).toBe("run");
  expect(await readlink(join(received, "around"))).toBe(".");
  expect(await readFile(join(received, "copy"), "utf8")).toBe("scratch");
  expect((await lstat(join(received, "run"))).mode & 0o100).toBe(0o100);
});

it("a link that leaves the directory is refused, directly or through another link", async () => {
  const { root, outside, pack } = await start();
  await symlink(outside, join(root, "away"));
  await symlink("../away/private", join(root, "out/indirect"));
  await expect(pack("away")).rejects.toMatchObject({ details: { path: "away" } });
  await expect(pack("out")).rejects.toMatchObject({ details: { path: "out/indirect" } });
  expect(await pack("away/private")).toMatchObject({ kind: "unmatched" });
  await rm(root, { recursive: true });
  await symlink(outside, root);
  expect(await pack("private")).toMatchObject({ kind: "unmatched" });
});

it("a dependent gets the times, and an unpacked tarball gives the same blob", async () => {
  const { files, plan, root, pack } = await start();
  await writeFile(join(root, "out/a"), "a");
  await symlink("a", join(root, "out/link"));
  const times = {
    "out/a": 1_600_000_000_001,
    "out/link": 1_500_000_000_999,
    out: 1_400_000_000_000,
  };
  for (const [path, time] of Object.entries(times)) setModifiedAt(join(root, path), time);
  const packed = await pack("out");
  if (packed.kind !== "packed") throw new Error("nothing was packed");
  const [dependent, imported] = [taskIdAt(2), taskIdAt(3)];
  const upload = { path: ".", ...packed.blob, unpack: true } as const;
  await files.prepare({ ...plan, id: dependent, files: [upload] });
  for (const [path, time] of Object.entries(times))
    expect(modifiedAtOf(await lstat(join(files.directoryOf(dependent), path))), path).toBe(time);
  await files.prepare({ ...plan, id: imported });
  const quota = { bytesMax: Infinity, usedBytes: 0 };
  await files.unpack(imported, (await files.pack(plan.id)) ?? tarOf([]), quota);
  expect(await files.packOutputs(imported, 1, ["out"], 100_000)).toStrictEqual(packed);
});

it("a file next to a checkpoint's file does not change the blob", async () => {
  const { root, pack } = await start();
  await writeFile(join(root, "out/model"), "weights");
  setModifiedAt(join(root, "out"), 1_400_000_000_000);
  const packed = await pack("out/model");
  await writeFile(join(root, "out/scratch"), "");
  expect(await pack("out/model")).toStrictEqual(packed);
});

it("the undated format has no times, and normalizes links", async () => {
  const { files, plan, root } = await start();
  await symlink("./../out/", join(root, "out/self"));
  const directory = { kind: "directory", path: "out" } as const;
  const tar = tarOf([directory, { kind: "link", path: "out/self", target: "." }]);
  expect(await files.packOutputs(plan.id, 1, ["out"], 100_000, "undated")).toStrictEqual({
    kind: "packed",
    blob: await files.storeBlob(tar, Infinity),
  });
});

it("a pipe is refused instead of left out", async () => {
  const { root, pack } = await start();
  execFileSync("mkfifo", [join(root, "out/pipe")]);
  await expect(pack("out")).rejects.toMatchObject({ details: { path: "out/pipe" } });
});

it("a private file or directory stays private", async () => {
  const { files, plan, root, pack } = await start();
  await mkdir(join(root, "out/keys"), { mode: 0o700 });
  await writeFile(join(root, "out/keys/id"), "key", { mode: 0o600 });
  await writeFile(join(root, "out/run"), "run", { mode: 0o700 });
  await writeFile(join(root, "out/team"), "team", { mode: 0o640 });
  const packed = await pack("out");
  if (packed.kind !== "packed") throw new Error("nothing was packed");
  const id = taskIdAt(2);
  await files.prepare({ ...plan, id, files: [{ path: "in", ...packed.blob, unpack: true }] });
  const modeOf = async (path: string) =>
    (await lstat(join(files.directoryOf(id), "in/out", path))).mode & 0o777;
  expect(await Promise.all(["keys", "keys/id", "run"].map(modeOf))).toEqual([0o700, 0o600, 0o700]);
  expect((await modeOf("team")) & 0o007).toBe(0);
});

it("a checkpoint is saved without its pipes and stray links, which are named", async () => {
  const { files, plan, root, outside } = await start();
  await writeFile(join(root, "out/model"), "weights");
  await symlink(join(root, "out/model"), join(root, "out/last"));
  await symlink("deleted", join(root, "out/best"));
  await symlink(join(outside, "private"), join(root, "out/log"));
  // As `python` leads to `python3` in a virtual environment.
  await symlink("log", join(root, "out/chain"));
  execFileSync("mkfifo", [join(root, "out/pipe")]);
  const { blob, leftOut } = await files.packCheckpoint(plan.id, 1, {
    patterns: ["out"],
    bytesMax: 1e5,
  });
  expect(leftOut).toEqual(["out/best", "out/log", "out/pipe", "out/chain"]);
  await files.prepare({ ...plan, attempt: 2, files: [{ path: ".", ...blob, unpack: true }] });
  expect(await readFile(join(root, "out/last"), "utf8")).toBe("weights");
  await expect(lstat(join(root, "out/log"))).rejects.toMatchObject({ code: "ENOENT" });
});
