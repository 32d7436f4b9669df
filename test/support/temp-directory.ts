import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import { removeLockedTree } from "../../src/archive/locked-tree.ts";

/** An empty directory that is gone when the test has ended. */
export async function tempDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "blanket-test-"));
  onTestFinished(() => removeDirectory(directory));
  return directory;
}

/** Also removes the read-only trees of data sets, which `rm` alone can only as root. */
export function removeDirectory(directory: string): Promise<void> {
  return removeLockedTree(directory);
}
