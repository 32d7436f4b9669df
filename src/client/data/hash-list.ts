// The hashes of a directory's small files, from its last `put`. They are one sorted list in the
// user's cache directory, because `file-cache.ts` would need an entry for each of millions of
// files. Any failure only means that they are read again.

import { createHash, randomUUID } from "node:crypto";
import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { cacheDirectory, removeOldEntries } from "../uploads/file-cache.ts";
import type { Seen } from "../uploads/local-file.ts";

/** Call both functions with paths in ascending order. */
export interface HashList {
  find(path: string, seen: Seen): string | undefined;
  /** Adds a file to the next list. Its times must reveal any later change. */
  keep(path: string, seen: Seen, sha256: string): void;
  /** Replaces the list, also after a part of the files. The others keep their old lines. */
  save(): void;
}

interface Line {
  readonly sha256: string;
  readonly stamp: string;
  readonly path: string;
  /** The offset of the next line. */
  readonly end: number;
}

const formatVersion = 1;
const linePattern = /^([0-9a-f]{64}) (\S+) (".*")$/s;
const batchChars = 1024 * 1024;

/** Undefined if this machine has no cache. */
export function openHashList(root: string): HashList | undefined {
  const directory = cacheDirectory("data");
  if (directory === undefined) return undefined;
  const key = createHash("sha256").update(`${formatVersion} ${resolve(root)}`);
  const place = join(directory, key.digest("hex"));
  const draft = `${place}.${randomUUID()}`;
  const old = orUndefined(() => readFileSync(place)) ?? Buffer.alloc(0);
  let start = 0;
  let line = lineAt(old, start);
  let batch = "";

  function write(text: string | Uint8Array): void {
    orUndefined(() => {
      mkdirSync(directory ?? "", { recursive: true, mode: 0o700 });
      appendFileSync(draft, text);
    });
  }

  return {
    find(path, seen) {
      let found: Line | undefined;
      while (line !== undefined && line.path <= path) {
        found = line;
        start = line.end;
        line = lineAt(old, start);
      }
      return found?.path === path && found.stamp === stampOf(seen) ? found.sha256 : undefined;
    },
    keep(path, seen, sha256) {
      batch += `${sha256} ${stampOf(seen)} ${JSON.stringify(path)}\n`;
      if (batch.length < batchChars) return;
      write(batch);
      batch = "";
    },
    save() {
      if (batch !== "") write(batch);
      if (line !== undefined) write(old.subarray(start));
      orUndefined(() => renameSync(draft, place));
      orUndefined(() => rmSync(draft, { force: true }));
      orUndefined(() => removeOldEntries(directory));
    },
  };
}

function stampOf({ size, mtimeMs, ctimeMs, ino }: Seen): string {
  return `${size},${mtimeMs},${ctimeMs},${ino}`;
}

/** Undefined at the end of the list, and at a damaged line. */
function lineAt(list: Buffer, start: number): Line | undefined {
  const end = list.indexOf(10, start) + 1;
  if (end === 0) return undefined;
  const [, sha256 = "", stamp = "", quoted = ""] =
    linePattern.exec(list.toString("utf8", start, end - 1)) ?? [];
  return orUndefined(() => ({ sha256, stamp, path: JSON.parse(quoted) as string, end }));
}
