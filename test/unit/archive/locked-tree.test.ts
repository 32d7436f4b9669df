import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { removeLockedTree } from "../../../src/archive/locked-tree.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const nobody = 65_534;

test("a user deletes read-only directories, and leaves what a link leads to", async () => {
  const top = await tempDirectory();
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) chownSync(top, nobody, nobody);
  try {
    if (isRoot) process.seteuid?.(nobody);
    mkdirSync(join(top, "data/tree/inner"), { recursive: true });
    mkdirSync(join(top, "other"), 0o555);
    writeFileSync(join(top, "data/tree/inner/file"), "");
    symlinkSync(join(top, "other"), join(top, "data/tree/link"));
    for (const path of ["data/tree/inner", "data/tree"]) chmodSync(join(top, path), 0o555);
    await removeLockedTree(join(top, "data"));
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
  expect(existsSync(join(top, "data"))).toBe(false);
  expect(statSync(join(top, "other")).mode & 0o200).toBe(0);
});
