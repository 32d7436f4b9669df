import { hash } from "node:crypto";
import * as fs from "node:fs";
import { dirname } from "node:path";

import { createPace } from "../../../archive/pace.ts";
import { syncPath } from "../../../archive/sync-path.ts";
import type { Frame } from "../../../core/data/frames.ts";
import { type DataFile, isDirectory, type Manifest } from "../../../core/data/manifest.ts";
import { errnoOf } from "../../../core/errors.ts";
import type { DataTree } from "../../../core/spec/data-use.ts";
import type { TreeWriter } from "../../../ports/data-store.ts";
import { guarded } from "../fault.ts";
import {
  checkedAt,
  chunkBytes,
  directoriesOf,
  directoryMode,
  isIntact,
  modeOf,
  parentOf,
  pathIn,
  statOf,
} from "./layout.ts";
import type { PartialFiles } from "./partial-files.ts";
import { syncFileSystem } from "./system-calls.ts";
import { createWriteBehind, type WriteBehind } from "./write-behind.ts";

interface WriterDeps {
  readonly partialFiles: PartialFiles;
  pathOf(tree: DataTree): string;
}

interface State extends WriterDeps {
  readonly top: string;
  readonly pace: ReturnType<typeof createPace>;
  readonly writeBehind: WriteBehind;
  /** The directories that exist and are writable. */
  readonly opened: Set<string>;
  /** `checkedAt` of each tree that has given files. */
  readonly trusted: Map<string, number>;
}

/** Small files use blocking calls, which are several times as fast. */
export function createTreeWriter(deps: WriterDeps, tree: DataTree): TreeWriter {
  const top = deps.pathOf(tree);
  const isNew = statOf(top) === undefined;
  const trustedUntil = checkedAt(top);
  // A file of this tree is a source only after it was verified.
  const trusted = new Map([[top, Infinity]]);
  const writeBehind = createWriteBehind(() => syncFileSystem(dirname(top)));
  const state: State = {
    ...deps,
    top,
    pace: createPace(),
    writeBehind,
    opened: new Set(),
    trusted,
  };
  return {
    has: (file) =>
      guarded(top, async () => {
        await state.pace();
        if (isNew || isDirectory(file)) return false;
        const path = pathIn(top, file.path);
        return isIntact(path, statOf(path), file, trustedUntil);
      }),
    link: (file, from, source) => guarded(top, () => link(state, file, deps.pathOf(from), source)),
    heldBytes: (file) => deps.partialFiles.heldBytes(dirname(top), file),
    write: (...request) => guarded(top, () => write(state, ...request)),
    finish: (manifest) => guarded(top, () => finish(state, manifest)),
  };
}

function openDirectory(state: State, directory: string): void {
  if (state.opened.has(directory)) return;
  if (directory !== "") openDirectory(state, parentOf(directory));
  const path = pathIn(state.top, directory);
  if (statOf(path)?.isDirectory()) fs.chmodSync(path, 0o755);
  else replacing(path, () => fs.mkdirSync(path, 0o755));
  state.opened.add(directory);
}

/** Never writes into what is there, which other versions may share. */
function replacing(path: fs.PathLike, create: () => void): void {
  try {
    create();
  } catch (error) {
    if (errnoOf(error) !== "EEXIST" && errnoOf(error) !== "EISDIR") throw error;
    fs.rmSync(path, { recursive: true });
    create();
  }
}

function place(state: State, file: DataFile, create: (path: fs.PathLike) => void): void {
  openDirectory(state, parentOf(file.path));
  const path = pathIn(state.top, file.path);
  replacing(path, () => create(path));
}

async function link(state: State, file: DataFile, from: string, source: DataFile) {
  await state.pace();
  const trustedUntil = state.trusted.get(from) ?? checkedAt(from);
  state.trusted.set(from, trustedUntil);
  const original = pathIn(from, source.path);
  const found = statOf(original);
  if (!found || !(await isIntact(original, found, file, trustedUntil))) return false;
  if ((found.mode & 0o777) === modeOf(file) && found.nlink < linksMax) {
    place(state, file, (path) => fs.linkSync(original, path));
    return true;
  }
  return (await write(state, file, 0, fs.createReadStream(original))) === "stored";
}

/** ext4 allows 65,000. */
const linksMax = 60_000;

async function write(
  state: State,
  ...[file, offset, chunks]: Parameters<TreeWriter["write"]>
): ReturnType<TreeWriter["write"]> {
  await state.pace();
  if (isDirectory(file)) {
    openDirectory(state, parentOf(file.path));
    return "stored";
  }
  if (file.sizeBytes > chunkBytes) {
    const move = (part: string): void => {
      fs.chmodSync(part, modeOf(file));
      place(state, file, (path) => fs.renameSync(part, path));
    };
    const counted = syncingBehind(state, chunks);
    return state.partialFiles.append(dirname(state.top), move, file, offset, counted);
  }
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) parts.push(chunk);
  const bytes = Buffer.concat(parts);
  if (bytes.length < file.sizeBytes) return "incomplete";
  if (hash("sha256", bytes) !== file.sha256) return "mismatch";
  place(state, file, (path) => writeNew(path, bytes, modeOf(file)));
  state.writeBehind.wrote(bytes.length);
  return "stored";
}

async function* syncingBehind({ writeBehind }: State, chunks: Frame["chunks"]) {
  for await (const chunk of chunks) {
    yield chunk;
    writeBehind.wrote(chunk.length);
  }
}

function writeNew(path: fs.PathLike, bytes: Uint8Array, mode: number): void {
  const descriptor = fs.openSync(path, "wx", mode);
  try {
    fs.writeFileSync(descriptor, bytes);
    // The node's umask may be private.
    fs.fchmodSync(descriptor, mode);
  } finally {
    fs.closeSync(descriptor);
  }
}

async function finish(state: State, manifest: Manifest): Promise<void> {
  const { top, pace } = state;
  openDirectory(state, "");
  for (const directory of await directoriesOf(manifest, pace)) {
    fs.chmodSync(pathIn(top, directory), directoryMode);
    await pace();
  }
  state.opened.clear();
  await state.writeBehind.finish();
  // After a repair the old time stays, because a task may have changed other files meanwhile.
  if (checkedAt(top) === 0) fs.writeFileSync(`${top}.checked`, "");
  fs.writeFileSync(`${top}.whole`, "");
  await syncPath(dirname(top));
  state.partialFiles.sweep(dirname(top));
}
