import type { HostStatus } from "../../ports/control/status.ts";

/** A fraction of the disk's size in bytes, or Infinity if the size is unknown. */
export function diskShare({ disk: { totalBytes } }: HostStatus, share: number): number {
  return totalBytes === 0 ? Infinity : totalBytes * share;
}

export function diskUsed({ disk, diskUsedBytes }: HostStatus): number {
  return diskUsedBytes ?? disk.totalBytes - disk.freeBytes;
}
