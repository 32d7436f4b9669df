import { existsSync, readdirSync } from "node:fs";
import { posix } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { bytesText } from "../../core/bytes.ts";
import { shownName } from "../../core/file-name.ts";
import { environmentMarkers, isExcludable } from "../../core/output/exclude.ts";
import { countText } from "../../present/count.ts";
import { type Listing, listTree } from "./local-tree.ts";

/** The file that makes `place` a virtual environment, if any. `place` may be a link to one. */
export function markerOf(place: string): string | undefined {
  return environmentMarkers.find((marker) => existsSync(bytesOf(`${place}/${marker}`)));
}

export function measureTree(directory: string, path: string): { files: number; bytes: number } {
  const files = [...listTree(directory, path).values()].filter((found) => found.isFile());
  return { files: files.length, bytes: files.reduce((sum, { size }) => sum + size, 0) };
}

/** The entries of a downloaded directory that may be left out. */
export function excludableIn(directory: string, parent: string) {
  return readdirSync(bytesOf(`${directory}/${parent}`), { encoding: "buffer", withFileTypes: true })
    .map((one) => ({ path: posix.join(parent, nameOf(one.name)), isDirectory: one.isDirectory() }))
    .filter(({ path }) => isExcludable(path));
}

/** The size of each outermost environment below the top, by its path. */
function environmentsIn(listing: Listing): ReadonlyMap<string, number> {
  const sizes = new Map<string, number>();
  const environmentOf = new Map<string, string>();
  for (const [path, found] of listing) {
    const outer = environmentOf.get(posix.dirname(path));
    if (found.isFile() && outer !== undefined)
      sizes.set(outer, (sizes.get(outer) ?? 0) + found.size);
    if (!found.isDirectory()) continue;
    const isMarked = environmentMarkers.some((marker) => listing.has(`${path}/${marker}`));
    if (outer !== undefined || (isMarked && isExcludable(path)))
      environmentOf.set(path, outer ?? path);
  }
  return sizes;
}

function excludeFlag(name: string): string {
  return `--exclude ${/^[\w.-]+$/.test(name) ? name : JSON.stringify(name)}`;
}

/** Names the environments in a download, with one line for all that have the same name. */
export function environmentNotices(listing: Listing, optionFor = excludeFlag): readonly string[] {
  const sizes = environmentsIn(listing);
  const groups = Map.groupBy([...sizes.keys()].toSorted(), (path) => posix.basename(path));
  return [...groups.values()].map((paths) => {
    const first = shownName(paths[0] ?? "");
    const size = bytesText(paths.reduce((sum, one) => sum + (sizes.get(one) ?? 0), 0));
    const option = optionFor(posix.basename(first));
    return paths.length === 1
      ? `downloaded the virtual environment ${first} (${size}); ${option} leaves it out`
      : `downloaded ${countText(paths.length)} virtual environments such as ${first} (${size} in all); ${option} leaves them out`;
  });
}
