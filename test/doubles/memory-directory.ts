import { gunzipSync, gzipSync } from "node:zlib";

import type { ArchiveEntry } from "../../src/archive/entry.ts";
import { tarOf } from "../../src/archive/pack.ts";
import { readTar } from "../../src/archive/read-tar.ts";
import { partsAtTop } from "../../src/core/output/exclude.ts";
import { isReservedPath } from "../../src/core/output/upload-path.ts";
import type { DirectoryEntry } from "../../src/core/task/results.ts";
import type { ResultNode } from "../../src/ports/files.ts";

export interface MemoryFile {
  bytes: Uint8Array;
  modifiedAt: number;
}
export type Directory = Map<string, MemoryFile>;

/** Synchronous compression, because the simulator cannot wait for the thread pool. */
export async function* zipped(directory: Directory): AsyncGenerator<Uint8Array> {
  yield gzipSync(joined(await Array.fromAsync(tarOf(entriesOf(directory)))));
}

export async function unzipped(archive: AsyncIterable<Uint8Array>, modifiedAt: number) {
  return untarred(gunzipSync(joined(await Array.fromAsync(archive))), modifiedAt);
}

export async function untarred(tar: Uint8Array, modifiedAt: number) {
  const directory: Directory = new Map();
  for await (const entry of readTar(read(tar))) {
    if (entry.kind !== "file") continue;
    const pieces = await Array.fromAsync(entry.pieces, ({ bytes }) => bytes);
    directory.set(entry.name, { bytes: joined(pieces), modifiedAt });
  }
  return directory;
}

export function nodeAt(directory: Directory | undefined, asked: string): ResultNode | undefined {
  if (directory === undefined || asked.startsWith("/") || asked.includes("\0")) return undefined;
  const parts = asked.split("/").filter((part) => part !== "" && part !== ".");
  if (parts.includes("..")) return undefined;
  const path = parts.join("/");
  const file = directory.get(path);
  if (file !== undefined) {
    const { bytes, modifiedAt } = file;
    return {
      kind: "file",
      sizeBytes: bytes.length,
      modifiedAt,
      read: (start) => read(bytes, start),
    };
  }
  const entries = entriesUnder(directory, path === "" ? "" : `${path}/`);
  return path === "" || entries.length > 0 ? { kind: "directory", entries } : undefined;
}

/** As on disk: each directory before what is in it, and all by name. */
export async function* entriesOf(directory: Directory, below = ""): AsyncGenerator<ArchiveEntry> {
  for (const { name, kind, sizeBytes } of entriesUnder(directory, below)) {
    const path = below + name;
    if (kind === "directory") {
      yield { kind, path };
      yield* entriesOf(directory, `${path}/`);
    } else {
      const bytes = directory.get(path)?.bytes ?? new Uint8Array();
      yield { kind, path, sizeBytes, isExecutable: false, read: () => read(bytes) };
    }
  }
}

export function entriesUnder(directory: Directory, prefix: string): readonly DirectoryEntry[] {
  const found = new Map<string, DirectoryEntry>();
  for (const [path, { bytes, modifiedAt }] of directory) {
    if (!path.startsWith(prefix)) continue;
    const [name = "", ...below] = path.slice(prefix.length).split("/");
    const kind = below.length === 0 ? "file" : "directory";
    found.set(name, { name, kind, sizeBytes: kind === "file" ? bytes.length : 0, modifiedAt });
  }
  return [...found.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

async function* read(bytes: Uint8Array, start = 0): AsyncGenerator<Uint8Array> {
  if (start < bytes.length) yield bytes.slice(start);
}

export function bytesOf(content: string | Uint8Array): Uint8Array {
  return typeof content === "string" ? new TextEncoder().encode(content) : content;
}

export function joined(parts: readonly Uint8Array[]): Uint8Array {
  return new Uint8Array(Buffer.concat(parts));
}

/** Whether the directory exists, and has nothing but these uploads and Blanket's own files. */
export function hasOnly(uploads: WeakMap<MemoryFile, string>, directory?: Directory): boolean {
  const isGiven = ([path, file]) => isReservedPath(path) || uploads.has(file);
  return directory !== undefined && [...directory].every(isGiven);
}

export function hasOnlyLogs(directory?: Directory): boolean {
  const isLog = (path: string) => /^blanket\.std(?:out|err)\.log$/.test(path);
  return directory !== undefined && [...directory.keys()].every(isLog);
}

/** See `Files.removeEnvironments`. */
export async function* dropEnvironments(
  there: Directory | undefined,
  isKept: (path: string) => boolean,
) {
  const markers = [...(there?.keys() ?? [])].filter((name) => name.endsWith("/pyvenv.cfg"));
  for (const path of markers.map((name) => name.slice(0, name.lastIndexOf("/")))) {
    if (isKept(path)) continue;
    const inside = [...there].filter(
      ([name]) =>
        name.startsWith(`${path}/`) && partsAtTop.has(name.slice(path.length).split("/")[1]),
    );
    for (const [name] of inside) there.delete(name);
    yield { path, bytes: inside.reduce((sum, [, { bytes }]) => sum + bytes.length, 0) };
  }
}
