import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { execa } from "execa";

/** Returns the cache's directory for `key`, and removes those of all other keys. */
export function openCache(root: string, key: string): string {
  mkdirSync(join(root, key), { recursive: true });
  for (const name of readdirSync(root)) {
    if (name !== key) rmSync(join(root, name), { recursive: true, force: true });
  }
  return join(root, key);
}

/**
 * Unless `target` exists, lets `build` create a directory, and moves that there. The last step is
 * a rename, so an interrupted or concurrent run never sees a partial build.
 */
export async function buildOnce(
  target: string,
  build: (directory: string) => Promise<void>,
): Promise<void> {
  if (existsSync(target)) return;
  // Node.js refuses to run TypeScript below node_modules, so the build runs elsewhere.
  const scratch = mkdtempSync(join(tmpdir(), "blanket-release-"));
  const staging = mkdtempSync(`${target}.partial-`);
  try {
    // A subdirectory, because other users cannot enter the one that mkdtemp makes.
    await build(join(scratch, "build"));
    // This copies if the two are on different file systems.
    await execa("mv", [join(scratch, "build"), staging]);
    renameUnlessTaken(join(staging, "build"), target);
  } finally {
    for (const path of [scratch, staging]) rmSync(path, { recursive: true, force: true });
  }
}

function renameUnlessTaken(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "ENOTEMPTY" && code !== "EEXIST") throw error;
  }
}
