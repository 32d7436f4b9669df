import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

import { buildCommit } from "../../compat/support/build-release.ts";
import { releaseCommits } from "../../compat/support/releases.ts";

/** Builds a release from git with its own scripts, as `old/` and `old.tar.gz` in `directory`. */
export async function buildOldRelease(directory: string, version: string): Promise<void> {
  const source = join(directory, "source");
  const [{ commit }] = releaseCommits.filter((each) => each.version === version);
  await buildCommit(source, commit);
  // That build leaves out the web UI.
  mkdirSync(join(source, "dist/web"), { recursive: true });
  writeFileSync(join(source, "dist/web/index.html"), "");
  // The release script knows a package by its real path.
  execFileSync(
    "sh",
    ["-c", "cp -RLl node_modules real; rm -r node_modules; mv real node_modules"],
    {
      cwd: source,
    },
  );
  const script = join(source, "scripts/release/main.ts");
  execFileSync(process.execPath, [script, "--tree", join(directory, "old")]);
  const tar = execFileSync("tar", ["-cf", "-", "-C", directory, "old"], { maxBuffer: Infinity });
  writeFileSync(join(directory, "old.tar.gz"), gzipSync(tar, { level: 0 }));
}
