import { join, relative } from "node:path";

import { blockBytes, padding } from "../../archive/tar-header.ts";
import { leftBytes } from "../../core/log/hole.ts";
import { logStreams } from "../../core/log/live.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { namesIn, type Selection } from "./archive-entries.ts";
import { hasLiveLog } from "./live-files.ts";
import { holeAt, readHole } from "./log-holes.ts";
import { logSize } from "./logs.ts";
import { lstatBelow } from "./owner-access.ts";

const looksAtOnce = 32;
/** An entry's header, and the extended header with its time. */
const headerBytes = 3 * blockBytes;

/**
 * Estimates the size of a directory's tar, or returns undefined once `isLate`. It opens no files,
 * which makes it ten times as fast as packing.
 */
export async function tarBytesOf(
  root: string,
  isLate: () => boolean,
  select?: Selection,
): Promise<number | undefined> {
  const directories = [root];
  let bytes = 2 * blockBytes + liveLogBytes(root);
  for (const directory of directories) {
    const names = await namesIn(root, directory);
    await mapConcurrent(names, looksAtOnce, async (name) => {
      if (isLate()) return;
      const path = join(directory, name);
      const found = await lstatBelow(root, path).catch(() => undefined);
      bytes += headerBytes;
      if (found?.isFile() === true && !select?.(relative(root, path), found)) {
        const packed = leftBytes(found.size, holeAt(root, relative(root, path)));
        bytes += packed + padding(packed).length;
      }
      if (found?.isDirectory() === true) directories.push(path);
    });
    if (isLate()) return undefined;
  }
  return bytes;
}

function liveLogBytes(root: string): number {
  if (!hasLiveLog(root)) return 0;
  const sizes = logStreams.map((each) => leftBytes(logSize(root, each), readHole(root, each)));
  return sizes.reduce((sum, size) => sum + headerBytes + size + padding(size).length, 0);
}
