// Keeps a task of `run --here --detach` away from other machines' copies of its directory.
// @see docs/protocol.md#local-directories

import { runsAs } from "../access/person.ts";
import type { Hash, NodeId } from "../ids.ts";
import { type Member, roomOfMember } from "../membership/member.ts";
import type { SeenMember } from "../membership/view.ts";
import { fitOf, mayFitOnCards } from "../resources/room.ts";
import { type LocalDirectory, sealedEnvironmentOf } from "../spec/file-reference.ts";
import { isGang } from "../spec/kinds.ts";
import { type Needs, needsOf } from "../spec/needs.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { offersType } from "../spec/submitted-file.ts";
import { requiredDirectory } from "../task/sealed-environment.ts";
import { hasTags, needsGpus } from "./eligible.ts";
import { configuredDriver } from "./why-no-driver.ts";

/** The id of the caller's directory. It travels as a sealed variable. */
export const directoryIdVariable = "BLANKET_CWD_ID";

export interface DirectoryNeed {
  readonly path: string;
  readonly account?: string;
  /** Undefined if any directory with that path will do. */
  readonly bound?: LocalDirectory | undefined;
}

type FindMember = (node: NodeId) => SeenMember | undefined;

/** Undefined if the task requires no directory. */
export function directoryNeed(spec: TaskSpec, find: FindMember): DirectoryNeed | undefined {
  const [path, account] = [requiredDirectory(spec), runsAs(spec)];
  if (path === undefined) return undefined;
  const own = sealedEnvironmentOf(spec)?.directory;
  const holder = own?.path === path && !needsSeveralNodes(spec) ? find(own.node) : undefined;
  const isBound = holder && holder.status !== "retired" && isEquipped(holder.member, needsOf(spec));
  return { path, ...(account && { account }), ...(isBound && { bound: own }) };
}

function needsSeveralNodes(spec: TaskSpec): boolean {
  return isGang(spec) || spec.member?.gang !== undefined || spec.array?.items.kind === "nodes";
}

/** It may be off, cordoned or waiting for `nvidia-smi`. That is no reason to run other files. */
function isEquipped(member: Member, needs: Needs): boolean {
  const { groups, drivers = [] } = member;
  if (!offersType(member, needs.type)) return false;
  const driver = configuredDriver(needs);
  if (driver !== undefined && !drivers.some(({ name }) => name === driver)) return false;
  if (!groups.some(({ slots, tags }) => slots > 0 && hasTags(needs.tags, new Set(tags))))
    return false;
  const room = roomOfMember(member, undefined);
  return fitOf(needs, room) !== "never" || (needsGpus(needs) && mayFitOnCards(needs, room));
}

/** A reboot or a new clone changes the directory's id, but not that of its node. */
export function isOtherCopy(bound: LocalDirectory, node: NodeId, id: string | undefined): boolean {
  return id !== undefined && id !== bound.id && node !== bound.node;
}

/** An NFS client sees the inode numbers of its server. */
export function hasSameInode(a: string, b: string): boolean {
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
