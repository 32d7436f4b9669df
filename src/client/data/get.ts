// Saves a version in a local directory. Each content arrives once, in a staging directory, and gets
// its names when its hash is right. The next `get` continues with what is left there.

import { createHash, type Hash, randomUUID } from "node:crypto";
import * as fs from "node:fs";

import { freeBuffers } from "../../archive/free-buffers.ts";
import { createPace } from "../../archive/pace.ts";
import { decodeFrames, type Frame } from "../../core/data/frames.ts";
import { type DataFile, isDirectory, leaderOf, type Manifest } from "../../core/data/manifest.ts";
import type { DataVersionView } from "../../core/data/view.ts";
import { firstRanges, rangesText } from "../../core/data/wanted.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { endpoint } from "../api/endpoint.ts";
import type { Observer } from "../api/observer.ts";
import { hasCode } from "../failures.ts";
import { createPatience } from "../files/patience.ts";
import { inTurn } from "../files/turn.ts";
import type { Http } from "../http.ts";
import {
  cannotSave,
  type Destination,
  findOther,
  setExecutable,
  surveyDestination,
} from "./destination.ts";
import { fetchVersion, patientRead } from "./fetch-version.ts";
import { dataStagingPrefix } from "./scan.ts";

export interface GetDataOptions extends Observer {
  /** Replace the files and links that differ from the version's. */
  readonly force?: boolean | undefined;
}

export interface SavedData extends DataVersionView {
  readonly directory: string;
  /** The files that this call wrote. The others were there already. */
  readonly savedFiles: number;
  readonly receivedBytes: number;
  /** One of the paths in the directory that the version lacks, such as from an older one. */
  readonly otherPath?: string;
}

interface Get {
  readonly http: Http;
  /** With the version. */
  readonly name: string;
  readonly manifest: Manifest;
  readonly directory: string;
  readonly staging: string;
  /** In `staging`, and only this call's. Another user or machine may be saving there too. */
  readonly own: string;
  readonly destination: Destination;
  /** Set for one entry of each missing content. */
  readonly isWanted: Uint8Array;
  readonly observer: Observer;
  totalBytes: number;
  /** The size of the contents that are complete. */
  doneBytes: number;
  receivedBytes: number;
  savedFiles: number;
}

/** Responses in a row that may bring nothing new. */
const idleResponsesMax = 3;

export async function getData(
  http: Http,
  reference: string,
  directory: string,
  options: GetDataOptions,
): Promise<SavedData> {
  const fetched = await fetchVersion(http, reference, options);
  saving(directory, () => fs.mkdirSync(directory, { recursive: true }));
  return inTurn(directory, options.signal, () => save(http, fetched, directory, options));
}

async function save(
  http: Http,
  { version, manifest }: { readonly version: DataVersionView; readonly manifest: Manifest },
  directory: string,
  options: GetDataOptions,
): Promise<SavedData> {
  const destination = await surveyDestination(directory, manifest, options).catch((error) => {
    throw saveFault(directory, error);
  });
  // No manifest can name its own digest.
  const staging = `${directory}/${dataStagingPrefix}${version.digest.slice(0, 24)}`;
  const get: Get = {
    http,
    name: referenceText(version),
    manifest,
    directory,
    staging,
    own: `${staging}/${randomUUID()}`,
    destination,
    isWanted: new Uint8Array(manifest.length),
    observer: options,
    totalBytes: 0,
    doneBytes: 0,
    receivedBytes: 0,
    savedFiles: 0,
  };
  if (destination.isMissing.includes(1)) {
    await begin(get);
    await receiveAll(get);
  }
  saving(directory, () => {
    destination.correctModes();
    if (fs.existsSync(staging)) fs.rmSync(staging, { recursive: true });
  });
  const { savedFiles, receivedBytes } = get;
  const otherPath = findOther(directory, manifest);
  return { ...version, directory, savedFiles, receivedBytes, ...(otherPath && { otherPath }) };
}

/** Creates all that has no content, and chooses the entries to ask for. */
async function begin(get: Get): Promise<void> {
  const { manifest, directory, staging, destination, isWanted } = get;
  saving(directory, () => {
    const found = fs.lstatSync(staging, { throwIfNoEntry: false });
    if (found?.isDirectory() === false) fs.unlinkSync(staging);
    fs.mkdirSync(staging, { recursive: true });
  });
  const pace = createPace();
  for (const [index, isMissing] of destination.isMissing.entries()) {
    if (!isMissing) continue;
    const file = manifest.at(index);
    const leader = leaderOf(manifest, file.sha256) ?? index;
    if (file.sizeBytes === 0) saving(`${directory}/${file.path}`, () => createEmpty(get, file));
    else if (!isWanted[leader]) {
      isWanted[leader] = 1;
      get.totalBytes += file.sizeBytes;
    }
    await pace();
    get.observer.signal?.throwIfAborted();
  }
}

function createEmpty(get: Get, file: DataFile): void {
  if (isDirectory(file)) return get.destination.makeDirectories(file.path);
  fs.closeSync(openStaged(get.own));
  place(get, get.own, file);
}

async function receiveAll(get: Get): Promise<void> {
  const { isWanted, manifest } = get;
  const retry = createPatience("the download", get.observer);
  let idleResponses = 0;
  let furthest = 0;
  for (let first = isWanted.indexOf(1); first !== -1; first = isWanted.indexOf(1, first)) {
    const file = manifest.at(first);
    const offset = heldBytes(get, file);
    const position = get.doneBytes + offset;
    if (position > furthest) idleResponses = 0;
    furthest = Math.max(furthest, position);
    if (idleResponses === idleResponsesMax) {
      const message = `the node does not send ${shownName(file.path)} of ${get.name}; run \`blanket doctor\`, or choose another node with -u.`;
      throw new BlanketError("DOWNLOAD_FAILED", message, { path: file.path });
    }
    try {
      await receive(get, first, offset);
      idleResponses += 1;
    } catch (error) {
      const isFinal = hasCode(error, "NODE_AWAY") && get.receivedBytes === 0;
      if (isFinal || hasCode(error, "DATA_DAMAGED")) throw error;
      // The response ended within a file, which the next request continues.
      if (hasCode(error, "UPLOAD_INVALID")) idleResponses += 1;
      else await retry(error, get.doneBytes + heldBytes(get, file));
    }
  }
}

/** At least one byte is always asked for, because a frame completes the file. */
function heldBytes({ staging }: Get, { sha256, sizeBytes }: DataFile): number {
  const path = `${staging}/${sha256}`;
  const size = saving(path, () => fs.lstatSync(path, { throwIfNoEntry: false })?.size ?? 0);
  return Math.min(size, sizeBytes - 1);
}

async function receive(get: Get, first: number, offset: number): Promise<void> {
  const { http, name, manifest, isWanted } = get;
  const ranges = rangesText(firstRanges(first, manifest.length, (index) => isWanted[index] === 1));
  const request = endpoint("GET /data/:name/content", { name, ranges, offset });
  for await (const frame of decodeFrames(await http.open({ ...request, ...patientRead }))) {
    const leader = leaderOf(manifest, frame.sha256);
    if (leader === undefined || !isWanted[leader]) continue;
    const file = manifest.at(leader);
    if (!(await stage(get, file, frame))) continue;
    await placeAll(get, file.sha256);
    isWanted[leader] = 0;
    get.doneBytes += file.sizeBytes;
  }
}

/** Returns true if the file is complete and right, and has moved to `own`. */
async function stage(get: Get, file: DataFile, frame: Frame): Promise<boolean> {
  const temporary = `${get.staging}/${file.sha256}`;
  const local = `${get.directory}/${file.path}`;
  const hash = createHash("sha256");
  const handle = saving(local, () => openStaged(temporary));
  let position = frame.offset;
  try {
    if (position > 0) await hashStart(get, temporary, position, hash);
    for await (const chunk of frame.chunks) {
      hash.update(chunk);
      saving(local, () => writeAll(handle, chunk, position));
      position += chunk.length;
      get.receivedBytes += chunk.length;
      freeBuffers(chunk);
      const done = get.doneBytes + position;
      get.observer.onProgress?.({ phase: "downloading", done, total: get.totalBytes });
    }
    if (position < file.sizeBytes) return false;
    const { size, ino } = fs.fstatSync(handle);
    // An earlier `get` may have left a longer file.
    if (size > position) saving(local, () => fs.ftruncateSync(handle, position));
    saving(local, () => fs.renameSync(temporary, get.own));
    if (fs.lstatSync(get.own).ino !== ino)
      throw cannotSave(local, "another download is writing it");
  } finally {
    saving(local, () => fs.closeSync(handle));
  }
  if (hash.digest("hex") === file.sha256) return true;
  saving(local, () => fs.unlinkSync(get.own));
  // The beginning may have been damaged here.
  if (frame.offset > 0) return false;
  const message = `${shownName(file.path)} of ${get.name} arrived with another hash; run \`blanket doctor\`, and try again.`;
  throw new BlanketError("DATA_DAMAGED", message, { path: file.path });
}

/** It does not truncate, so that a second `get` of this version only writes the same bytes. */
function openStaged(path: string): number {
  // Windows lacks O_NOFOLLOW, which then counts as 0.
  const { O_CREAT, O_WRONLY, O_NOFOLLOW } = fs.constants;
  return fs.openSync(path, O_CREAT | O_WRONLY | O_NOFOLLOW);
}

function writeAll(handle: number, chunk: Uint8Array, position: number): void {
  for (let at = 0; at < chunk.length;)
    at += fs.writeSync(handle, chunk, at, chunk.length - at, position + at);
}

async function hashStart({ observer }: Get, path: string, total: number, hash: Hash) {
  const { signal } = observer;
  const options = { end: total - 1, highWaterMark: 1024 * 1024, ...(signal && { signal }) };
  let done = 0;
  for await (const chunk of fs.createReadStream(path, options) as AsyncIterable<Buffer>) {
    hash.update(chunk);
    done += chunk.length;
    observer.onProgress?.({ phase: "reading", done, total });
  }
}

/** The last of the files with this content gets the staged one, and the others a copy. */
async function placeAll(get: Get, sha256: string): Promise<void> {
  const { manifest, directory, own: staged, destination } = get;
  const copy = `${staged}.copy`;
  const indexes = [...manifest.withContent(sha256)].filter((index) => destination.isMissing[index]);
  const pace = createPace();
  for (const index of indexes) {
    const file = manifest.at(index);
    saving(`${directory}/${file.path}`, () => {
      if (index === indexes.at(-1)) return place(get, staged, file);
      fs.copyFileSync(staged, copy, fs.constants.COPYFILE_EXCL | fs.constants.COPYFILE_FICLONE);
      place(get, copy, file);
    });
    await pace();
  }
}

function place(get: Get, temporary: string, { path, isExecutable }: DataFile): void {
  if (isExecutable) setExecutable(temporary, true);
  get.destination.place(temporary, path);
  get.savedFiles += 1;
}

/** An error of the local disk must not look like a broken connection. */
function saving<T>(path: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw saveFault(path, error);
  }
}

function saveFault(path: string, error: unknown): unknown {
  if (!(error instanceof Error && "syscall" in error)) return error;
  if (["EEXIST", "ENOTDIR"].includes(errnoOf(error)))
    return cannotSave(path, "a file is in the place of a directory; move it away", error);
  const why = `${errnoOf(error)}; check that it is in a directory that you may write to, and that the disk has room`;
  return cannotSave(path, why, error);
}
