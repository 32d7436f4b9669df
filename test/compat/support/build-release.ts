import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import type { TestProject } from "vitest/node";

declare module "vitest" {
  interface ProvidedContext {
    releaseDirectory: string;
  }
}

/** Version 0.1.0. */
const releaseCommit = "4ffa9b78b4bd79d92e3ec99e29ae7cc962f7dd2f";
const checkout = fileURLToPath(new URL("../../..", import.meta.url));

/** Vitest's global setup: builds the release from git history, once for all test files. */
export default function setup(project: TestProject): () => void {
  requireCommit(checkout, releaseCommit);
  const directory = mkdtempSync(join(tmpdir(), "blanket-release-"));
  const remove = () => rmSync(directory, { recursive: true, force: true });
  try {
    build(directory);
  } catch (error) {
    remove();
    throw error;
  }
  project.provide("releaseDirectory", directory);
  return remove;
}

/** @throws if the commit is missing, so that a shallow clone cannot pass by skipping the tests */
export function requireCommit(repository: string, commit: string): void {
  const found = spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: repository });
  if (found.status === 0) return;
  throw new Error(
    `The compatibility tests build commit ${commit}, but git cannot find it in ${repository}. ` +
      "Run them in a full clone, or run `git fetch --unshallow` first.",
  );
}

function build(directory: string): void {
  const run = (command: string, ...args: readonly string[]) =>
    execFileSync(command, args, { cwd: directory, stdio: ["ignore", "inherit", "inherit"] });
  const archive = join(directory, "source.tar");
  run("git", "-C", checkout, "archive", "--output", archive, releaseCommit);
  run("tar", "-xf", archive);

  if (satisfies(readLock(checkout), readLock(directory))) {
    symlinkSync(join(checkout, "node_modules"), join(directory, "node_modules"));
  } else {
    run("npm", "ci", "--include=dev", "--ignore-scripts");
    run("sh", "scripts/link-node.sh");
  }
  run("npm", "run", "--silent", "build");
}

/** The `packages` of a package-lock.json, by path. The empty path is the project itself. */
export type LockedPackages = Readonly<
  Record<string, { readonly version?: string; readonly dev?: boolean }>
>;

/** Development dependencies that the release's build needs. */
const buildTools = ["typescript", "esbuild", "@types/node"].map((name) => `node_modules/${name}`);

/**
 * Whether the release can use the checkout's node_modules. Versions must match exactly: with a
 * newer storage or network library, the tests would not run the program that users have installed.
 */
export function satisfies(installed: LockedPackages, release: LockedPackages): boolean {
  return Object.entries(release)
    .filter(([path, { dev }]) => path !== "" && (dev !== true || buildTools.includes(path)))
    .every(([path, { version }]) => installed[path]?.version === version);
}

function readLock(directory: string): LockedPackages {
  return JSON.parse(readFileSync(join(directory, "package-lock.json"), "utf8")).packages;
}
