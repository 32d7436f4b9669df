// The modification times of an uploaded tree. They are a blob of their own, so that touching a file
// does not change the hash of its content. The format is that of `find -printf '%T@ %P\0' | gzip`.

import { promisify } from "node:util";
import { gunzip, gzipSync } from "node:zlib";

import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import { formatSeconds, parseSeconds } from "../core/output/file-times.ts";
import { bytesOf, nameOf } from "./name-bytes.ts";
import { createPace } from "./pace.ts";

/** Unix milliseconds by relative path. The tree's own path is empty. */
export type TimeList = ReadonlyMap<string, number>;

const separator = Buffer.alloc(1);

export function formatTimeList(times: TimeList): Buffer {
  const records = [...times].map(([path, time]) => bytesOf(`${formatSeconds(time)} ${path}`));
  return gzipSync(Buffer.concat(records.flatMap((record) => [record, separator])), { level: 1 });
}

/** @throws UPLOAD_INVALID */
export async function parseTimeList(blob: Uint8Array): Promise<TimeList> {
  const maxOutputLength = limits.timeListBytesMax;
  const bytes = await promisify(gunzip)(blob, { maxOutputLength }).catch((error: Error) => {
    throw invalid(error.message);
  });
  const times = new Map<string, number>();
  const pace = createPace();
  for (let start = 0, count = 1; start < bytes.length; count += 1) {
    const end = bytes.indexOf(0, start);
    const record = nameOf(bytes.subarray(start, Math.max(start, end)));
    const space = record.indexOf(" ");
    const time = space === -1 ? undefined : parseSeconds(record.slice(0, space));
    if (time === undefined) throw invalid(`record ${count} is not a time, a space, a path and NUL`);
    if (count > limits.treeEntriesMax + 1) throw invalid("it has too many records");
    times.set(record.slice(space + 1), time);
    start = end + 1;
    await pace();
  }
  return times;
}

function invalid(why: string): BlanketError {
  const message = `the times of an uploaded directory are invalid (${why}); create them with \`find -printf '%T@ %P\\0' | gzip\`.`;
  return new BlanketError("UPLOAD_INVALID", message);
}
