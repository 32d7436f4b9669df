import type { Stats } from "node:fs";
import { basename } from "node:path";
import { Readable } from "node:stream";

import { dataPart, fileHead, ownBoundary } from "../core/output/part-name.ts";
import type { HttpBody } from "./http.ts";
import { cannotUpload, readUnchanged, statOf } from "./uploads/local-file.ts";

/** A file to upload, and where it goes in the task's directory. */
export interface UploadFile {
  readonly path: string;
  /** Relative path with `/` separators. */
  readonly destination: string;
  /** A temporary file, whose modification time means nothing. */
  readonly isUndated?: boolean;
}

export interface Multipart {
  /** No timeout: the node is silent while peers fetch the files, and creates the task anyway. */
  readonly timeoutMs: 0;
  readonly headers: Readonly<Record<string, string | number>>;
  readonly body: HttpBody;
}

/**
 * Builds a streaming body with a `data` part and the files. File sizes are read first to set
 * Content-Length. The boundary is long and random so that no file contains it. Its prefix shows
 * the node that the names are not percent-encoded.
 *
 * @throws UPLOAD_INVALID for an unreadable file
 */
export function createMultipart(data: string, files: readonly UploadFile[]): Multipart {
  const boundary = ownBoundary(crypto.randomUUID());
  const parts = files.map((file) => ({
    file,
    head: Buffer.from(fileHead(boundary, { ...file, filename: basename(file.path) })),
    stats: statFile(file.path),
  }));
  const first = Buffer.from(dataPart(boundary, data));
  const last = Buffer.from(`--${boundary}--\r\n`);
  const length = parts.reduce(
    (sum, { head, stats }) => sum + head.length + stats.size + 2,
    first.length + last.length,
  );

  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield first;
    for (const { file, head, stats } of parts) {
      yield head;
      yield* readUnchanged(file.path, stats);
      yield Buffer.from("\r\n");
    }
    yield last;
  }

  return {
    timeoutMs: 0,
    headers: {
      "content-type": `multipart/form-data; boundary=${boundary}`,
      "content-length": length,
    },
    body: { kind: "stream", open: () => Readable.from(chunks(), { objectMode: false }) },
  };
}

/** The body of a request: `text` alone, unless there are files. */
export function bodyWith(text: string, files: readonly UploadFile[]): Partial<Multipart> {
  return files.length === 0 ? { body: { kind: "text", text } } : createMultipart(text, files);
}

function statFile(path: string): Stats {
  const stats = statOf(path);
  if (!stats.isFile()) throw cannotUpload(path, "it is not a regular file");
  return stats;
}
