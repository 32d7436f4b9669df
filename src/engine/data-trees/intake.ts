// Fills one tree, with files from this node's other trees, from a client or from other nodes.

import { decodeFrames, type Frame } from "../../core/data/frames.ts";
import { type DataFile, leaderOf, type Manifest } from "../../core/data/manifest.ts";
import { firstRanges, type Wanted } from "../../core/data/wanted.ts";
import { BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import type { DataTree } from "../../core/spec/data-use.ts";
import type { TreeWriter } from "../../ports/data-store.ts";

export interface Intake {
  /** The first of the missing files, with each content once. Undefined if none is missing. */
  wanted(): Wanted | undefined;

  lacks(sha256: string): boolean;

  missingBytes(): number;
  /** The space that the missing files will take. */
  neededBytes(): number;
  /** Takes what it can from another tree of its folder. */
  borrow(from: DataTree, source: Manifest): Promise<void>;
  /**
   * Stores the frames that it lacks. What has arrived before an error stays.
   * @throws UPLOAD_INVALID with the `path` of a file that has another hash, STORE_UNAVAILABLE
   */
  receive(stream: AsyncIterable<Uint8Array>): Promise<void>;
}

interface State {
  readonly tree: DataTree;
  readonly manifest: Manifest;
  readonly writer: TreeWriter;
  /** Set for one entry of each missing content. The others with that content wait for it. */
  readonly isMissing: Uint8Array;
  /** No entry before it is missing. */
  first: number;
  files: number;
  bytes: number;
  /** What has arrived of each large file that is missing, by index. */
  readonly held: Map<number, number>;
}

const blockBytes = 4_096;

/** Finds out which files the tree has already. */
export async function openIntake(
  tree: DataTree,
  manifest: Manifest,
  writer: TreeWriter,
): Promise<Intake> {
  const isMissing = new Uint8Array(manifest.length);
  const state: State = {
    tree,
    manifest,
    writer,
    isMissing,
    first: 0,
    files: 0,
    bytes: 0,
    held: new Map(),
  };
  for (let index = 0; index < manifest.length; index += 1) await survey(state, index);
  const missingBytes = (): number =>
    [...state.held.values()].reduce((sum, bytes) => sum - bytes, state.bytes);
  return {
    wanted: () => wanted(state),
    lacks: (sha256) => missingIndex(state, sha256) !== undefined,
    missingBytes,
    neededBytes: () => missingBytes() + (state.files * blockBytes) / 2,
    borrow: (from, source) => borrow(state, from, source),
    async receive(stream) {
      for await (const frame of decodeFrames(stream)) await store(state, frame);
    },
  };
}

/** The entry that stands for all with this content. */
function missingIndex({ manifest, isMissing }: State, sha256: string): number | undefined {
  const index = leaderOf(manifest, sha256);
  return index !== undefined && isMissing[index] ? index : undefined;
}

async function survey(state: State, index: number): Promise<void> {
  const { manifest, writer } = state;
  const file = manifest.at(index);
  if (file.sizeBytes === 0) {
    if (!(await writer.has(file)) && (await writer.write(file, 0, [])) !== "stored")
      throw mismatch(file);
    return;
  }
  if (leaderOf(manifest, file.sha256) !== index) return;
  if (await writer.has(file)) return linkTwins(state, index, file);
  state.isMissing[index] = 1;
  state.files += 1;
  state.bytes += file.sizeBytes;
  const heldBytes = writer.heldBytes(file);
  if (heldBytes > 0) state.held.set(index, heldBytes);
}

/** Gives the other entries with the same content their files. */
async function linkTwins({ tree, manifest, writer }: State, leader: number, file: DataFile) {
  let source = file;
  for (const index of manifest.withContent(file.sha256)) {
    if (index === leader) continue;
    const twin = manifest.at(index);
    if (!(await writer.has(twin)) && !(await writer.link(twin, tree, source))) throw mismatch(twin);
    // A file can have only so many links, and the writer then makes a copy.
    source = twin;
  }
}

async function arrived(state: State, index: number, file: DataFile): Promise<void> {
  await linkTwins(state, index, file);
  if (!state.isMissing[index]) return;
  state.isMissing[index] = 0;
  state.files -= 1;
  state.bytes -= file.sizeBytes;
  state.held.delete(index);
}

function wanted(state: State): Wanted | undefined {
  const { manifest, isMissing, writer } = state;
  if (state.files === 0) return undefined;
  state.first = isMissing.indexOf(1, state.first);
  return {
    ranges: firstRanges(state.first, manifest.length, (index) => isMissing[index] === 1),
    offset: writer.heldBytes(manifest.at(state.first)),
  };
}

async function borrow(state: State, from: DataTree, source: Manifest): Promise<void> {
  const { manifest, isMissing, writer } = state;
  for (let index = isMissing.indexOf(1); index !== -1; index = isMissing.indexOf(1, index + 1)) {
    const file = manifest.at(index);
    const original = leaderOf(source, file.sha256);
    const isLinked = original !== undefined && (await writer.link(file, from, source.at(original)));
    if (isLinked) await arrived(state, index, file);
  }
}

async function store(state: State, { sha256, offset, length, chunks }: Frame): Promise<void> {
  const index = missingIndex(state, sha256);
  if (index === undefined) return;
  const file = state.manifest.at(index);
  if (offset + length > file.sizeBytes) throw mismatch(file);
  const result = await state.writer.write(file, offset, counted(state, index, offset, chunks));
  if (result === "stored") return arrived(state, index, file);
  state.held.set(index, state.writer.heldBytes(file));
  if (result === "mismatch") throw mismatch(file);
}

async function* counted(state: State, index: number, offset: number, chunks: Frame["chunks"]) {
  let position = offset;
  for await (const chunk of chunks) {
    position += chunk.length;
    if (state.isMissing[index]) state.held.set(index, position);
    yield chunk;
  }
}

function mismatch({ path }: DataFile): BlanketError {
  const message = `${shownName(path)} has changed since it was listed; try again when nothing writes to it.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}
