import { accessOf, type ArchiveEntry } from "../../../archive/entry.ts";
import { packArchive } from "../../../archive/pack.ts";
import { BlanketError } from "../../../core/errors.ts";
import { shownName } from "../../../core/file-name.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import { pathBelow } from "../../../core/spec/spec.ts";
import type { Blobs } from "../blobs/blobs.ts";
import { contentOf, openInTree, winningEntries } from "./trees.ts";

type Source = Pick<Blobs, "readBlob" | "hasBlob">;
type Access = Pick<Extract<ArchiveEntry, { kind: "file" }>, "isExecutable" | "modifiedAt"> & {
  readonly closedBits?: number;
};

/** See `Files.packUploads`. */
export function packUploads(
  uploads: readonly FileReference[],
  blobs: Source,
): AsyncIterable<Uint8Array> {
  return packArchive(entriesOf(uploads, blobs));
}

async function* entriesOf(
  uploads: readonly FileReference[],
  blobs: Source,
): AsyncGenerator<ArchiveEntry> {
  const inTrees = new Set<string>();
  for await (const entry of treeEntries(uploads, blobs)) {
    if (entry.path === ".") continue;
    inTrees.add(entry.path);
    yield entry;
  }
  const singles = uploads.filter(({ unpack, isTimes }) => !unpack && !isTimes);
  for (const [path, upload] of new Map(singles.map((single) => [single.path, single]))) {
    if (inTrees.has(path)) continue;
    const { sha256, sizeBytes, modifiedAt } = upload;
    const mode = (upload.private ? 0o600 : 0o644) | (upload.executable ? 0o100 : 0);
    const read = () => blobs.readBlob(sha256);
    yield { kind: "file", path, sizeBytes, ...accessOf(mode), modifiedAt, read };
  }
}

/** By the same rules as a task's directory. A hard link becomes a copy. */
async function* treeEntries(
  uploads: readonly FileReference[],
  blobs: Source,
): AsyncGenerator<ArchiveEntry> {
  const providers = new Map<string, FileReference>();
  const closedBits = new Map<string, number>();
  const access = new Map<string, Access>();
  const directories = new Map<string, number | undefined>();
  const placing = { uploads, placed: new Set<string>(), providers, closedBits };
  for await (const entry of winningEntries("", placing, blobs)) {
    const { name: path, modifiedAt } = entry;
    if (entry.kind === "directory") directories.set(path, directories.get(path) ?? modifiedAt);
    else if (entry.kind === "link") yield { kind: "link", path, target: entry.target, modifiedAt };
    else if (entry.kind === "file") {
      const own = {
        isExecutable: entry.isExecutable,
        closedBits: entry.closedBits ?? 0,
        modifiedAt,
      };
      access.set(path, own);
      yield {
        kind: "file",
        path,
        sizeBytes: entry.sizeBytes,
        ...own,
        read: () => contentOf(entry),
      };
    } else {
      const target = entry.kind === "hard-link" ? entry.target : "";
      const file = await openTarget(providers.get(target), target, blobs);
      const own = access.get(target);
      if (file === undefined || own === undefined) throw unpackable(path);
      yield { kind: "file", path, ...file, ...own };
    }
  }
  // They come last, because any part can close a directory.
  for (const [path, modifiedAt] of directories)
    yield { kind: "directory", path, closedBits: closedBits.get(path) ?? 0, modifiedAt };
}

async function openTarget(part: FileReference | undefined, target: string, blobs: Source) {
  const inner = part && pathBelow(part.path, target);
  return part && inner ? openInTree(() => blobs.readBlob(part.sha256), inner) : undefined;
}

function unpackable(path: string): BlanketError {
  const message = `the upload ${shownName(path)} is not a file, a directory or a link to one.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}
