import { statfsSync } from "node:fs";
import { dirname } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { storeReserveBytes } from "../../core/health/disk.ts";
import { limits } from "../../core/limits.ts";
import { noRoom } from "../../core/output/large-files.ts";

/** The space that large files may take at a path, which need not exist yet. */
export function roomAt(path: string): number {
  const disk = orUndefined(() => statfsSync(path));
  if (disk === undefined && dirname(path) !== path) return roomAt(dirname(path));
  // Some network file systems report no size.
  if (!disk?.blocks) return Number.MAX_SAFE_INTEGER;
  const reserveBytes = storeReserveBytes(disk.blocks * disk.bsize);
  return Math.max(0, Math.floor(disk.bavail * disk.bsize - reserveBytes));
}

/**
 * Refuses a large write that would leave no space for the store. `writtenBytes` of the same file
 * are on the disk already. It calls `freeSpace` first. @throws UPLOAD_TOO_LARGE
 */
export function assertRoom(
  path: string,
  bytes: number,
  freeSpace: () => void,
  writtenBytes = 0,
): void {
  if (bytes < limits.largeBytes || bytes <= roomAt(path)) return;
  freeSpace();
  const freeBytes = roomAt(path);
  if (bytes > freeBytes) throw noRoom("the node", bytes + writtenBytes, freeBytes + writtenBytes);
}
