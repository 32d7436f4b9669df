import { posix } from "node:path";

import { isAsWritten } from "../../client/files/download-record.ts";
import { repositoryOf } from "../../client/files/git-files.ts";
import type { Destination } from "./destination.ts";

/**
 * Forgets the recorded files that the user has changed or removed, and returns the results of
 * earlier downloads that this run lacks. A directory that it lacks as a whole stands for its files.
 */
export function sweepRecord(
  { directory, record, present }: Destination,
  isInput: (path: string) => boolean,
): readonly string[] {
  const leftovers = new Set<string>();
  const isCurrent = (path: string) => present.has(path) || isInput(path);
  for (const [path, written] of record) {
    if (present.has(path)) continue;
    if (!isAsWritten(written, `${directory}/${path}`)) record.delete(path);
    else if (written.role === "result" && !isCurrent(repositoryOf(path) ?? path)) {
      let name = path;
      for (let above = posix.dirname(path); above !== "."; above = posix.dirname(above)) {
        if (isCurrent(above) || record.get(above)?.role !== "directory") break;
        name = `${above}/`;
      }
      leftovers.add(name);
    }
  }
  return [...leftovers].toSorted();
}
