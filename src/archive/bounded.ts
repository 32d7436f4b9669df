import { posix } from "node:path";

import { BlanketError } from "../core/errors.ts";
import type { UnpackQuota } from "../core/task/exported-task.ts";
import { readTar, unzipped, type TarEntry } from "./read-tar.ts";

/** The disk space of a directory on common file systems. */
const directoryBytes = 4_096;

/** Allows for the headers and padding of a few files whose content is exactly at the limit. */
const slackBytes = 64 * 1024;

/**
 * Reads an untrusted tar.gz. Its size is the largest of three measures, because each can be huge
 * while the others are small: compressed, uncompressed, and as files and directories. A file is
 * refused by its declared size, before any of it is written.
 * @throws UPLOAD_TOO_LARGE, UPLOAD_INVALID
 */
export async function* readBoundedTarball(
  archive: AsyncIterable<Uint8Array>,
  quota: UnpackQuota,
): AsyncGenerator<TarEntry> {
  const charge = createMeasure(quota);
  const tar = measured(unzipped(measured(archive, createMeasure(quota))), createMeasure(quota));
  let previous: readonly string[] = [];
  for await (const entry of readTar(tar)) {
    if (entry.kind !== "omissions") {
      // One name can create many directories. Tar keeps the entries of a directory together.
      const path = entry.kind === "directory" ? entry.name : posix.dirname(entry.name);
      const parts = path.split("/").filter((part) => part !== "" && part !== ".");
      const firstNew = parts.findIndex((part, depth) => part !== previous[depth]);
      if (firstNew !== -1) charge((parts.length - firstNew) * directoryBytes);
      if (entry.kind === "file") charge(entry.sizeBytes);
      previous = parts;
    }
    yield entry;
  }
}

async function* measured(
  chunks: AsyncIterable<Uint8Array>,
  charge: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    charge(chunk.length);
    yield chunk;
  }
}

/** Each measure starts at what earlier tarballs have used. */
function createMeasure(quota: UnpackQuota): (bytes: number) => void {
  let bytes = quota.usedBytes;
  return (more) => {
    bytes += more;
    quota.usedBytes = Math.max(quota.usedBytes, bytes);
    if (bytes <= quota.bytesMax + slackBytes) return;
    throw new BlanketError(
      "UPLOAD_TOO_LARGE",
      `the task's results unpack to more than ${quota.bytesMax} bytes; raise upload_bytes_max in the node's configuration, or import the task without its tarballs.`,
      { bytesMax: quota.bytesMax },
    );
  };
}
