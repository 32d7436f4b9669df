import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { globSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import { execa } from "execa";
import type { TestProject } from "vitest/node";

import { buildOnce, openCache } from "./build-cache.ts";
import { releaseCommits } from "./releases.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** Has one directory for each release, named after its commit. */
    releasesDirectory: string;
  }
}

const checkout = fileURLToPath(new URL("../../..", import.meta.url));

/** Vitest's global setup: builds from git history the releases that the cache lacks. */
export default async function setup(project: TestProject): Promise<void> {
  for (const { commit } of releaseCommits) requireCommit(checkout, commit);
  const cache = openCache(join(checkout, "node_modules/.cache/releases"), hashBuildInputs());
  const builds = releaseCommits.map(({ commit }) =>
    buildOnce(join(cache, commit), (directory) => buildCommit(directory, commit)),
  );
  // If one fails, the others still finish and clean up.
  await Promise.allSettled(builds);
  await Promise.all(builds);
  project.provide("releasesDirectory", cache);
}

/** Everything but the commit. A build links to the checkout's packages by their absolute paths. */
function hashBuildInputs(): string {
  const recipe = readFileSync(import.meta.filename, "utf8");
  const installed = readFileSync(join(checkout, "node_modules/.package-lock.json"), "utf8");
  const inputs = [recipe, checkout, readLock(checkout), installed, process.version, process.arch];
  return createHash("sha256").update(JSON.stringify(inputs)).digest("hex").slice(0, 16);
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

export async function buildCommit(directory: string, commit: string): Promise<void> {
  const run = (command: string, ...args: readonly string[]) =>
    execa(command, args, { cwd: directory, stdin: "ignore" });
  mkdirSync(directory);
  const archive = join(directory, "source.tar");
  await run("git", "-C", checkout, "archive", "--output", archive, commit);
  await run("tar", "-xf", archive);
  rmSync(archive);
  // No test opens a release's web UI. Without it, the build needs none of the browser packages.
  writeFileSync(join(directory, "scripts/build-web.ts"), "");
  skipTypeCheck(join(directory, "src/tsconfig.json"));

  const dropped = droppedPackages(readLock(checkout), readLock(directory));
  if (dropped !== undefined) {
    linkPackages(directory);
    for (const { path, version } of dropped) download(join(directory, path), version);
  } else {
    await run("npm", "ci", "--include=dev", "--ignore-scripts");
    await run("sh", "scripts/link-node.sh");
  }
  await run("npm", "run", "--silent", "build");
}

/** Type checks and declarations take most of a build's time, and do not change its JavaScript. */
function skipTypeCheck(file: string): void {
  const config = JSON.parse(readFileSync(file, "utf8"));
  const compilerOptions = { ...config.compilerOptions, noCheck: true, declaration: false };
  writeFileSync(file, JSON.stringify({ ...config, compilerOptions }));
}

function linkPackages(directory: string): void {
  const patterns = ["node_modules/{.bin,[!@]*}", "node_modules/@*/*"];
  for (const path of globSync(patterns, { cwd: checkout })) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    symlinkSync(join(checkout, path), join(directory, path));
  }
}

/** Unpacks one package, without its dependencies, into the directory that has its name. */
function download(target: string, version: string): void {
  // A package that the lock file has dropped may still be installed, and so be linked.
  rmSync(target, { force: true });
  mkdirSync(target, { recursive: true });
  const name = target.split("/node_modules/").at(-1);
  const pack = ["pack", "--silent", "--pack-destination", target, `${name}@${version}`];
  const archive = execFileSync("npm", pack, { cwd: checkout, encoding: "utf8" }).trim();
  execFileSync("tar", ["-xf", archive, "--strip-components=1"], { cwd: target });
}

/** The `packages` of a package-lock.json, by path. The empty path is the project itself. */
export type LockedPackages = Readonly<
  Record<string, { readonly version?: string; readonly dev?: boolean }>
>;

/** Development dependencies that a release's build needs. */
const buildTools = ["typescript", "esbuild", "@types/node"].map((name) => `node_modules/${name}`);

/**
 * The packages that the release needs in addition to the checkout's, or undefined if it cannot use
 * those. Versions must match exactly: with a newer storage or network library, the tests would not
 * run the program that users have installed.
 */
export function droppedPackages(
  installed: LockedPackages,
  release: LockedPackages,
): readonly { readonly path: string; readonly version: string }[] | undefined {
  const differing = Object.entries(release)
    .filter(([path, { dev }]) => path !== "" && (dev !== true || buildTools.includes(path)))
    .map(([path, { version = "" }]) => ({ path, version }))
    .filter(({ path, version }) => (installed[path]?.version ?? "") !== version);
  // A nested package would be written through its parent's link, into the checkout.
  const canAdd = (path: string) => !(path in installed) && !path.includes("/node_modules/");
  return differing.every(({ path }) => canAdd(path)) ? differing : undefined;
}

function readLock(directory: string): LockedPackages {
  return JSON.parse(readFileSync(join(directory, "package-lock.json"), "utf8")).packages;
}
