import { posix } from "node:path";

import { innerPath } from "../../archive/local-name.ts";
import { readTar } from "../../archive/read-tar.ts";
import { skipBytes } from "../../core/bytes.ts";
import { limits } from "../../core/limits.ts";
import type { DirectoryEntry } from "../../core/task/results.ts";
import type { ResultFile, ResultNode, StoredTar } from "../../ports/files.ts";
import { openInTree } from "./inputs/trees.ts";

interface Entry extends Omit<DirectoryEntry, "name"> {
  /** Where its headers begin in the tar file. */
  readonly offset: number;
}

interface Index {
  readonly entries: Map<string, Entry>;
  /** The path that each link points to. */
  readonly links: Map<string, string>;
}

/** As on Linux. */
const linksFollowedMax = 40;

/** See `Files.openInTar`. */
export async function openInTar(tar: StoredTar, path: string): Promise<ResultNode | undefined> {
  const index = await indexUpTo(tar, path);
  const real = resolved(index, path);
  const entry = index.entries.get(real);
  if (entry === undefined) return undefined;
  return entry.kind === "file" ? fileOf(tar, real, entry) : listingOf(index, real);
}

/** Stops at the regular file `wanted`, so that its content is not read twice. */
async function indexUpTo(tar: StoredTar, wanted: string): Promise<Index> {
  const implied = { kind: "directory", sizeBytes: 0, modifiedAt: tar.packedAt, offset: 0 } as const;
  const entries = new Map<string, Entry>([["", implied]]);
  const links = new Map<string, string>();
  let offset = 0;
  for await (const entry of readTar(tar.read(0), (end) => (offset = end))) {
    if (entry.kind === "omissions") continue;
    const path = innerPath(entry.name);
    if (path === undefined) continue;
    for (let above = parentOf(path); !entries.has(above); above = parentOf(above))
      entries.set(above, implied);
    const modifiedAt = entry.modifiedAt ?? tar.packedAt;
    if (entry.kind === "link") links.set(path, posix.join(parentOf(path), entry.target));
    if (entry.kind === "directory") entries.set(path, { ...implied, modifiedAt });
    if (entry.kind !== "file") continue;
    entries.set(path, { kind: "file", sizeBytes: entry.sizeBytes, modifiedAt, offset });
    if (path === wanted) break;
  }
  return { entries, links };
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

/** The path without links in it. A loop gives the path of a link, which is no entry. */
function resolved(index: Index, path: string, followed = 0): string {
  const parts = path.split("/").filter((part) => part !== "" && part !== ".");
  if (followed === linksFollowedMax) return parts.join("/");
  for (let depth = 1; depth <= parts.length; depth += 1) {
    const target = index.links.get(parts.slice(0, depth).join("/"));
    if (target !== undefined)
      return resolved(index, posix.join(target, ...parts.slice(depth)), followed + 1);
  }
  return parts.join("/");
}

function fileOf(tar: StoredTar, path: string, entry: Entry): ResultFile {
  async function* read(start = 0): AsyncGenerator<Uint8Array> {
    const file = await openInTree(() => tar.read(entry.offset), path);
    if (file !== undefined) yield* skipBytes(file.read(), start);
  }
  return { kind: "file", sizeBytes: entry.sizeBytes, modifiedAt: entry.modifiedAt, read };
}

function listingOf(index: Index, directory: string): ResultNode {
  const entries: DirectoryEntry[] = [];
  for (const path of [...index.entries.keys(), ...index.links.keys()].toSorted()) {
    if (path === "" || parentOf(path) !== directory) continue;
    const found = index.entries.get(resolved(index, path));
    if (found === undefined) continue;
    if (entries.length === limits.resultEntriesMax)
      return { kind: "directory", entries, isCut: true };
    const { kind, sizeBytes, modifiedAt } = found;
    entries.push({ name: posix.basename(path), kind, sizeBytes, modifiedAt });
  }
  return { kind: "directory", entries };
}
