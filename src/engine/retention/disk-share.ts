import type { HostStatus } from "../../ports/control/status.ts";

/** Bytes that something may take of the disk; without a bound while its size is not known. */
export function diskShare({ disk: { totalBytes } }: HostStatus, share: number): number {
  return totalBytes === 0 ? Infinity : totalBytes * share;
}
