import {
  chmodSync,
  closeSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  symlinkSync,
} from "node:fs";
import { join, posix, resolve } from "node:path";

import { BlanketError, errnoOf, orUndefined } from "../core/errors.ts";
import { shownName } from "../core/file-name.ts";
import { limits } from "../core/limits.ts";
import { markersAbove } from "../core/output/exclude.ts";
import type { Dated } from "./entry.ts";
import { climbs, type LinkAt, linksAmong, outerLinkText, resolveLink } from "./inner-link.ts";
import { innerPath, whyMisnamed, whyUnsavable } from "./local-name.ts";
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

interface UnpackOptions {
  readonly isStrict?: boolean;
  /** The directory that the link at a path must stay in, if that is not the whole one. */
  readonly topOf?: ((path: string) => string) | undefined;
  /** Whose rules for names apply. */
  readonly platform?: NodeJS.Platform;
}

interface State extends Pick<UnpackOptions, "topOf"> {
  readonly platform: NodeJS.Platform;
  /** Absolute. */
  readonly directory: string;
  /** Links are created last, so that nothing is written through one. */
  readonly links: Map<string, Link>;
  /** The times of directories. They are set last, because each new entry changes them. */
  readonly times: Map<string, number>;
  /** The directories that exist. The parts of an upload visit each of them many times. */
  readonly made: Set<string>;
  hasLostTimes: boolean;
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
  options: UnpackOptions = {},
): Promise<Unpacked> {
  return unpackEntries(readTarball(archive), directory, options);
}

/** Like {@link unpackArchive}. The directory may already contain files, but no links. */
export async function unpackEntries(
  entries: AsyncIterable<TarEntry>,
  directory: string,
  { isStrict = false, topOf, platform = process.platform }: UnpackOptions = {},
): Promise<Unpacked> {
  const state: State = {
    directory: resolve(directory),
    topOf,
    platform,
    links: new Map(),
    times: new Map(),
    made: new Set(["."]),
    hasLostTimes: false,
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
  await makeLinks(state, attempt);
  for (const [path, modifiedAt] of state.times) {
    setTime(state, placeOf(state, path), modifiedAt);
    await pace();
  }
  if (state.hasLostTimes) {
    const reason = "this file system does not let this user set them";
    if (isStrict)
      throw new BlanketError(
        "STORE_UNAVAILABLE",
        `cannot keep the times of uploads: ${reason}; move the node's data directory.`,
      );
    omitted.add({ path: "the modification times", reason, isLoss: false });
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
  const why = whyUnsavable(entry.name, state.platform);
  if (why !== undefined) return loss(why);
  const path = innerPath(entry.name) ?? "";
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

function placeOf({ directory }: State, path: string): Buffer {
  return bytesOf(join(directory, path));
}

/** Creates the directories above `path`, and returns its place on disk. */
function prepare(state: State, path: string): Buffer {
  const parent = posix.dirname(path);
  if (!state.made.has(parent)) mkdirSync(placeOf(state, parent), { recursive: true });
  state.made.add(parent);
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

function setTime(
  state: State,
  file: number | Buffer | string,
  modifiedAt: number | undefined,
): void {
  if (modifiedAt !== undefined && !setModifiedAt(file, modifiedAt)) state.hasLostTimes = true;
}

function modeOf(widest: number, { closedBits = 0 }: Pick<TarFile, "closedBits">): number {
  return widest & ~closedBits;
}

async function writeFile(state: State, path: string, file: TarFile): Promise<Problem> {
  const mode = modeOf(file.isExecutable ? 0o777 : 0o666, file);
  const descriptor = openSync(prepare(state, path), "wx", mode);
  try {
    await writePieces(descriptor, file.pieces, file.sizeBytes);
    setTime(state, descriptor, file.modifiedAt);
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
  if (whyUnsavable(target, state.platform) !== undefined) return missing;
  const source = innerPath(target) ?? "";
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

function deferLink(state: State, path: string, { target, modifiedAt }: Link): Problem {
  const { links } = state;
  if (links.has(path)) return conflict;
  if (Math.max(path.length, target.length) > limits.archiveLinkCharsMax) {
    return loss("the link's name or target is too long");
  }
  if (links.size >= limits.archiveLinksMax) {
    return loss(`the archive has more than ${limits.archiveLinksMax} symbolic links`);
  }
  const why = whyMisnamed(target, state.platform);
  if (why !== undefined) return loss(`it is a link to ${target}, and ${why}`);
  // With its directories in place, no link can end up below another, however that one is spelled.
  prepare(state, path);
  links.set(path, { target, modifiedAt });
  return undefined;
}

/**
 * Creates each link after those that it passes through. If one of those is missing, the link would
 * lead somewhere else, so it is left out too.
 */
async function makeLinks(
  state: State,
  attempt: (path: string, placed: Promise<Problem>) => Promise<void>,
): Promise<void> {
  const listed = linksAmong(state.links);
  const pace = createPace();
  const queue: (Link & { readonly path: string; readonly hops: number })[] = [];
  for (const [path, link] of state.links) {
    queue.push({ ...link, path, hops: resolveIn(state, path, link, listed)?.hops ?? 0 });
    await pace();
  }
  const made = new Map<string, string>();
  const linkAt: LinkAt = (path) =>
    listed(path) === undefined ? undefined : (made.get(path) ?? null);

  async function makeLink(path: string, link: Link): Promise<Problem> {
    const target = resolveIn(state, path, link, linkAt)?.target;
    if (target === undefined) return missingLink(state, path, outerLinkText(link.target));
    const why = writeLink(state, path, { ...link, target });
    if (why !== undefined) return missingLink(state, path, `a link to ${target}, ${why}`);
    made.set(path, target);
    return undefined;
  }

  for (const link of queue.toSorted((a, b) => a.hops - b.hops))
    await attempt(link.path, makeLink(link.path, link));
}

/** A virtual environment works only where it was made, with or without its links. */
function missingLink(state: State, path: string, what: string): Problem {
  const isLoss = !markersAbove(path).some((marker) => existsSync(placeOf(state, marker)));
  return { reason: `it is ${what}`, isLoss, isLink: true };
}

function resolveIn({ directory, topOf }: State, path: string, { target }: Link, linkAt: LinkAt) {
  const top = innerPath(topOf?.(path) ?? "");
  const prefix = top ? `${top}/` : "";
  const root = `${directory}/${prefix}`;
  return resolveLink(root, path.slice(prefix.length), target, (inner) => linkAt(prefix + inner));
}

/** Windows needs a privilege to create links, and FAT has none. */
const linkRefusals: ReadonlySet<string> = new Set(["EPERM", "ENOTSUP", "ENOSYS", "ENOENT"]);

/** Returns why this system cannot have the link, if so. */
function writeLink(state: State, path: string, { target, modifiedAt }: Link): string | undefined {
  // Windows resolves `..` as text.
  if (state.platform === "win32" && climbs(target)) return "which Windows would read differently";
  try {
    symlinkSync(bytesOf(target), placeOf(state, path));
    // Wine reports success, and creates nothing.
    if (state.platform === "win32") lstatSync(placeOf(state, path));
  } catch (error) {
    if (!linkRefusals.has(errnoOf(error))) throw error;
    return state.platform === "win32"
      ? "and Windows allows links only in Developer Mode or to an administrator"
      : "and this file system does not allow links";
  }
  setTime(state, placeOf(state, path), modifiedAt);
  return undefined;
}
