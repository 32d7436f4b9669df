import type { NodeView } from "../membership/node-view.ts";

/** Free space below `diskBytesMin` is bad. Below `diskShareMin` of the disk, it is a warning. */
export const diskBytesMin = 256 * 1024 ** 2;
const diskShareMin = 0.1;

/** A total of 0 means that the size is unknown. */
export function isDiskLow({ freeBytes, totalBytes }: NodeView["disk"]): boolean {
  return totalBytes > 0 && freeBytes < Math.max(diskBytesMin, totalBytes * diskShareMin);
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
