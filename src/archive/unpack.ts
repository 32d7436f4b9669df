import {
  chmodSync,
  closeSync,
  futimesSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  symlinkSync,
} from "node:fs";
import { join, posix, resolve } from "node:path";

import { BlanketError, errnoOf, orUndefined } from "../core/errors.ts";
import { hasNul, shownName } from "../core/file-name.ts";
import { limits } from "../core/limits.ts";
import { utimeOf } from "../core/output/file-times.ts";
import type { Dated } from "./entry.ts";
import { innerLinkTarget, outerLink } from "./inner-link.ts";
import { bytesOf } from "./name-bytes.ts";
import { createOmissionList, type Omission, type Omissions } from "./omissions.ts";
import { createPace } from "./pace.ts";
import { readTarball, type TarEntry, type TarFile } from "./read-tar.ts";
import { setModifiedAt, writePieces } from "./write-file.ts";

export interface Unpacked {
  readonly files: number;
  readonly bytes: number;
  /** The number of omissions. */
  readonly leftOut: number;
  /** Entries that could not be unpacked, and those that the packer says it left out. */
  readonly omissions?: Omissions;
}

interface State {
  /** Absolute. */
  readonly directory: string;
  /** Links are created last, so that nothing is written through one. */
  readonly links: Map<string, Link>;
  /** The times of directories. They are set last, because each new entry changes them. */
  readonly times: Map<string, number>;
  /** The directory that was made last. Most files follow one in the same directory. */
  made: string;
  files: number;
  bytes: number;
}

type Link = Dated & { readonly target: string };

/** Why an entry was not unpacked, or undefined if it was. */
type Problem = Omit<Omission, "path"> | undefined;

/**
 * Unpacks a tar.gz into a new or empty directory that has no other writer. For any input, nothing
 * is created outside the directory, no link points outside it, and no file gets special permission
 * bits. An error leaves the files unpacked so far.
 * @throws UPLOAD_INVALID if the archive is truncated or invalid, or with `isStrict` if any entry
 * cannot be unpacked
 */
export function unpackArchive(
  archive: AsyncIterable<Uint8Array>,
  directory: string,
  options: { readonly isStrict?: boolean } = {},
): Promise<Unpacked> {
  return unpackEntries(readTarball(archive), directory, options);
}

/** Like {@link unpackArchive}. The directory may already contain files, but no links. */
export async function unpackEntries(
  entries: AsyncIterable<TarEntry>,
  directory: string,
  { isStrict = false }: { readonly isStrict?: boolean } = {},
): Promise<Unpacked> {
  const state: State = {
    directory: resolve(directory),
    links: new Map(),
    times: new Map(),
    made: ".",
    files: 0,
    bytes: 0,
  };
  const omitted = createOmissionList();
  const pace = createPace();

  async function attempt(path: string, placed: Promise<Problem>): Promise<void> {
    const problem = await placed.catch(problemOf);
    await pace();
    if (problem === undefined) return;
    if (isStrict) throw refused(path, problem.reason);
    omitted.add({ path, ...problem });
  }

  mkdirSync(directory, { recursive: true });
  for await (const entry of entries) {
    if (entry.kind === "omissions") omitted.addAll(entry.omissions);
    else await attempt(entry.name, place(state, entry));
  }
  for (const [path, link] of state.links) await attempt(path, makeLink(state, path, link));
  for (const [path, modifiedAt] of state.times) {
    setModifiedAt(placeOf(state, path), modifiedAt);
    await pace();
  }
  const { files, bytes } = state;
  const omissions = omitted.result();
  return { files, bytes, leftOut: omissions?.count ?? 0, ...(omissions && { omissions }) };
}

function refused(name: string, reason: string): BlanketError {
  const path = shownName(name).slice(0, limits.omissionCharsMax);
  return new BlanketError(
    "UPLOAD_INVALID",
    `cannot unpack ${path}: ${shownName(reason)}; pack the archive again without it.`,
    { path },
  );
}

function loss(reason: string): Problem {
  return { reason, isLoss: true };
}

const conflict = loss("another entry has the same name, or the name of one of its directories");

/** If two entries conflict, such as a file and a directory with one name, the first one wins. */
function problemOf(error: unknown): Problem {
  const code = errnoOf(error);
  if (code === "EEXIST" || code === "ENOTDIR" || code === "EISDIR") return conflict;
  if (code === "ENAMETOOLONG") return loss("the name is too long for this file system");
  if (code === "EMLINK") return loss("the file has too many hard links for this file system");
  if (code === "EILSEQ") return loss("this file system does not accept the name");
  throw error;
}

async function place(
  state: State,
  entry: Exclude<TarEntry, { kind: "omissions" }>,
): Promise<Problem> {
  const path = innerPath(entry.name);
  if (path === undefined) return loss("the path leads outside the directory");
  if (hasNul(path) || ("target" in entry && hasNul(entry.target))) {
    return loss("the name contains a NUL byte");
  }
  switch (entry.kind) {
    case "directory":
      makeDirectory(state, path, entry);
      return undefined;
    case "file":
      return writeFile(state, path, entry);
    case "link":
      return deferLink(state, path, entry);
    case "hard-link":
      return makeHardLink(state, path, entry.target);
    case "special":
      return { reason: `it is ${entry.what}`, isLoss: false };
    case "unknown":
      return loss(`it is ${entry.what}, which Blanket cannot read`);
  }
}

/** Normalizes an entry name. Returns undefined if it escapes the directory. */
export function innerPath(name: string): string | undefined {
  if (name.startsWith("/")) return undefined;
  const parts = name.split("/").filter((part) => part !== "" && part !== ".");
  return parts.includes("..") ? undefined : parts.join("/");
}

function placeOf({ directory }: State, path: string): Buffer {
  return bytesOf(join(directory, path));
}

/** Creates the directories above `path`, and returns its place on disk. */
function prepare(state: State, path: string): Buffer {
  const parent = posix.dirname(path);
  if (parent !== state.made) mkdirSync(placeOf(state, parent), { recursive: true });
  state.made = parent;
  return placeOf(state, path);
}

/** The directory may exist already, because a file in it came first. */
function makeDirectory(
  state: State,
  path: string,
  entry: Pick<TarFile, "closedBits" | "modifiedAt">,
): void {
  if (path === "") return;
  const target = prepare(state, path);
  const isNew = mkdirSync(target, { recursive: true, mode: modeOf(0o777, entry) });
  if (isNew === undefined && entry.closedBits)
    chmodSync(target, modeOf(lstatSync(target).mode, entry));
  if (entry.modifiedAt !== undefined && !state.times.has(path))
    state.times.set(path, entry.modifiedAt);
}

function modeOf(widest: number, { closedBits = 0 }: Pick<TarFile, "closedBits">): number {
  return widest & ~closedBits;
}

async function writeFile(state: State, path: string, file: TarFile): Promise<Problem> {
  const mode = modeOf(file.isExecutable ? 0o777 : 0o666, file);
  const descriptor = openSync(prepare(state, path), "wx", mode);
  try {
    await writePieces(descriptor, file.pieces, file.sizeBytes);
    const time = file.modifiedAt === undefined ? undefined : utimeOf(file.modifiedAt);
    if (time !== undefined) futimesSync(descriptor, time, time);
  } finally {
    closeSync(descriptor);
  }
  state.bytes += file.sizeBytes;
  state.files += 1;
  return undefined;
}

/** No symbolic link exists on disk yet, so the source cannot resolve to a file outside. */
function makeHardLink(state: State, path: string, target: string): Problem {
  const missing = loss(`it is a hard link to ${target}, which is not a file in the archive`);
  const source = innerPath(target);
  if (source === undefined) return missing;
  const link = state.links.get(source);
  const found = orUndefined(() => lstatSync(placeOf(state, source)));
  if (link === undefined && found?.isFile() !== true) return missing;
  // GNU tar stores a file that was named twice as a link to itself.
  if (source === path) return undefined;
  if (link !== undefined) return deferLink(state, path, link);
  linkSync(placeOf(state, source), prepare(state, path));
  state.bytes += found?.size ?? 0;
  state.files += 1;
  return undefined;
}

function deferLink({ links }: State, path: string, { target, modifiedAt }: Link): Problem {
  if (links.has(path)) return conflict;
  if (Math.max(path.length, target.length) > limits.archiveLinkCharsMax) {
    return loss("the link's name or target is too long");
  }
  if (links.size >= limits.archiveLinksMax) {
    return loss(`the archive has more than ${limits.archiveLinksMax} symbolic links`);
  }
  links.set(path, { target, modifiedAt });
  return undefined;
}

/** Refuses a link below another link, because its target could then resolve outside. */
async function makeLink(state: State, path: string, link: Link): Promise<Problem> {
  const target = innerLinkTarget(state.directory, path, link.target);
  if (target === undefined) return outerLink(link.target);
  for (let above = posix.dirname(path); above !== "."; above = posix.dirname(above)) {
    if (state.links.has(above)) return conflict;
  }
  symlinkSync(bytesOf(target), prepare(state, path));
  if (link.modifiedAt !== undefined) setModifiedAt(placeOf(state, path), link.modifiedAt);
  return undefined;
}
