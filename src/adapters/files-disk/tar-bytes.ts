import { lstat, readdir } from "node:fs/promises";
import { join, relative } from "node:path";

import { blockBytes, padding } from "../../archive/tar-header.ts";
import { leftBytes } from "../../core/log/hole.ts";
import { holeAt } from "./log-holes.ts";

/**
 * About how many bytes a tar of a directory has; undefined where it `isLate` before all was seen.
 * Files are not opened for it, as they are to be packed, which takes ten times as long.
 */
export async function tarBytesOf(root: string, isLate: () => boolean): Promise<number | undefined> {
  const directories = [root];
  let bytes = 2 * blockBytes;
  for (const directory of directories) {
    for (const name of await readdir(directory)) {
      if (isLate()) return undefined;
      const path = join(directory, name);
      const found = await lstat(path).catch(() => undefined);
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
