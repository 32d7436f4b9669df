import { lstatSync, readdirSync, type Stats } from "node:fs";

import { backdated, modifiedAtOf } from "../core/output/file-times.ts";
import { bytesOf, nameOf } from "./name-bytes.ts";
import { createPace } from "./pace.ts";
import { setModifiedAt } from "./write-file.ts";

/**
 * Ensures that everything in a directory is older than any later write, and than `before`. A time
 * from another machine's clock would otherwise hide an edit from `make`. The directory must have no
 * other writer. Returns what `describe` says of each entry afterwards, by its relative path.
 */
export async function backdateTree<T>(
  directory: string,
  describe: (found: Stats, path: string) => T,
  before = Infinity,
): Promise<ReadonlyMap<string, T>> {
  const pace = createPace();
  const described = new Map<string, T>();
  const times = new Map<string, number>();
  const placeOf = (path: string) => bytesOf(`${directory}/${path}`);
  const prefixes = [""];
  for (const prefix of prefixes) {
    for (const name of readdirSync(placeOf(prefix), "buffer")) {
      const path = prefix + nameOf(name);
      const found = lstatSync(placeOf(path));
      if (found.isDirectory()) prefixes.push(`${path}/`);
      times.set(path, modifiedAtOf(found));
      described.set(path, describe(found, path));
      await pace();
    }
  }
  const moved = backdated(times.values(), Math.floor(Math.min(nowAt(directory), before)) - 1);
  for (const [path, time] of times) {
    const earlier = moved.get(time);
    if (earlier === undefined) continue;
    setModifiedAt(placeOf(path), earlier);
    described.set(path, describe(lstatSync(placeOf(path)), path));
    await pace();
  }
  return described;
}

/** A file system's clock ticks coarsely, and that of a file server may be behind. */
function nowAt(directory: string): number {
  const now = Date.now();
  return setModifiedAt(directory, now) ? Math.min(now, lstatSync(directory).ctimeMs) : now;
}
