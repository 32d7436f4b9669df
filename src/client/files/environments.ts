import { existsSync, readdirSync } from "node:fs";
import { posix } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { bytesText } from "../../core/bytes.ts";
import { shownName } from "../../core/file-name.ts";
import { environmentMarkers, isExcludable } from "../../core/output/exclude.ts";
import { countText } from "../../present/count.ts";
import { listTree } from "./local-tree.ts";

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

function environmentsIn(directory: string, parent: string): readonly string[] {
  return excludableIn(directory, parent).flatMap(({ path, isDirectory }) => {
    if (!isDirectory) return [];
    return markerOf(`${directory}/${path}`) ? path : environmentsIn(directory, path);
  });
}

function excludeFlag(name: string): string {
  return `--exclude ${/^[\w.-]+$/.test(name) ? name : JSON.stringify(name)}`;
}

/** Names the environments in a download, with one line for all that have the same name. */
export function environmentNotices(directory: string, optionFor = excludeFlag): readonly string[] {
  const groups = [
    ...Map.groupBy(environmentsIn(directory, ".").toSorted(), (path) =>
      posix.basename(path),
    ).values(),
  ];
  return groups.map((paths) => {
    const first = shownName(paths[0] ?? "");
    const size = bytesText(paths.reduce((sum, one) => sum + measureTree(directory, one).bytes, 0));
    const option = optionFor(posix.basename(first));
    return paths.length === 1
      ? `downloaded the virtual environment ${first} (${size}); ${option} leaves it out`
      : `downloaded ${countText(paths.length)} virtual environments such as ${first} (${size} in all); ${option} leaves them out`;
  });
}
