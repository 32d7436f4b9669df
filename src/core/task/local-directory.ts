// Keeps a task of `run --here --detach` away from other machines' copies of its directory.
// @see docs/protocol.md#local-directories

import type { Person } from "../access/owner.ts";
import { runsAs } from "../access/person.ts";
import type { Hash } from "../ids.ts";
import { pinnedNode } from "../schedule/runs.ts";
import { type LocalDirectory, sealedEnvironmentOf } from "./file-reference.ts";
import type { TaskSpec } from "./spec.ts";

/** The id of the caller's directory. It is a sealed variable, because older nodes ignore those. */
export const directoryIdVariable = "BLANKET_CWD_ID";

export type DirectoryNeed = Pick<TaskSpec, "cwd" | "files" | "tags"> & Person;

/** Undefined if any directory with the task's path will do, as after an edit that names a node. */
export function boundDirectory(spec: DirectoryNeed): LocalDirectory | undefined {
  const directory = sealedEnvironmentOf(spec)?.directory;
  if (directory === undefined || directory.path !== spec.cwd) return undefined;
  return pinnedNode(spec.tags) === undefined ? directory : undefined;
}

/** A reboot or a new clone changes the id, so the first node is known by its name. */
export function isOtherCopy(bound: LocalDirectory, node: string, id: string | undefined): boolean {
  return id !== undefined && id !== bound.id && node !== bound.node;
}

/** An NFS client sees the inode numbers of its server. */
export function hasSameInode(a: string, b: string): boolean {
  return a.split(":").at(-1) === b.split(":").at(-1);
}

/** Equal for tasks that need the same directory. One person's home may be closed to another. */
export function directoryKey(need: DirectoryNeed): string {
  return [runsAs(need), need.cwd, boundDirectory(need)?.id].filter(Boolean).join(":");
}

/** How a node names a directory that it lacks to the others. */
export function directoryDigest(hash: Hash, need: DirectoryNeed): string {
  return hash(directoryKey(need)).slice(0, 12);
}
