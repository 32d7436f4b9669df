import { join } from "node:path";

import { shownName } from "../../core/file-name.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { createTaskTree, walkTree } from "./task-tree.ts";

/** The unit of `Stats.blocks` on every file system. */
export const blockBytes = 512;

/** Disk usage of a path and everything below it. Unreadable parts count as 0. */
export async function usedBelow(root: string, isShare = false): Promise<number> {
  function skip(path: string, error: unknown): undefined {
    if (!isAbsence(error)) throw diskFault(error, shownName(join(root, path)));
  }
  const tree = createTaskTree(root, Infinity);
  const top = await tree.lstat("").catch((error: unknown) => skip("", error));
  let blocks = top?.blocks ?? 0;
  if (top?.isDirectory()) {
    for await (const { found } of walkTree(tree, skip))
      blocks += isShare && found.isFile() ? found.blocks / Math.max(1, found.nlink) : found.blocks;
  }
  return Math.round(blocks * blockBytes);
}
