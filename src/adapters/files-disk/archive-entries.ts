import type { Stats } from "node:fs";
import { lstat, opendir, readlink } from "node:fs/promises";
import { join } from "node:path";

import type { ArchiveEntry } from "../../archive/entry.ts";
import { innerLinkTarget } from "../../archive/inner-link.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { logOrderName } from "../../core/log/order.ts";
import { logRest } from "../../core/log/rest.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { hasHole, holeAt, isHoleMark } from "./log-holes.ts";
import { openResult } from "./open-result.ts";

/**
 * Lists a task's directory recursively, sorted by name, each directory before its contents. Links
 * that stay inside the directory are kept. Other links, pipes, sockets, devices and files that
 * disappear during the walk are skipped. A log's hole, which could be terabytes of zeros, is
 * replaced by one line that says how much was dropped.
 */
export async function* archiveEntries(root: string, below = ""): AsyncGenerator<ArchiveEntry> {
  for (const name of await namesIn(join(root, below))) {
    const path = below === "" ? name : `${below}/${name}`;
    const found = await lookAt(join(root, path));
    const entry = found === undefined ? undefined : await entryAt(root, path, found);
    if (entry === undefined) continue;
    yield entry;
    if (entry.kind === "directory") yield* archiveEntries(root, path);
  }
}

async function namesIn(directory: string): Promise<readonly string[]> {
  const names: string[] = [];
  try {
    for await (const { name } of await opendir(directory)) {
      names.push(name);
      if (names.length > limits.archiveNamesMax) throw tooMany(directory);
    }
  } catch (error) {
    if (!isAbsence(error)) throw diskFault(error, directory);
  }
  return names.toSorted();
}

function tooMany(directory: string): BlanketError {
  const { archiveNamesMax } = limits;
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `${directory} contains more than ${archiveNamesMax} files, which is too many to pack; download them individually.`,
    { directory, archiveNamesMax },
  );
}

async function lookAt(path: string): Promise<Stats | undefined> {
  try {
    return await lstat(path);
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw diskFault(error, path);
  }
}

async function entryAt(
  root: string,
  path: string,
  found: Stats,
): Promise<ArchiveEntry | undefined> {
  if (found.isDirectory()) return { kind: "directory", path };
  if (found.isSymbolicLink()) {
    if (isHoleMark(root, path)) return undefined;
    const target = innerLinkTarget(root, path, await readlink(join(root, path)).catch(() => "/"));
    return target === undefined ? undefined : { kind: "link", path, target };
  }
  // Logs are packed without their holes, which invalidates the recorded offsets.
  if (path === logOrderName && hasHole(root)) return undefined;
  // Use the same checks as a download: a parent directory may have become a link by now.
  const hole = holeAt(root, path);
  const file = found.isFile() ? await openResult(root, path) : undefined;
  if (file?.kind !== "file") return undefined;
  const isCut = hole !== undefined && hole.to <= file.sizeBytes;
  const { sizeBytes, read } = isCut ? logRest(file, 0, hole) : file;
  return { kind: "file", path, sizeBytes, isExecutable: (found.mode & 0o100) !== 0, read };
}
