/**
 * Goal: a root node stays inside a task's directory if a link appears between two steps.
 * Method: the link is already in place, and the second step is called directly.
 *
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { withPinned } from "../../../../src/adapters/files-disk/other-user.ts";
import { lstatBelow, namesBelow } from "../../../../src/adapters/files-disk/owner-access.ts";
import { removeTree } from "../../../../src/adapters/files-disk/remove-tree.ts";
import { createTaskTree } from "../../../../src/adapters/files-disk/task-tree.ts";
import { canMount } from "../../../support/can-mount.ts";
import { needsRoot, skipUnless } from "../../../support/needs.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

needsRoot();

async function arrange() {
  const base = await tempDirectory();
  const [task, outside] = [join(base, "task"), join(base, "outside")];
  for (const top of [task, outside]) {
    fs.mkdirSync(join(top, "inner"), { recursive: true });
    fs.writeFileSync(join(top, "inner/file"), top);
  }
  fs.symlinkSync(outside, join(task, "link"));
  fs.chownSync(task, 65_534, 65_534);
  return { task, outside };
}

test("nothing behind a link is listed, examined or deleted", async () => {
  const { task, outside } = await arrange();
  expect(await Array.fromAsync(namesBelow(task, join(task, "inner")))).toEqual(["file"]);
  for (const path of ["link", "link/inner"]) {
    await expect(Array.fromAsync(namesBelow(task, join(task, path)))).rejects.toThrow(
      /ENOENT|ENOTDIR/,
    );
  }
  await expect(lstatBelow(task, join(task, "link/inner/file"))).rejects.toThrow("ENOENT");
  await removeTree(task);
  expect([task, join(outside, "inner/file")].map(fs.existsSync)).toEqual([false, true]);
});

test("a pinned directory stays the same when a link takes its place", async () => {
  const { task, outside } = await arrange();
  const text = await withPinned(task, join(task, "inner"), async (pinned) => {
    fs.renameSync(join(task, "inner"), join(task, "moved"));
    fs.symlinkSync(join(outside, "inner"), join(task, "inner"));
    return fs.readFileSync(`${pinned}/file`, "utf8");
  });
  expect(text).toBe(task);
});

test("a link into another mount namespace does not pass for a path inside", async () => {
  skipUnless(canMount(), "needs the right to mount");
  const { task, outside } = await arrange();
  const script = 'mount --bind "$0" "$1/inner"; echo; exec cat';
  const child = spawn("unshare", ["--mount", "sh", "-ec", script, outside, task]);
  onTestFinished(() => void child.kill());
  await once(child.stdout, "data");
  fs.symlinkSync(`/proc/${child.pid}/root${task}/inner`, join(task, "swapped"));
  expect(fs.readFileSync(join(task, "swapped/inner/file"), "utf8")).toBe(outside);
  expect(createTaskTree(task).readSmall("swapped/inner/file")).toBeUndefined();
  await expect(lstatBelow(task, join(task, "swapped/inner/file"))).rejects.toThrow("ENOENT");
});
