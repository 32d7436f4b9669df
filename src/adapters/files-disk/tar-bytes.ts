import { blockBytes, paddingBytes } from "../../archive/tar-header.ts";
import { leftBytes } from "../../core/log/hole.ts";
import { logStreams } from "../../core/log/live.ts";
import type { Selection } from "./archive-entries.ts";
import type { WhyExcluded } from "./exclusions.ts";
import { hasLiveLog } from "./live-files.ts";
import { holeAt, readHole } from "./log-holes.ts";
import { logSize } from "./logs.ts";
import { type TaskTree, walkTree } from "./task-tree.ts";

/** An entry's header, and the extended header with its time. */
const headerBytes = 3 * blockBytes;

/** Estimates the size of a directory's tar, or returns undefined once `isLate`. */
export async function tarBytesOf(
  tree: TaskTree,
  isLate: () => boolean,
  select?: Selection,
  whySkipped?: WhyExcluded,
): Promise<number | undefined> {
  const { root } = tree;
  let bytes = 2 * blockBytes + liveLogBytes(root);
  for await (const { path, found } of walkTree(tree, failAtRoot, { whySkipped })) {
    if (isLate()) return undefined;
    bytes += headerBytes;
    if (!found.isFile() || select?.(path, found)) continue;
    const packed = leftBytes(found.size, holeAt(root, path));
    bytes += packed + paddingBytes(packed);
  }
  return bytes;
}

function failAtRoot(path: string, error: unknown): void {
  if (path === "") throw error;
}

function liveLogBytes(root: string): number {
  if (!hasLiveLog(root)) return 0;
  const sizes = logStreams.map((each) => leftBytes(logSize(root, each), readHole(root, each)));
  return sizes.reduce((sum, size) => sum + headerBytes + size + paddingBytes(size), 0);
}
