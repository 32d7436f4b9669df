import { spawnSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { onTestFinished } from "vitest";

/** An empty directory that is gone when the test has ended. */
export async function tempDirectory(): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "blanket-test-"));
  onTestFinished(() => removeDirectory(directory));
  return directory;
}

/** Also removes the read-only trees of data sets, which `rm` alone can only as root. */
export async function removeDirectory(directory: string): Promise<void> {
  // The keeper of a node that failed to start may still be creating its files.
  const remove = () => rm(directory, { recursive: true, force: true, maxRetries: 5 });
  await remove().catch(() => {
    spawnSync("chmod", ["-R", "u+rwX", directory]);
    return remove();
  });
}
