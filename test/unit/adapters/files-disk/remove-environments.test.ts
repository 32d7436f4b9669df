/**
 * Goal: deleting a task's virtual environments takes nothing else.
 * Method: a real temporary directory.
 */
import { existsSync } from "node:fs";
import { mkdir, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { expect, it } from "vitest";

import { removeEnvironments } from "../../../../src/adapters/files-disk/remove-environments.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

it("spares results among them, declared outputs, and whatever a link leads to", async () => {
  const [root, outside] = [await tempDirectory(), await tempDirectory()];
  const going = [
    "a/.venv/pyvenv.cfg",
    "a/.venv/lib/python3.12/x",
    "a/.venv/lib64/python3.12/x",
    "conda/conda-meta/history",
    "conda/bin/x",
  ];
  const staying = [
    "pyvenv.cfg",
    "lib/python3/x",
    "a/.venv/lib/models/best.pt",
    "a/.venv/bin/train.sh",
    "a/lib/python3/x",
    "out/pyvenv.cfg",
    "out/lib/python3/x",
  ];
  const inside = (paths: readonly string[]) => paths.map((path) => join(root, path));
  const linked = ["pyvenv.cfg", "lib/python3/x"].map((path) => join(outside, path));
  for (const path of [...inside(going), ...inside(staying), ...linked]) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, "x".repeat(10_000));
  }
  await symlink(outside, join(root, "link"));
  await symlink(outside, join(root, "conda/lib"));

  const removed = await Array.fromAsync(removeEnvironments(root, (path) => path === "out"));
  expect(removed.map(({ path }) => path)).toEqual(["a/.venv", "conda"]);
  expect(removed[0].bytes).toBeGreaterThanOrEqual(30_000);
  expect(inside(going).filter(existsSync)).toEqual([]);
  expect([...inside(staying), ...linked].filter((path) => !existsSync(path))).toEqual([]);
});
