// A group's permission always counts, because it is also the mask of an ACL.

import { lstatSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

import { orUndefined, errnoOf } from "../core/errors.ts";

const stickyBit = 0o1000;

/** The path, or a directory on the way to it, that a user other than root can change. */
export function findWritable(path: string, isPassed = false): string | undefined {
  const stats = orUndefined(() => lstatSync(path));
  const parent = dirname(path);
  const above = parent === path ? undefined : findWritable(parent, stats !== undefined);
  if (above !== undefined || stats === undefined || stats.isCharacterDevice()) return above;
  if (stats.uid !== 0) return path;
  if (stats.isSymbolicLink()) {
    return isLoop(path)
      ? undefined
      : findWritable(resolve(realpathSync(parent), readlinkSync(path)), isPassed);
  }
  // In a directory such as /tmp, users can add entries, but cannot replace those of root.
  const isProtected = isPassed && (stats.mode & stickyBit) !== 0;
  return (stats.mode & 0o022) === 0 || isProtected ? undefined : path;
}

function isLoop(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (error) {
    return errnoOf(error) === "ELOOP";
  }
}
