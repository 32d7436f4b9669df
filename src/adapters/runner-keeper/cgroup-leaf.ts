import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import process from "node:process";

import {
  cgroupMode,
  type CgroupPaths,
  leafName,
  parseOwnCgroups,
} from "../../contract/keeper/own-cgroups.ts";
import { orUndefined } from "../../core/errors.ts";
import type { Log } from "../../ports/log.ts";

/**
 * Moves this process, and no other, into a leaf of its v2 cgroup if that cgroup is delegated to it.
 * Keepers inherit the leaf. Call this before connecting to one: a keeper in another cgroup than its
 * daemon counts as outdated.
 */
export function enterLeaf(log: Log, isDeclaredDelegated: boolean): void {
  try {
    const { unified, memory } = readOwnCgroups();
    if (unified === undefined || memory !== undefined || basename(unified) === leafName) return;
    if (!isDeclaredDelegated && !looksDelegated(unified)) return;
    mkdirSync(join(unified, leafName), { recursive: true });
    writeFileSync(join(unified, leafName, "cgroup.procs"), "0");
  } catch (error) {
    if (isDeclaredDelegated) log.warn("cannot use the delegated cgroup", { error });
  }
}

/**
 * Write access proves nothing: root has it everywhere, and so has a user below their own service
 * manager. But a delegated cgroup is the top of a container's tree, or the top of a user's.
 */
function looksDelegated(cgroup: string): boolean {
  const parent = dirname(cgroup);
  // Only the machine's root cgroup has no `cgroup.type`.
  if (!existsSync(join(parent, "cgroup.procs"))) return existsSync(join(cgroup, "cgroup.type"));
  const userId = process.geteuid?.();
  return userId !== 0 && statSync(cgroup).uid === userId && statSync(parent).uid !== userId;
}

/** The names that keepers give to the cgroups of runs. */
const runName = /^blanket-\w{1,8}-[\da-f]{12}$/;

/**
 * Lets tasks read the leaf, which has the node's private umask, and the cgroups of runs that a
 * 0.4.0 keeper started. Call it after `enterLeaf`. It skips a cgroup that is gone or read-only.
 */
export function openCgroups(own: CgroupPaths = orUndefined(readOwnCgroups) ?? {}): void {
  for (const path of Object.values(own)) {
    const parent = basename(path) === leafName ? dirname(path) : path;
    for (const name of orUndefined(() => readdirSync(parent)) ?? []) {
      if (name === leafName || runName.test(name))
        orUndefined(() => chmodSync(join(parent, name), cgroupMode));
    }
  }
}

function readOwnCgroups(): CgroupPaths {
  return parseOwnCgroups(
    readFileSync("/proc/self/cgroup", "utf8"),
    readFileSync("/proc/self/mountinfo", "utf8"),
  );
}
