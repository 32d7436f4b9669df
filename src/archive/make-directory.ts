import { mkdirSync } from "node:fs";
import { dirname } from "node:path";

import { errnoOf } from "../core/errors.ts";

/**
 * Creates a directory and any missing parents. Returns false if the path already exists. Avoids
 * recursive `mkdir`, which loops forever under /proc and reports the wrong error on a read-only
 * file system.
 */
export async function makeDirectory(path: string, mode = 0o777): Promise<boolean> {
  try {
    return await makeOne(path, mode);
  } catch (error) {
    if (errnoOf(error) !== "ENOENT" || dirname(path) === path) throw error;
    await makeDirectory(dirname(path), mode);
    // A concurrent call may have created it meanwhile.
    return makeOne(path, mode);
  }
}

async function makeOne(path: string, mode: number): Promise<boolean> {
  try {
    // A download makes one for each member, and the thread pool would double the cost.
    mkdirSync(path, { mode });
    return true;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    throw error;
  }
}

const denied = "permission denied";
const inTheWay = "a file is in the way";

const reasons: Readonly<Record<string, string>> = {
  EACCES: denied,
  EPERM: denied,
  EEXIST: inTheWay,
  ENOTDIR: inTheWay,
  EISDIR: "a directory is in the way",
  EROFS: "the file system is read-only",
  ENOSPC: "the disk is full",
  ENOENT: "it cannot be created there",
};

/** Describes a write error as a phrase for use in a longer message. */
export function whyUnusable(error: unknown): string {
  const code = errnoOf(error, "an error");
  return reasons[code] ?? `the operation failed with ${code}`;
}
