import { createReadStream, statSync } from "node:fs";
import { Readable } from "node:stream";

import { BlanketError } from "../core/errors.ts";
import type { HttpBody } from "./http.ts";

/** A file to upload, and where it goes in the task's directory. */
export interface UploadFile {
  readonly path: string;
  /** Relative path with `/` separators. */
  readonly destination: string;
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
  const boundary = `blanket-${crypto.randomUUID()}`;
  const parts = files.map((file) => ({
    file,
    head: Buffer.from(
      `--${boundary}\r\ncontent-disposition: form-data; name="${partName(file)}"; filename="${quoted(baseName(file.path))}"\r\ncontent-type: application/octet-stream\r\n\r\n`,
    ),
    sizeBytes: sizeOf(file.path),
  }));
  const first = Buffer.from(
    `--${boundary}\r\ncontent-disposition: form-data; name="data"\r\n\r\n${data}\r\n`,
  );
  const last = Buffer.from(`--${boundary}--\r\n`);
  const length = parts.reduce(
    (sum, { head, sizeBytes }) => sum + head.length + sizeBytes + 2,
    first.length + last.length,
  );

  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield first;
    for (const { file, head, sizeBytes } of parts) {
      yield head;
      yield* contentOf(file.path, sizeBytes);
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

/** @throws UPLOAD_INVALID for a line break, which a header cannot carry */
function partName({ path, destination }: UploadFile): string {
  // The part `data` holds the task's fields.
  if (destination === "data") return "./data";
  if (!/[\r\n]/.test(destination)) return quoted(destination);
  throw new BlanketError(
    "UPLOAD_INVALID",
    `cannot upload ${JSON.stringify(destination)} because its name contains a line break; rename it.`,
    { path },
  );
}

/** Escapes a name for a quoted header parameter. */
function quoted(name: string): string {
  return name.replaceAll(/[\\"]/g, "\\$&").replaceAll(/[\r\n]/g, " ");
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

function sizeOf(path: string): number {
  try {
    const stats = statSync(path);
    if (stats.isFile()) return stats.size;
  } catch (cause) {
    throw unreadable(
      path,
      "code" in (cause as Error) ? String((cause as NodeJS.ErrnoException).code) : "error",
      cause,
    );
  }
  throw unreadable(path, "it is not a regular file");
}

/** @throws UPLOAD_INVALID if the file's size changes, because Content-Length is already sent */
async function* contentOf(path: string, sizeBytes: number): AsyncGenerator<Uint8Array> {
  let sent = 0;
  const stream: AsyncIterable<Uint8Array> = createReadStream(path);
  for await (const chunk of stream) {
    sent += chunk.length;
    if (sent > sizeBytes) break;
    yield chunk;
  }
  if (sent !== sizeBytes) throw unreadable(path, "it changed during the upload");
}

function unreadable(path: string, why: string, cause?: unknown): BlanketError {
  const reason = why === "ENOENT" ? "no such file" : why;
  return new BlanketError(
    "UPLOAD_INVALID",
    `cannot upload ${path} (${reason}); pass a readable file.`,
    { path },
    cause,
  );
}
