import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { gzipSync } from "node:zlib";

import { listFiles } from "./files.ts";
import { commitTimeS } from "./tree.ts";

const filesMax = 500;

/** Packs `tree` with GNU tar, and returns its size in words. */
export function writeArchive(tree: string, archive: string, bytesMax: number): string {
  const stable = ["--format=gnu", "--sort=name", `--mtime=@${commitTimeS()}`];
  const owner = ["--owner=0", "--group=0", "--numeric-owner"];
  const tar = execFileSync("tar", ["-cf", "-", ...stable, ...owner, basename(tree)], {
    cwd: dirname(tree),
    maxBuffer: Infinity,
  });
  // The lock file pins Node.js and its zlib, but not the system's gzip.
  const packed = gzipSync(tar);
  const count = listFiles(tree).length;
  const size = `${(packed.length / 1e6).toFixed(1)} MB, ${count} files`;
  if (packed.length > bytesMax || count > filesMax) {
    throw new Error(
      `${basename(archive)} has ${size}, but the limits are ${bytesMax / 1e6} MB and ${filesMax} files; bundle or remove a dependency.`,
    );
  }
  writeFileSync(archive, packed);
  return size;
}
