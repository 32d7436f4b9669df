// Sends the modification times of trees beside their parts.
// @see docs/files-reference.md#modification-times

import { hash } from "node:crypto";
import { Readable } from "node:stream";

import { formatTimeList } from "../../archive/time-list.ts";
import { limits } from "../../core/limits.ts";
import type { Observer } from "../api/observer.ts";
import type { NewBlob, Upload } from "../blobs.ts";
import type { Sources } from "./sources.ts";

/** The list of times of each tree, by its destination. */
export type TimeLists = ReadonlyMap<string, NewBlob>;

/** Each list is an upload, beside the `count` others. */
export function timeListsOf({ trees }: Sources, count: number, { onNotice }: Observer): TimeLists {
  if (count + trees.length > limits.uploadFilesMax) {
    const message = `the files in directories will get new modification times, because a task can have only ${limits.uploadFilesMax} uploads; pass one directory that contains the others.`;
    onNotice?.({ kind: "warning", message });
    return new Map();
  }
  return new Map(
    trees.map(({ destination, entries, time }) => {
      const times = new Map([["", time]]);
      for (const entry of entries) if (entry.time !== undefined) times.set(entry.path, entry.time);
      const bytes = formatTimeList(times);
      const read = (start = 0) => Readable.from([bytes.subarray(start)]);
      return [destination, { sha256: hash("sha256", bytes), sizeBytes: bytes.length, read }];
    }),
  );
}

export function withTimeLists(uploads: readonly Upload[], lists: TimeLists): readonly Upload[] {
  return uploads.map((upload) => {
    const times = upload.unpack ? lists.get(upload.path)?.sha256 : undefined;
    return times === undefined ? upload : { ...upload, times };
  });
}
