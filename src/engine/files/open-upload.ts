import { BlanketError } from "../../core/errors.ts";
import { fileUnknown } from "../../core/task/edit.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { FileReference } from "../../core/task/spec.ts";
import type { ResultNode } from "../../ports/files.ts";
import type { EngineContext } from "../context.ts";
import { fetchBlobs } from "./fetch-blobs.ts";

/**
 * A file that came with a task, brought here first where only others have it.
 * @throws FILE_UNKNOWN, NODE_AWAY
 */
export async function openUpload(
  context: EngineContext,
  record: TaskRecord,
  path: string,
): Promise<Extract<ResultNode, { kind: "file" }>> {
  const { files } = context.ports;
  const uploads = record.decided.spec.files;
  const upload = uploads.find((file) => file.path === path);
  if (upload === undefined) throw fileUnknown(path, uploads);
  const { sha256, sizeBytes } = upload;
  await bringUploads(context, record, [upload]);
  const read = (start = 0) => from(files.readBlob(sha256), start);
  return { kind: "file", sizeBytes, modifiedAt: record.createdAt, read };
}

/**
 * Has files that came with a task here, wherever they were.
 * @throws NODE_AWAY
 */
export async function bringUploads(
  context: EngineContext,
  record: TaskRecord,
  uploads: readonly FileReference[],
): Promise<void> {
  await fetchBlobs(context, uploads, votersOf(record));
  for (const { path, sha256 } of uploads) {
    if (await context.ports.files.hasBlob(sha256)) continue;
    throw new BlanketError(
      "NODE_AWAY",
      `no node that is there has the file ${path}; try again when more of them are back.`,
      { path },
    );
  }
}

/** Without the first `start` bytes. */
async function* from(chunks: AsyncIterable<Uint8Array>, start: number): AsyncGenerator<Uint8Array> {
  let left = start;
  for await (const chunk of chunks) {
    if (left < chunk.length) yield chunk.subarray(left);
    left = Math.max(0, left - chunk.length);
  }
}
