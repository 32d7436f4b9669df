import { join } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { shownName } from "../../core/file-name.ts";
import { environmentMarkers, partsAtTop } from "../../core/output/exclude.ts";
import { hasAny } from "./exclusions.ts";
import { diskFault, guarded, isAbsence } from "./fault.ts";
import { removeForeign, withPinned } from "./other-user.ts";
import { createTaskTree, walkTree } from "./task-tree.ts";
import { blockBytes } from "./used-below.ts";

/**
 * See `Files.removeEnvironments`. An environment at `root` itself stays, because its `bin` and
 * `lib` may as well hold results.
 */
export async function* removeEnvironments(root: string, isKept: (path: string) => boolean) {
  const tree = createTaskTree(root, Infinity);
  function skip(path: string, error: unknown): undefined {
    if (!isAbsence(error)) throw diskFault(error, shownName(join(root, path)));
  }

  async function removePart(directory: string, part: string): Promise<number> {
    const below = `${directory}/${part}`;
    const top = await tree.lstat(below).catch((error: unknown) => skip(below, error));
    if (top === undefined) return 0;
    let { blocks } = top;
    if (top.isDirectory())
      for await (const { found } of walkTree(tree, skip, { below })) blocks += found.blocks;
    await guarded(shownName(join(root, below)), () =>
      withPinned(root, join(root, directory), (at) => removeForeign(bytesOf(`${at}/${part}`))),
    );
    return blocks * blockBytes;
  }

  for await (const { path, found } of walkTree(tree, skip)) {
    if (!found.isDirectory() || isKept(path)) continue;
    const markers = environmentMarkers.map((marker) => `${path}/${marker}`);
    if (!(await hasAny(tree, markers))) continue;
    let bytes = 0;
    for (const part of partsAtTop) bytes += await removePart(path, part);
    yield { path: shownName(path), bytes };
  }
}
