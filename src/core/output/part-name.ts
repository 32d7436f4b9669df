// How Blanket's own clients write a multipart body. Unlike curl and browsers, they escape a name
// with backslashes, so that a name can contain `%22`. The boundary tells the node which it is.

import { BlanketError } from "../errors.ts";

export function ownBoundary(uuid: string): string {
  return `blanket-${uuid}`;
}

export function hasOwnBoundary(contentType: string): boolean {
  return /;\s*boundary=blanket-[0-9a-f-]{36}$/.test(contentType);
}

/** The part named `data` holds the task's fields. */
export function partName(destination: string): string {
  return destination === "data" ? "./data" : destination;
}

export function dataPart(boundary: string, data: string): string {
  return `--${boundary}\r\ncontent-disposition: form-data; name="data"\r\n\r\n${data}\r\n`;
}

interface FilePart {
  /** Where the file is. */
  readonly path: string;
  /** Where the task gets it. */
  readonly destination: string;
  readonly filename: string;
  readonly type?: string | undefined;
}

/**
 * The text before a file's content.
 * @throws UPLOAD_INVALID for a line break, which a header cannot carry
 */
export function fileHead(boundary: string, file: FilePart): string {
  const { path, destination, filename, type = "application/octet-stream" } = file;
  if (/[\r\n]/.test(destination)) {
    const message = `cannot upload ${JSON.stringify(destination)} because its name contains a line break; rename it.`;
    throw new BlanketError("UPLOAD_INVALID", message, { path });
  }
  const names = `name="${quoted(partName(destination))}"; filename="${quoted(filename)}"`;
  return `--${boundary}\r\ncontent-disposition: form-data; ${names}\r\ncontent-type: ${type}\r\n\r\n`;
}

/** Escapes a name for a quoted header parameter. */
function quoted(name: string): string {
  return name.replaceAll(/[\\"]/g, "\\$&").replaceAll(/[\r\n]/g, " ");
}
