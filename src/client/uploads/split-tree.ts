import { hash } from "node:crypto";

import { tarBytesOf } from "../../archive/pack.ts";
import { blockBytes } from "../../archive/tar-header.ts";
import { limits } from "../../core/limits.ts";
import { bytesOfAll } from "../../core/output/large-files.ts";
import type { TreeEntry } from "./local-file.ts";

/** Entries that travel as one tar file of exactly `sizeBytes`. */
export interface Part {
  readonly entries: readonly TreeEntry[];
  readonly sizeBytes: number;
}

interface Bounds {
  readonly bytesMax: number;
  readonly partsMax: number;
}

interface Item {
  readonly entry: TreeEntry;
  readonly tarBytes: number;
  /** 48 bits of the hash of the entry's path. */
  readonly key: number;
  /** The first component of the path. */
  readonly top: string;
}

const keyBits = 48;
const endBytes = 2 * blockBytes;

/**
 * Splits each tree by its own content, so that the cluster knows its parts from other commands.
 * Only if that gives more than `partsMax` parts in all do trees get fewer. The smallest go first,
 * because they cost the least to send again.
 */
export function splitTrees<Tree extends { readonly entries: readonly TreeEntry[] }>(
  trees: readonly Tree[],
  { bytesMax, partsMax }: Bounds,
): readonly { readonly tree: Tree; readonly parts: readonly Part[] }[] {
  const splits = trees.map((tree) => ({
    tree,
    parts: splitTree(tree.entries, { bytesMax, partsMax: limits.treeParts }),
  }));
  let excess = splits.flatMap(({ parts }) => parts).length - partsMax;
  for (const one of splits.toSorted((a, b) => bytesOfAll(a.parts) - bytesOfAll(b.parts))) {
    if (excess <= 0) break;
    const count = one.parts.length;
    one.parts = splitTree(one.tree.entries, { bytesMax, partsMax: Math.max(1, count - excess) });
    excess -= count - one.parts.length;
  }
  return splits;
}

/**
 * Splits a tree so that a change to one file changes one part. A small tree is one part. Otherwise
 * large files get a part each, and the rest are divided by the bits of a hash of their paths. A
 * large top-level directory is divided on its own, because it usually holds data and not code.
 *
 * The part size doubles until there are at most `partsMax` parts or it reaches `bytesMax`. A part
 * exceeds `bytesMax` only if it is a single file.
 */
export function splitTree(
  entries: readonly TreeEntry[],
  { bytesMax, partsMax }: Bounds,
): readonly Part[] {
  const items = entries.map(itemOf);
  for (let target = limits.treePartBytes; ; target *= 2) {
    const groups = split(items, Math.min(target, bytesMax));
    if (groups.length > partsMax && target < bytesMax) continue;
    return groups.map((group) => ({
      entries: group.map(({ entry }) => entry),
      sizeBytes: sizeOf(group),
    }));
  }
}

function split(items: readonly Item[], target: number): readonly (readonly Item[])[] {
  if (sizeOf(items) <= target) return [items];
  const isLarge = ({ tarBytes }: Item) => tarBytes > target / 2;
  const small = items.filter((item) => !isLarge(item));
  const folders = [...Map.groupBy(small, ({ top }) => top).values()];
  const isOwn = (folder: readonly Item[]) => sizeOf(folder) > target;
  const groups = [folders.filter((folder) => !isOwn(folder)).flat(), ...folders.filter(isOwn)];
  return [
    ...groups.flatMap((group) => buckets(group, target, 0)),
    ...items.filter(isLarge).map((item) => [item]),
  ];
}

function buckets(
  items: readonly Item[],
  target: number,
  bit: number,
): readonly (readonly Item[])[] {
  if (items.length === 0) return [];
  if (sizeOf(items) <= target || items.length === 1 || bit === keyBits) return [items];
  const unit = 2 ** bit;
  return [0, 1].flatMap((side) => {
    const half = items.filter(({ key }) => (Math.floor(key / unit) & 1) === side);
    return buckets(half, target, bit + 1);
  });
}

function itemOf(entry: TreeEntry): Item {
  const slash = entry.path.indexOf("/");
  return {
    entry,
    top: slash === -1 ? entry.path : entry.path.slice(0, slash),
    tarBytes: tarBytesOf(entry),
    key: Number.parseInt(hash("sha256", entry.path).slice(0, keyBits / 4), 16),
  };
}

function sizeOf(items: readonly Item[]): number {
  return items.reduce((sum, { tarBytes }) => sum + tarBytes, endBytes);
}
