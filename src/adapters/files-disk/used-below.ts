import { join } from "node:path";

import { shownName } from "../../core/file-name.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { lstatBelow, namesBelow } from "./owner-access.ts";

/** The unit of `Stats.blocks` on every file system. */
export const blockBytes = 512;

/** Disk usage of a path and everything below it. Unreadable parts count as 0. */
export async function usedBelow(root: string, path = root): Promise<number> {
  let bytes = 0;
  try {
    const found = await lstatBelow(root, path);
    bytes += found.blocks * blockBytes;
    if (!found.isDirectory()) return bytes;
    // Read all names first, so that a deep tree does not hold one descriptor per level.
    const names: string[] = [];
    for await (const name of namesBelow(root, path)) names.push(name);
    for (const name of names) bytes += await usedBelow(root, join(path, name));
  } catch (error) {
    if (!isAbsence(error)) throw diskFault(error, shownName(path));
  }
  return bytes;
}
