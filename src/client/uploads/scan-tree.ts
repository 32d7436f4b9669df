import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
} from "node:fs";
import { join, resolve } from "node:path";

import createIgnore, { type Ignore } from "ignore";

import { accessOf, closedBitsOf } from "../../archive/entry.ts";
import { innerLinkTarget } from "../../archive/inner-link.ts";
import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { isReservedPath } from "../../core/input/upload-path.ts";
import { limits } from "../../core/limits.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import type { Observer } from "../api/observer.ts";
import { ignoredByGit } from "./git-ignore.ts";
import {
  type LocalFile,
  readUnchanged,
  seenOf,
  type TreeEntry,
  whyUnreadable,
} from "./local-file.ts";

const ignoreFile = ".blanketignore";

export interface ScanOptions extends Pick<Observer, "onNotice"> {
  /** The tree is unpacked at the top of the task's directory, next to Blanket's own files. */
  readonly isAtTop: boolean;
  /** The real path of a directory of downloaded results to leave out. */
  readonly results?: string | undefined;
  /** Also leaves out `.git`, and what git ignores. */
  readonly gitignore?: boolean | undefined;
}

export interface ScannedTree {
  /** Sorted, with each directory before its contents. */
  readonly entries: readonly TreeEntry[];
  /** Paths that were left out although no ignore rule asked for it, each with the reason. */
  readonly skipped: readonly string[];
}

interface Scan extends ScanOptions {
  /** As the user wrote it. */
  readonly root: string;
  readonly realRoot: string;
  readonly entries: TreeEntry[];
  /** The directories that git was asked about, as prefixes, and the paths that it ignores. */
  readonly repositories: string[];
  readonly unwanted: Set<string>;
  readonly skipped: string[];
  readonly problems: string[];
}

/** The rules of one ignore file. `prefix` is its directory with a trailing slash, or empty. */
interface Rules {
  readonly prefix: string;
  readonly patterns: Ignore;
}

/**
 * Lists a directory for upload, without the paths that its `.blanketignore` files match.
 * @throws UPLOAD_INVALID with the names of the entries that cannot be sent, UPLOAD_TOO_LARGE
 */
export function scanTree(root: string, options: ScanOptions): ScannedTree {
  const realRoot = realpathSync(root);
  const scan: Scan = {
    ...options,
    root,
    realRoot,
    unwanted: new Set(),
    repositories: [],
    entries: [],
    skipped: [],
    problems: [],
  };
  guarded(scan, "", () => scanDirectory(scan, "", []));
  const { entries, skipped, problems } = scan;
  if (problems.length === 0) return { entries, skipped };
  const more = problems.length > 10 ? ` and ${problems.length - 10} more` : "";
  throw new BlanketError(
    "UPLOAD_INVALID",
    `cannot upload ${problems.slice(0, 10).join(", ")}${more}; fix ${problems.length === 1 ? "it" : "them"}, or add a pattern to ${join(root, ignoreFile)}.`,
    { path: root },
  );
}

function scanDirectory(scan: Scan, prefix: string, outer: readonly Rules[]): void {
  const directory = bytesOf(join(scan.root, prefix));
  const found = readdirSync(directory, { withFileTypes: true, encoding: "buffer" });
  const rules = [...rulesIn(scan, prefix, ignoreFile), ...gitRulesIn(scan, prefix), ...outer];
  for (const entry of found.toSorted((a, b) => Buffer.compare(a.name, b.name))) {
    const path = prefix + nameOf(entry.name);
    const marked = entry.isDirectory() ? `${path}/` : path;
    const isGit = scan.gitignore && (path === `${prefix}.git` || scan.unwanted.has(marked));
    if (isGit || isIgnored(rules, marked)) continue;
    guarded(scan, path, () => scanEntry(scan, path, rules));
    if (scan.entries.length > limits.treeEntriesMax) throw tooManyEntries(scan.root);
  }
}

function scanEntry(scan: Scan, path: string, rules: readonly Rules[]): void {
  const local = join(scan.root, path);
  const stats = lstatSync(bytesOf(local));
  if (scan.isAtTop && isReservedPath(path)) {
    scan.skipped.push(`${local}, because Blanket uses that name in the task's directory`);
  } else if (join(scan.realRoot, path) === scan.results) {
    scan.skipped.push(`${local}, because it holds the results of an earlier --get`);
  } else if (stats.isDirectory()) {
    scanSubdirectory(scan, path, stats, rules);
  } else if (stats.isSymbolicLink()) {
    scanLink(scan, path, nameOf(readlinkSync(bytesOf(local), "buffer")), modifiedAtOf(stats));
  } else if (stats.isFile()) {
    accessSync(bytesOf(local), constants.R_OK);
    scan.entries.push(fileEntry({ path: local, seen: seenOf(stats) }, path, stats.mode));
  } else {
    const kind = stats.isSocket() ? "socket" : stats.isFIFO() ? "named pipe" : "device";
    report(scan, path, `a ${kind}`);
  }
}

/** A function of its own, so that the entry's closure does not keep the whole `Stats` alive. */
function fileEntry(local: LocalFile, path: string, mode: number): TreeEntry {
  const read = (start?: number) => readUnchanged(local.path, local.seen, start);
  const time = modifiedAtOf(local.seen);
  return { kind: "file", path, sizeBytes: local.seen.size, ...accessOf(mode), read, local, time };
}

/** A virtual environment links to the interpreter of the machine that made it. */
function scanSubdirectory(scan: Scan, path: string, stats: Stats, rules: readonly Rules[]): void {
  const { entries, skipped, problems } = scan;
  const [local, counts] = [
    join(scan.root, path),
    [entries.length, skipped.length, problems.length],
  ];
  entries.push({
    kind: "directory",
    path,
    closedBits: closedBitsOf(stats.mode),
    time: modifiedAtOf(stats),
  });
  scanDirectory(scan, `${path}/`, rules);
  if (problems.length === counts[2] || !existsSync(bytesOf(join(local, "pyvenv.cfg")))) return;
  for (const [index, list] of [entries, skipped, problems].entries())
    list.splice(counts[index] ?? 0);
  skipped.push(`${local}, because a virtual environment works only on the machine that made it`);
}

function scanLink(scan: Scan, path: string, written: string, time: number): void {
  // An absolute link may spell the root either way.
  const target =
    innerLinkTarget(scan.realRoot, path, written) ??
    innerLinkTarget(resolve(scan.root), path, written);
  if (target === undefined) report(scan, path, `a link to ${written}, outside the directory`);
  else scan.entries.push({ kind: "link", path, target, time });
}

/** Asks git about the tree and about each repository in it. Without git, reads `.gitignore`. */
function gitRulesIn(scan: Scan, prefix: string): readonly Rules[] {
  if (!scan.gitignore) return [];
  const directory = join(scan.root, prefix);
  const isTop = prefix === "" || existsSync(bytesOf(join(directory, ".git")));
  const ignored = isTop ? ignoredByGit(directory, scan) : undefined;
  for (const path of ignored ?? []) scan.unwanted.add(prefix + path);
  if (ignored !== undefined) scan.repositories.push(prefix);
  const isAsked = scan.repositories.some((top) => prefix.startsWith(top));
  return isAsked ? [] : rulesIn(scan, prefix, ".gitignore");
}

function rulesIn(scan: Scan, prefix: string, name: string): readonly Rules[] {
  const file = bytesOf(join(scan.root, prefix, name));
  if (!existsSync(file)) return [];
  const rules: Rules[] = [];
  guarded(scan, prefix + name, () => {
    const patterns = createIgnore({ ignorecase: false, allowRelativePaths: true });
    rules.push({ prefix, patterns: patterns.add(decode(readFileSync(file))) });
  });
  return rules;
}

/** Windows PowerShell writes UTF-16. Misread patterns would upload what they should hide. */
function decode(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  return new TextDecoder(encoding).decode(bytes);
}

/** As in Git, the innermost ignore file with a matching pattern decides. */
function isIgnored(rules: readonly Rules[], path: string): boolean {
  for (const [index, { prefix, patterns }] of rules.entries()) {
    const { ignored, unignored } = patterns.test(path.slice(prefix.length));
    if (ignored) return true;
    if (!unignored) continue;
    // An outer file that ignores this directory would otherwise ignore everything in it.
    for (const outer of path.endsWith("/") ? rules.slice(index + 1) : []) {
      outer.patterns.add(`!/${path.slice(outer.prefix.length).replaceAll(/[\\*?[]/g, "\\$&")}`);
    }
    return false;
  }
  return false;
}

function guarded(scan: Scan, path: string, act: () => void): void {
  try {
    act();
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    report(scan, path, whyUnreadable(error));
  }
}

function report({ root, problems }: Scan, path: string, why: string): void {
  problems.push(shownName(`${join(root, path)} (${why})`));
}

function tooManyEntries(root: string): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `${root} has more than ${limits.treeEntriesMax} entries; list some in ${join(root, ignoreFile)}, or pack them into an archive.`,
    { path: root },
  );
}
