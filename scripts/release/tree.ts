/** The contents of an archive. They do not depend on the time, the umask or the checkout's path. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";

import { schemaVersion as schema } from "../../src/adapters/store-level/schema-version.ts";
import type { Outlines } from "../../src/cli/outline/outline.ts";
import type { Release } from "../../src/config/installed.ts";
import { supportedFeatures as features } from "../../src/core/features.ts";
import type * as Version from "../../src/core/version.ts";
import { code } from "./code.ts";
import { type Files, isExecutable, pathsIn, writeFiles } from "./files.ts";
import { thirdPartyLicenses } from "./licenses.ts";
import { manPage } from "./man-page.ts";
import { binaries } from "./packages.ts";

export async function writeTree(directory: string, arch: string): Promise<void> {
  if (existsSync(directory)) throw new Error(`${directory} exists; name a new directory.`);
  const { version, commit } = (await import(resolve("dist/core/version.js"))) as typeof Version;
  const outlines = JSON.parse(readFileSync("dist/cli/outline/outlines.json", "utf8")) as Outlines;
  const day = new Date(commitTimeS() * 1000).toISOString().slice(0, 10);
  const licenses = thirdPartyLicenses(
    `The licence of Node.js is in node_modules/node-linux-${arch}/LICENSE.`,
    "Those of the web UI's packages are in dist/web/licenses.md.\n",
  );
  const files: Files = [
    ...packagedFiles(),
    ...(await code()),
    ...binaries(arch),
    ["THIRD-PARTY-LICENSES.md", licenses],
    ["share/man/man1/blanket.1", manPage(outlines, version, day)],
  ];
  const facts = {
    version,
    commit,
    arch,
    build: hashOf(files),
    time: commitTimeS(),
    schema,
    features,
  };
  const release = `${JSON.stringify(facts satisfies Release)}\n`;
  // Last, so that a tree with this file is complete.
  writeFiles(directory, [...files, ["release.json", release]]);
}

/** In seconds since 1970, or 0 outside a git repository. */
export function commitTimeS(): number {
  const { stdout } = spawnSync("git", ["--git-dir=.git", "log", "-1", "--format=%ct"]);
  return Number(stdout?.toString() ?? 0);
}

/** The files of the npm package, except its code and the script that downloads Node.js. */
function packagedFiles(): Files {
  const { files, name, version, description, license, type, bin, main } = JSON.parse(
    readFileSync("package.json", "utf8"),
  ) as Readonly<Record<string, unknown>> & { readonly files: readonly string[] };
  const manifest = { name, version, description, license, type, bin, main };
  const paths = files
    .filter((path) => !/^(?:!|dist\b|runtime\b)/.test(path))
    .flatMap((path) => (statSync(path).isDirectory() ? pathsIn(path) : [path]))
    .filter((path) => path !== "bin/dev.js" && !path.includes("__pycache__/"));
  return [
    ["package.json", `${JSON.stringify(manifest, null, 2)}\n`],
    ...paths.map((path) => [path, readFileSync(path)] as const),
  ];
}

function hashOf(files: Files): string {
  const hash = createHash("sha256");
  for (const [path, contents] of files.toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    hash.update(`${path}\0${isExecutable(path)}\0${Buffer.byteLength(contents)}\0`);
    hash.update(contents);
  }
  return hash.digest("hex").slice(0, 12);
}
