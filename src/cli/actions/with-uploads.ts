import { createWriteStream, rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";

import type { UploadFile } from "../../client/multipart.ts";
import { readUpload } from "../flags/task-flags.ts";
import { stdinFile } from "../flags/user-fields.ts";

export type UploadFlags = {
  readonly file?: readonly string[] | undefined;
  readonly stdin?: boolean | undefined;
};

/** Calls `send` with the files that `-f` and `--stdin` name. */
export async function withUploads<T>(
  flags: UploadFlags,
  send: (files: readonly UploadFile[]) => Promise<T>,
): Promise<T> {
  const files = (flags.file ?? []).map(readUpload);
  if (flags.stdin !== true) return send(files);

  // The input goes to a file first, because an upload needs its size and may be retried.
  const directory = await mkdtemp(join(tmpdir(), "blanket-stdin-"));
  try {
    const path = join(directory, "stdin");
    await pipeline(process.stdin, createWriteStream(path));
    return await send([...files, { path, destination: stdinFile }]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
