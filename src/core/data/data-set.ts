// The named records of data sets, and who may use them. @see docs/protocol.md#data-sets

import { type Actor, assertMayChange } from "../access/owner.ts";
import { BlanketError } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import { isAdmin, mayAccess, notTheirs } from "../rights/privacy.ts";
import type { DataTree } from "../spec/data-use.ts";

/** It stays after its last version was removed, so that no number is used twice. */
export type DataSet = {
  /** The highest number that a version was given. */
  readonly last: number;
  /** Absent while the name is free. */
  readonly owner?: string;
  readonly account?: string;
  /** With accounts, everybody may read it. */
  readonly isShared?: true;
  /** It came from this cluster's backup, so a repeated restore may add versions to it. */
  readonly isRestored?: true;
  /** When a version was last removed, in Unix milliseconds. */
  readonly removedAt?: number;
};

/** The blob with the compressed text of a manifest. */
export type ManifestBlob = { readonly sha256: string; readonly sizeBytes: number };

/** A node found its copy changed. Both times are Unix milliseconds by that node's clock. */
export type DataDamage = {
  readonly node: NodeId;
  /** When the copy was last known to be intact. */
  readonly from: number;
  readonly to: number;
  /** One of the paths that had changed. */
  readonly path: string;
};

/** The value of the record `NAME@VERSION`. Only `keepers` and `damage` ever change. */
export type DataVersion = {
  readonly name: string;
  readonly version: number;
  readonly tree: DataTree;
  readonly manifest: ManifestBlob;
  readonly files: number;
  readonly bytes: number;
  /** That of its data set when it was put. */
  readonly account?: string;
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly createdBy: string;
  /** If a task has put it: the ids of that task and its groups, and each `GROUP/STEP`. */
  readonly putBy?: readonly string[];
  /** The nodes that have synced the tree, and do not drop it. */
  readonly keepers: readonly NodeId[];
  readonly damage?: readonly DataDamage[];
};

/** A name can pass to another person, who must find no file of the first in their folder. */
export function treeOf(name: string, account: string | undefined, digest: string): DataTree {
  return `${account === undefined ? name : `${name}+${account}`}/${digest}`;
}

export function folderOf(tree: DataTree): string {
  return tree.slice(0, tree.indexOf("/"));
}

export function dataSetOf(tree: DataTree): string {
  return tree.slice(0, tree.search(/[+/]/));
}

export function digestOf(tree: DataTree): string {
  return tree.slice(tree.indexOf("/") + 1);
}

export function manifestMissing(sha256: string): BlanketError {
  const message = `the manifest has not been uploaded; PUT it to /blob/${sha256}.`;
  return new BlanketError("UPLOAD_INVALID", message, { sha256 });
}

export function isShared(set: DataSet | undefined, { account }: DataVersion): boolean {
  return set?.isShared === true && set.account === account;
}

export function mayRead(actor: Actor, set: DataSet | undefined, version: DataVersion): boolean {
  return isShared(set, version) || mayAccess(actor, version.account);
}

/** @throws SCOPE_EXCEEDED */
export function assertMayRead(actor: Actor, set: DataSet | undefined, version: DataVersion): void {
  if (mayRead(actor, set, version)) return;
  throw notTheirs(`the data set ${version.name}`, set?.owner ?? version.createdBy, version.account);
}

/** For a new version, a removal or sharing. @throws SCOPE_EXCEEDED */
export function assertMayWrite(actor: Actor, name: string, set: DataSet | undefined): void {
  if (set?.owner === undefined || isAdmin(actor)) return;
  if (set.account === undefined && actor.account === undefined)
    return assertMayChange(actor, `the data set ${name}`, set.owner);
  if (mayAccess(actor, set.account)) return;
  const message = `the data set ${name} belongs to ${set.owner}; choose another name, or ask ${set.owner} or an admin.`;
  throw new BlanketError("SCOPE_EXCEEDED", message, { owner: set.owner });
}

/**
 * Why commands that run as this account cannot read the version. Not even an admin's can, because
 * the files are closed to them on disk. Without an account, they run as the task user.
 */
export function whyClosedTo(
  account: string | undefined,
  set: DataSet | undefined,
  version: DataVersion,
): string | undefined {
  if (isShared(set, version) || account === version.account) return undefined;
  const owner = set?.owner ?? version.createdBy;
  return `the data set ${version.name} is private to ${version.account ?? "tasks without an account"}; ${owner} or an admin can run \`blanket data share ${version.name}\`.`;
}
