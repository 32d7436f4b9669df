import { join, relative } from "node:path";

import { blockBytes, padding } from "../../archive/tar-header.ts";
import { leftBytes } from "../../core/log/hole.ts";
import { holeAt } from "./log-holes.ts";
import { lstatBelow, namesBelow } from "./owner-access.ts";

/**
 * Estimates the size of a directory's tar, or returns undefined once `isLate`. It opens no files,
 * which makes it ten times as fast as packing.
 */
export async function tarBytesOf(root: string, isLate: () => boolean): Promise<number | undefined> {
  const directories = [root];
  let bytes = 2 * blockBytes;
  for (const directory of directories) {
    for await (const name of namesBelow(root, directory)) {
      if (isLate()) return undefined;
      const path = join(directory, name);
      const found = await lstatBelow(root, path).catch(() => undefined);
      bytes += blockBytes;
      if (found?.isFile() === true) {
        const packed = leftBytes(found.size, holeAt(root, relative(root, path)));
        bytes += packed + padding(packed).length;
      }
      if (found?.isDirectory() === true) directories.push(path);
    }
  }
  return bytes;
}
