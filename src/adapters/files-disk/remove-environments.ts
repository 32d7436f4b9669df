import { basename, dirname, join } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { shownName } from "../../core/file-name.ts";
import { environmentMarkers, partsAtTop } from "../../core/output/exclude.ts";
import { hasAny } from "./exclusions.ts";
import { diskFault, guarded, isAbsence } from "./fault.ts";
import { removeForeign, withPinned } from "./other-user.ts";
import { createTaskTree, walkTree } from "./task-tree.ts";
import { blockBytes } from "./used-below.ts";

const [pythonMarker, condaMarker] = environmentMarkers;

/**
 * See `Files.removeEnvironments`. An environment at `root` itself stays, because its `bin` and
 * `lib` may as well hold results.
 */
export async function* removeEnvironments(root: string, isKept: (path: string) => boolean) {
  const tree = createTaskTree(root, Infinity);
  function skip(path: string, error: unknown): undefined {
    if (!isAbsence(error)) throw diskFault(error, shownName(join(root, path)));
  }

  async function removePart(below: string): Promise<number> {
    const directory = join(root, dirname(below));
    const top = await tree.lstat(below).catch((error: unknown) => skip(below, error));
    if (top === undefined) return 0;
    let { blocks } = top;
    if (top.isDirectory())
      for await (const { found } of walkTree(tree, skip, { below })) blocks += found.blocks;
    await guarded(shownName(join(root, below)), () =>
      withPinned(root, directory, (at) => removeForeign(bytesOf(`${at}/${basename(below)}`))),
    );
    return blocks * blockBytes;
  }

  /** People also make a project's directory a Python environment, so only its packages go. */
  async function pythonParts(path: string): Promise<readonly string[]> {
    const parts: string[] = [pythonMarker];
    for (const below of [`${path}/lib`, `${path}/lib64`]) {
      const found = await tree.lstat(below).catch((error: unknown) => skip(below, error));
      const names = found?.isDirectory() ? await tree.names(below) : [];
      const packages = names.filter((name) => /^(?:python|pypy)\d/.test(name));
      parts.push(...packages.map((name) => `${basename(below)}/${name}`));
    }
    return parts;
  }

  for await (const { path, found } of walkTree(tree, skip)) {
    if (!found.isDirectory() || isKept(path)) continue;
    const has = (marker: string) => hasAny(tree, [`${path}/${marker}`]);
    const isConda = await has(condaMarker);
    if (!isConda && !(await has(pythonMarker))) continue;
    let bytes = 0;
    for (const part of isConda ? partsAtTop : await pythonParts(path))
      bytes += await removePart(`${path}/${part}`);
    yield { path: shownName(path), bytes };
  }
}
