// A backup has each upload once. Its tarballs only name the inputs that a task has not changed.

import { mkdir } from "node:fs/promises";

import { innerPath } from "../../../archive/local-name.ts";
import { readTarball, type TarEntry } from "../../../archive/read-tar.ts";
import { unpackArchive, unpackEntries } from "../../../archive/unpack.ts";
import type { Piece } from "../../../core/output/holes.ts";
import { originalsName } from "../../../core/pack/report.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import type { Blobs } from "../blobs/blobs.ts";
import { ifAccessible } from "../fault.ts";
import { exists } from "../live-files.ts";
import { openResult } from "../open-result.ts";
import { removeTree } from "../remove-tree.ts";
import { createTaskTree } from "../task-tree.ts";
import { type Input, stampOf } from "./input-list.ts";
import { placeFiles } from "./place-files.ts";

type NamedInput = Extract<TarEntry, { upload: string }>;

/** Unpacks a tarball, and takes the files that it only names from `uploads`. */
export async function unpackWithInputs(
  archive: AsyncIterable<Uint8Array>,
  directory: string,
  uploads: readonly FileReference[],
  blobs: Blobs,
) {
  const spare = `${directory}.inputs`;
  const filled = new Map<string, string>();
  let providers: ReadonlyMap<string, string> | undefined;
  let unfilled = 0;

  async function placeUploads(): Promise<ReadonlyMap<string, string>> {
    const files: FileReference[] = [];
    for (const file of uploads) if (await blobs.hasBlob(file.sha256)) files.push(file);
    await mkdir(spare);
    return placeFiles(spare, { files, include: [], includeFrom: "/" }, blobs);
  }

  async function fill(entry: NamedInput): Promise<TarEntry> {
    providers ??= await placeUploads();
    const name = innerPath(entry.name) ?? "";
    // A pack has its inputs in a directory of their own.
    const path = name.startsWith(`${originalsName}/`) ? name.slice(originalsName.length + 1) : name;
    const upload = providers.get(path) ?? "";
    const file = upload.startsWith(entry.upload) ? await openResult(spare, path) : undefined;
    if (file?.kind !== "file") {
      unfilled += 1;
      return entry;
    }
    filled.set(name, upload);
    return { ...entry, kind: "file", sizeBytes: file.sizeBytes, pieces: piecesOf(file.read()) };
  }

  async function* entries(): AsyncGenerator<TarEntry> {
    for await (const entry of readTarball(archive))
      yield "upload" in entry ? await fill(entry) : entry;
  }

  try {
    const { omissions } = await (uploads.length === 0
      ? unpackArchive(archive, directory)
      : unpackEntries(entries(), directory));
    return { omissions, unfilled, inputs: await inputsOf(directory, filled) };
  } finally {
    if (exists(spare)) await removeTree(spare);
  }
}

async function* piecesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Piece> {
  let offset = 0;
  for await (const bytes of chunks) {
    yield { offset, bytes };
    offset += bytes.length;
  }
}

/** With this list, restored tasks share their inputs on disk, as the originals did. */
async function inputsOf(directory: string, uploads: ReadonlyMap<string, string>) {
  const tree = createTaskTree(directory);
  const inputs = new Map<string, Input>();
  for (const [path, upload] of uploads) {
    const found = await ifAccessible(directory, tree.lstat(path));
    if (found !== undefined) inputs.set(path, { upload, stamp: stampOf(found) });
  }
  return inputs;
}
