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
const [{ commit: lastCommit }] = releaseCommits.slice(-1);

/** Vitest's global setup: builds from git history the releases that the cache lacks. */
export default async function setup(project: TestProject): Promise<void> {
  for (const { commit } of releaseCommits) requireCommit(checkout, commit);
  const cache = openReleases();
  await sharedPackages();
  const builds = releaseCommits.map(({ commit }) =>
    buildOnce(join(cache, commit), (directory) => buildCommit(directory, commit)),
  );
  // If one fails, the others still finish and clean up.
  await Promise.allSettled(builds);
  await Promise.all(builds);
  project.provide("releasesDirectory", cache);
}

/** A build links to the shared packages by their absolute paths. */
function openReleases(): string {
  const inputs = [readFileSync(import.meta.filename, "utf8"), checkout, lastCommit, process.arch];
  const key = createHash("sha256").update(JSON.stringify(inputs)).digest("hex").slice(0, 16);
  return openCache(join(checkout, "node_modules/.cache/releases"), key);
}

/** Installs what the last release needs to build and run. The earlier ones mostly need the same. */
async function sharedPackages(): Promise<string> {
  const target = join(openReleases(), "packages");
  await buildOnce(target, async (directory) => {
    const paths = ["package.json", "package-lock.json", ".npmrc", "runtime", "scripts"];
    await unpack(directory, lastCommit, ...paths);
    const file = join(directory, "package.json");
    const manifest = JSON.parse(readFileSync(file, "utf8"));
    const needed = Object.entries(manifest.devDependencies).filter(
      ([name]) =>
        name === "@blanket-project/runtime" || buildTools.includes(`node_modules/${name}`),
    );
    writeFileSync(
      file,
      JSON.stringify({ ...manifest, devDependencies: Object.fromEntries(needed) }),
    );
    // This keeps the versions of the lock file, and drops the other packages from it.
    await runIn(directory, "npm", "install", "--include=dev", "--ignore-scripts", "--no-audit");
    await runIn(directory, "sh", "scripts/link-node.sh");
  });
  return target;
}

function runIn(directory: string, command: string, ...args: readonly string[]) {
  return execa(command, args, { cwd: directory, stdin: "ignore" });
}

async function unpack(directory: string, commit: string, ...paths: readonly string[]) {
  mkdirSync(directory);
  const archive = join(directory, "source.tar");
  await runIn(checkout, "git", "archive", "--output", archive, commit, ...paths);
  await runIn(directory, "tar", "-xf", archive);
  rmSync(archive);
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
  const shared = await sharedPackages();
  await unpack(directory, commit);
  // No test opens a release's web UI. Without it, the build needs none of the browser packages.
  writeFileSync(join(directory, "scripts/build-web.ts"), "");
  skipTypeCheck(join(directory, "src/tsconfig.json"));

  const dropped = droppedPackages(readLock(shared), readLock(directory));
  if (dropped !== undefined) {
    linkPackages(shared, directory);
    for (const { path, version } of dropped) download(join(directory, path), version);
  } else {
    await runIn(directory, "npm", "ci", "--include=dev", "--ignore-scripts");
    await runIn(directory, "sh", "scripts/link-node.sh");
  }
  await runIn(directory, "npm", "run", "--silent", "build");
}

/** Type checks and declarations take most of a build's time, and do not change its JavaScript. */
function skipTypeCheck(file: string): void {
  const config = JSON.parse(readFileSync(file, "utf8"));
  const compilerOptions = { ...config.compilerOptions, noCheck: true, declaration: false };
  writeFileSync(file, JSON.stringify({ ...config, compilerOptions }));
}

function linkPackages(shared: string, directory: string): void {
  const patterns = ["node_modules/{.bin,[!@]*}", "node_modules/@*/*"];
  for (const path of globSync(patterns, { cwd: shared })) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    symlinkSync(join(shared, path), join(directory, path));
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
 * The packages that the release needs in addition to the shared ones, or undefined if it cannot use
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
  // A nested package would be written through its parent's link, into the shared ones.
  const canAdd = (path: string) => !(path in installed) && !path.includes("/node_modules/");
  return differing.every(({ path }) => canAdd(path)) ? differing : undefined;
}

function readLock(directory: string): LockedPackages {
  return JSON.parse(readFileSync(join(directory, "package-lock.json"), "utf8")).packages;
}
