import type { Slice } from "../spec/file-reference.ts";
import { selectOutputs } from "./select.ts";

/** An entry of a tar file, and the bytes that it takes there with its headers. */
export interface TreeEntry {
  readonly path: string;
  readonly isDirectory: boolean;
  readonly slice: Slice;
}

export interface HashedEntry extends TreeEntry {
  /** A file's SHA-256, followed by `x` if it is executable, or a link's target. */
  readonly content: string;
}

/** Whether a tree that is cut to `part` has the entry. */
export function isWithin({ slice }: TreeEntry, part: Slice | undefined): boolean {
  return part === undefined || (part[0] <= slice[0] && slice[1] <= part[1]);
}

/** The files and directories among `paths`, or above them, that a glob matches. In item order. */
export async function matchPaths(glob: string, paths: readonly string[]): Promise<string[]> {
  const directories = new Map<string, Set<string>>();
  for (const parts of paths.map((path) => path.split("/"))) {
    for (const [depth, name] of parts.entries()) {
      const parent = parts.slice(0, depth).join("/");
      directories.set(parent, (directories.get(parent) ?? new Set<string>()).add(name));
    }
  }
  const { entries } = await selectOutputs([glob], {
    names: async (directory) => [...(directories.get(directory) ?? [])],
    isDirectory: async (path) => directories.has(path),
  });
  return inItemOrder(entries.flatMap(({ path, isMatch }) => (isMatch ? path : [])));
}

/** `part-2` comes before `part-10`. Names of equal length, as `split` makes them, sort as text. */
function inItemOrder(paths: readonly string[]): string[] {
  const isPadded = paths.every(({ length }) => length === paths[0]?.length);
  return paths
    .map((path) => ({ path, key: isPadded ? path : `${padded(path)}\0${path}` }))
    .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ path }) => path);
}

function padded(path: string): string {
  return path.replaceAll(/\d+/g, (digits) => digits.padStart(20, "0"));
}

/** The slice of each entry, with its contents. They follow a directory in a task's outputs. */
export function slicesOf(entries: readonly TreeEntry[]): ReadonlyMap<string, Slice> {
  const slices = new Map<string, Slice>();
  for (const { path, slice } of entries) {
    for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
      const above = path.slice(0, end);
      slices.set(above, [slices.get(above)?.[0] ?? slice[0], slice[1]]);
    }
  }
  return slices;
}
