// Sends a task to a node that has its `cwd`, and one of `--here` to no other copy of it.
// @see docs/protocol.md#local-directories

import { runsAs } from "../access/person.ts";
import { tableOf } from "../driver/choice.ts";
import { supports } from "../features.ts";
import type { Hash, NodeId } from "../ids.ts";
import { type Member, roomOfMember } from "../membership/member.ts";
import type { SeenMember } from "../membership/view.ts";
import { fitOf, mayFitOnCards } from "../resources/room.ts";
import { type LocalDirectory, sealedEnvironmentOf } from "../spec/file-reference.ts";
import { type Needs, needsOf } from "../spec/needs.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { offersType } from "../spec/submitted-file.ts";
import { requiredDirectory } from "../task/sealed-environment.ts";
import { whyNotForPerson } from "./accounts.ts";
import { hasTags, needsGpus } from "./eligible.ts";
import { configuredDriver } from "./why-no-driver.ts";

/** The id of the caller's directory. It travels as a sealed variable. */
export const directoryIdVariable = "BLANKET_CWD_ID";

/** In place of an id: the caller has named the directory, so any with that path will do. */
export const anyDirectoryId = "any";

/** In place of a node: the caller's directory is on no node's own disk. */
export const noHolder = "none" as NodeId;

export interface DirectoryNeed {
  readonly path: string;
  readonly account?: string;
  /** Undefined if any directory with that path will do. */
  readonly bound?: LocalDirectory;
  /** If no node has the directory, the task does not wait for it, but starts and fails. */
  readonly isOptional?: true;
}

/**
 * Undefined if the task has no `cwd`, or runs on a machine that is not its node. The caller's
 * directory must be on the node even then, because nothing else says which site has it.
 */
export function directoryNeed(spec: TaskSpec): DirectoryNeed | undefined {
  const { cwd: path } = spec;
  const isOptional = requiredDirectory(spec) === undefined;
  const isElsewhere = (tableOf(spec.driver) ?? "container") !== "container";
  if (path === undefined || (isOptional && isElsewhere)) return undefined;
  const account = runsAs(spec);
  const own = spec.directory ?? sealedEnvironmentOf(spec)?.directory;
  return {
    path,
    ...(account && { account }),
    ...(own?.path === path && { bound: own }),
    ...(isOptional && { isOptional }),
  };
}

/** The number of nodes on which the task, or its gang, must start together. */
export function nodesNeeded({ array, member }: TaskSpec): number {
  return array?.isGang ? array.total : (member?.gang?.size ?? 1);
}

/** The nodes that could run the task, if they are present and have its directory. */
export function equippedFor(needs: Needs, all: readonly SeenMember[]): readonly Member[] {
  return all.flatMap(({ status, member }) =>
    status !== "retired" && isEquipped(member, needs) ? member : [],
  );
}

/** It may be off, cordoned or waiting for `nvidia-smi`. That is no reason to run other files. */
function isEquipped(member: Member, needs: Needs): boolean {
  const { gpuSlots, drivers = [] } = member;
  const groups = gpuSlots && needsGpus(needs) ? [...member.groups, gpuSlots] : member.groups;
  if (!offersType(member, needs.type) || !supports(needs, member.features)) return false;
  if (whyNotForPerson(member, needs) !== undefined) return false;
  const driver = configuredDriver(needs);
  if (driver !== undefined && !drivers.some(({ name }) => name === driver)) return false;
  // A node that is short of space announces no slots until it has room again.
  const usable = groups.filter(({ slots }) => slots > 0 || member.isShortOfSpace === true);
  if (!usable.some(({ tags }) => hasTags(needs.tags, new Set(tags)))) return false;
  const room = roomOfMember(member, undefined);
  return fitOf(needs, room) !== "never" || (needsGpus(needs) && mayFitOnCards(needs, room));
}

/** A reboot or a new clone changes the directory's id, but not that of its node. */
export function isOtherCopy(bound: LocalDirectory, node: NodeId, id: string | undefined): boolean {
  if (id === undefined || node === bound.node) return false;
  return bound.node === noHolder ? !hasSameInode(id, bound.id) : id !== bound.id;
}

/** An NFS client sees the inode numbers of its server. */
function hasSameInode(a: string, b: string): boolean {
  return a.split(":").at(-1) === b.split(":").at(-1);
}

/** Equal for tasks that need the same directory. One person's home may be closed to another. */
export function directoryKey({ account, path, bound }: DirectoryNeed): string {
  return [account, path, bound?.id].filter(Boolean).join(":");
}

/** How a node names a directory that it lacks to the others. */
export function directoryDigest(hash: Hash, need: DirectoryNeed): string {
  return hash(directoryKey(need)).slice(0, 12);
}

/** Whether the node has announced that it lacks the directory. */
export function announcesAbsent(
  hash: Hash,
  member: Member | undefined,
  need: DirectoryNeed,
): boolean {
  const absent = member?.absentDirectories ?? [];
  return absent.length > 0 && absent.includes(directoryDigest(hash, need));
}

/**
 * Whether a node that lacks the task's directory leaves the task to others. Nodes that are away
 * count, because one of them may have the directory.
 */
export function leavesWithout(
  hash: Hash,
  spec: TaskSpec,
  node: NodeId,
  all: readonly SeenMember[],
): boolean {
  const need = directoryNeed(spec);
  if (!need?.isOptional) return need !== undefined;
  const others = equippedFor(needsOf(spec), all).filter(
    (member) => member.id !== node && !announcesAbsent(hash, member, need),
  );
  return others.length >= nodesNeeded(spec);
}
