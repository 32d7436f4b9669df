import { execFile } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { inject } from "vitest";

import { startTestNode, type TestNode, type TestNodeOptions } from "../../support/node.ts";
import { releaseCommits } from "./releases.ts";

/** One built version of Blanket. */
export interface Build {
  readonly directory: string;
  readonly launcher: string;
  readonly version: string;
}

/** Every release, for the tests of stored data. */
export const releases = releaseCommits.map(({ commit }) =>
  buildAt(join(inject("releasesDirectory"), commit)),
);
/** The only release whose programs and nodes must work beside this version. */
export const release = releases.at(-1) as Build;
export const current = buildAt(fileURLToPath(new URL("../../..", import.meta.url)));

/** An upper bound for a busy machine. No test waits this long when it passes. */
export const withinMs = 60_000;

export function isAtLeast(build: Build, version: string): boolean {
  return build.version.localeCompare(version, "en", { numeric: true }) >= 0;
}

/** The releases that have a feature which came with `version`. */
export function releasesSince(version: string): readonly Build[] {
  return releases.filter((one) => isAtLeast(one, version));
}

export function releaseAt(version: string): Build {
  return releases.find((one) => one.version === version) as Build;
}

function buildAt(directory: string): Build {
  const { version } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
  return { directory, launcher: join(directory, "bin/blanket"), version };
}

export function startNode(build: Build, options: TestNodeOptions = {}): Promise<TestNode> {
  return startTestNode({ readyWithinMs: withinMs, ...options, program: [build.launcher] });
}

export interface CliResult {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

export function runCli(
  build: Build,
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  stdin = "",
): Promise<CliResult> {
  return new Promise((resolve) => {
    // A test that names no node must fail, not reach the developer's own node at the default URL.
    const BLANKET_URL = "not a URL";
    // A cache has room for the compiled commands of one build, so builds would evict each other's.
    const XDG_CACHE_HOME = join(build.directory, "node_modules/.cache/user");
    const options = { env: { ...process.env, BLANKET_URL, XDG_CACHE_HOME, ...environment } };
    const child = execFile(build.launcher, args, options, (_error, out, err) =>
      resolve({ code: child.exitCode, out, err }),
    );
    // The command may exit without reading its input.
    child.stdin?.on("error", () => {}).end(stdin);
  });
}

/** Runs a command with `--json` and returns its output. @throws unless it exits with 0 */
export async function runCliJson<T>(...[build, args, ...rest]: Parameters<typeof runCli>) {
  const { code, out, err } = await runCli(build, [...args, "--json"], ...rest);
  if (code !== 0) throw new Error(`blanket ${args.join(" ")} exited with ${code}: ${err}`);
  return JSON.parse(out) as T;
}

/** Imports an export by name from dist/, because files move between versions. */
export async function importFrom<T>(build: Build, name: string): Promise<T> {
  const declaration = new RegExp(`^export (const|function) ${name}\\b`, "m");
  const files = globSync("dist/{cli,client,contract,core}/**/*.js", { cwd: build.directory })
    .map((file) => join(build.directory, file))
    .filter((file) => declaration.test(readFileSync(file, "utf8")));
  const [file] = files;
  if (file === undefined || files.length > 1) {
    throw new Error(`Expected one export named ${name} in ${build.directory}: ${files.join(" ")}`);
  }
  return (await import(file))[name] as T;
}
