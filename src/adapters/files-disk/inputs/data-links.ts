import { lstatSync, mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";

import type { DataLink } from "../../../core/data/task-data.ts";
import { BlanketError } from "../../../core/errors.ts";
import { withParents } from "../../../core/output/checkpoint-paths.ts";
import type { SelectedEntry } from "../../../core/output/select.ts";

/**
 * Call it when all files are in place, so that none is written through a link, and while the
 * directory has no other writer. @throws FILE_UNKNOWN if a file is in the way
 */
export function placeDataLinks(directory: string, links: readonly DataLink[] = []): void {
  for (const link of links) {
    for (const path of withParents(link.path)) {
      const place = join(directory, path);
      const found = lstatSync(place, { throwIfNoEntry: false });
      if (found !== undefined) assertClear(link, { path, isDirectory: found.isDirectory() });
      else if (path === link.path) symlinkSync(link.target, place);
      else mkdirSync(place);
    }
  }
}

/** @throws FILE_UNKNOWN if the entry would replace the link, or a directory above it */
export function assertClear(
  { path, reference }: DataLink,
  entry: Pick<SelectedEntry, "path" | "isDirectory">,
): void {
  const isInTheWay =
    entry.path === path || (!entry.isDirectory && path.startsWith(`${entry.path}/`));
  if (!isInTheWay) return;
  const message = `cannot link the data set ${reference} at ${path}, because the task's uploads, included files or checkpoint have ${entry.path} too; leave that out, or choose another path, as in --data ${reference}:other.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path: entry.path });
}
