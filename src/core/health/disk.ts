// When a node's disk counts as full. Each threshold is a number of bytes, or a share of a disk that
// is too small for that number. A total of 0 means that the size is unknown.

import { bytesText } from "../bytes.ts";
import { shortIdDigits } from "../ids.ts";
import { limits } from "../limits.ts";
import type { DiskWarning, LargeResult } from "../membership/health.ts";
import type { NodeView } from "../membership/node-view.ts";

type Disk = NodeView["disk"];

/** Large writes leave this much free, so that the store can still record a removal or a cancel. */
export function storeReserveBytes(totalBytes: number): number {
  return Math.min(limits.diskReserveBytes, totalBytes * 0.02);
}

/** What a node can still write before it is short of space. Negative if it is short. */
export function roomBytes({ freeBytes, totalBytes }: Disk): number {
  if (totalBytes === 0) return Infinity;
  return freeBytes - Math.min(limits.diskShortBytes, totalBytes * 0.08);
}

/** A node that is short of space deletes what it can spare, and starts no task. */
export function isDiskShort(disk: Disk): boolean {
  return roomBytes(disk) < 0;
}

/** Worth a warning, however slowly the disk fills. */
export function isDiskLow({ freeBytes, totalBytes }: Disk): boolean {
  return freeBytes < Math.min(limits.diskLowBytes, totalBytes * 0.16);
}

/** `recentBytes` are the lasting results of the last week. Another such week must fit. */
export function isRunningOut(disk: Disk, recentBytes: number): boolean {
  return isDiskLow(disk) || recentBytes > roomBytes(disk);
}

export type DiskFacts = Pick<NodeView, "name" | "disk" | "isShortOfSpace" | "diskWarning">;

export interface DiskProblem {
  readonly headline: string;
  readonly detail: string;
  /** It removes the largest results. */
  readonly command: string | undefined;
}

export function freeSpaceText({ freeBytes, totalBytes }: Disk): string {
  return `${bytesText(freeBytes)} of ${bytesText(totalBytes)} free`;
}

/** Undefined if the node has enough room. `space` describes what is free. */
export function diskProblem(
  { name, disk, isShortOfSpace, diskWarning }: DiskFacts,
  space = freeSpaceText(disk),
): DiskProblem | undefined {
  if (!isShortOfSpace && diskWarning === undefined && !isDiskLow(disk)) return undefined;
  const largest = worthRemoving(disk, diskWarning?.largest ?? []);
  const ids = largest.map(({ id }) => id.slice(0, shortIdDigits));
  return {
    headline: isShortOfSpace
      ? `${name} is short of disk space, and starts no task`
      : `${name} is low on disk space`,
    detail: `${space}${growthText(diskWarning)}; ${adviceText(largest)}`,
    command: ids.length === 0 ? undefined : `blanket rm ${ids.join(" ")}`,
  };
}

function growthText(warning: DiskWarning | undefined): string {
  if (warning === undefined || warning.recentBytes === 0) return "";
  return `, and the results of the last 7 days take ${bytesText(warning.recentBytes)}`;
}

/** If other files fill the disk, nobody should give up results that free next to nothing. */
function worthRemoving(disk: Disk, largest: readonly LargeResult[]): readonly LargeResult[] {
  const bytes = largest.reduce((sum, result) => sum + result.bytes, 0);
  return bytes >= Math.min(disk.totalBytes / 1_000, limits.diskShortBytes / 10) ? largest : [];
}

function adviceText(largest: readonly LargeResult[]): string {
  if (largest.length === 0) return "free up space on that disk";
  return `its largest results are ${largest.map(resultText).join(", ")}; download those that you need, and remove them`;
}

function resultText({ id, name, bytes }: LargeResult): string {
  const shortId = id.slice(0, shortIdDigits);
  return `${name === undefined ? shortId : `${shortId} ${name}`} (${bytesText(bytes)})`;
}

/** The blobs on a node that no record refers to. */
export interface UnusedUploads {
  /** The space that they take on disk. */
  readonly bytes: number;
  /** The time until the last of them is deleted. */
  readonly keptForSeconds: number;
}

export function networkDataText(node: string, fileSystem: string): string {
  return `the data directory of ${node} is on ${fileSystem}, where writes are slow and locks may fail; use a local disk with --data DIR, or with blanket add --prefix DIR`;
}
