import { createReadStream } from "node:fs";
import { readFile, realpath, stat } from "node:fs/promises";
import { extname, join, sep } from "node:path";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

import { fileType } from "../file-type.ts";

export interface StaticFile {
  /** Has no symbolic links. */
  readonly path: string;
  readonly type: string;
  readonly bytes: number;
  readonly changedAtMs: number;
}

const webTypes = new Map([
  [".html", "text/html; charset=utf-8"],
  [".js", "text/javascript; charset=utf-8"],
  [".mjs", "text/javascript; charset=utf-8"],
  [".css", "text/css; charset=utf-8"],
  [".svg", "image/svg+xml"],
  [".ico", "image/x-icon"],
]);

/**
 * Finds a regular file inside `root`. These files need no token and sit next to the node's key, so
 * links that lead outside are ignored, as are names that start with a dot.
 */
export async function findFile(root: string, name: string): Promise<StaticFile | undefined> {
  if (name.split("/").some((part) => part.startsWith("."))) return undefined;
  try {
    const [inside, path] = await Promise.all([realpath(root), realpath(join(root, name))]);
    const facts = await stat(path);
    if (!path.startsWith(inside + sep) || !facts.isFile()) return undefined;
    const type = webTypes.get(extname(name)) ?? fileType(name).type;
    return { path, type, bytes: facts.size, changedAtMs: facts.ctimeMs };
  } catch {
    return undefined;
  }
}

/** The shipped UI has fewer files, and the largest is a tenth of this size. */
const gzipped = { filesMax: 128, fileBytesMax: 4 * 1_024 * 1_024 };

export interface FileBody {
  readonly body: Buffer | Readable;
  readonly headers: Readonly<Record<string, string | number>>;
}

/** Caches compressed files, so that callers without a token cannot keep the thread pool busy. */
export function createFileReader(): (file: StaticFile, takesGzip: boolean) => Promise<FileBody> {
  const cache = new Map<string, Promise<Buffer>>();
  return async ({ path, type, bytes, changedAtMs }, takesGzip) => {
    if (!takesGzip || bytes > gzipped.fileBytesMax || !/^text\/|json|svg/.test(type)) {
      return { body: createReadStream(path), headers: { "content-length": bytes } };
    }
    const key = `${changedAtMs} ${bytes} ${path}`;
    if (!cache.has(key) && cache.size >= gzipped.filesMax) cache.clear();
    const body = cache.get(key) ?? readFile(path).then((content) => promisify(gzip)(content));
    cache.set(key, body);
    body.catch(() => cache.delete(key));
    return { body: await body, headers: { "content-encoding": "gzip" } };
  };
}
