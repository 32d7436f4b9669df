import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  readdirSync,
  readlinkSync,
  type Stats,
} from "node:fs";
import { basename, join, posix } from "node:path";

import { closedBitsOf } from "../../archive/entry.ts";
import { trackedDotenvs } from "../../archive/git.ts";
import { linksAmong, outerLinkText, resolveLink } from "../../archive/inner-link.ts";
import { localAccessOf } from "../../archive/local-script.ts";
import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { hasRawBytes, shownName } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import { type Declared, declaredMatcher } from "../../core/output/declared-paths.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import { isReservedPath } from "../../core/output/upload-path.ts";
import { firstNames } from "../../present/count.ts";
import type { LeftOut } from "../../present/left-out.ts";
import type { Observer } from "../api/observer.ts";
import { itemsTableName } from "../files/items-table.ts";
import { realPathOf, stagingPrefix } from "../files/local-tree.ts";
import { resultsInPlace } from "./earlier-results.ts";
import { ignoredByGit } from "./git-ignore.ts";
import { readRules, rulesAbove } from "./ignore-rules.ts";
import {
  type LocalFile,
  readUnchanged,
  seenOf,
  type TreeEntry,
  whyUnreadable,
} from "./local-file.ts";
import { outerLinkAdvice, sentTarget } from "./local-links.ts";
import { ignoredBy, ignoreFile, type Rules } from "./patterns.ts";
import {
  type Directory,
  enter,
  hasWantedIn,
  judge,
  type Scope,
  topScope,
  type Verdict,
} from "./selection.ts";

export interface ScanOptions extends Pick<Observer, "onNotice"> {
  /** The tree is unpacked at the top of the task's directory, next to Blanket's own files. */
  readonly isAtTop: boolean;
  /** The real path of a directory of downloaded results to leave out. */
  readonly results?: string | undefined;
  /** Tells what else to leave out. Such a directory is still sent if anything in it is. */
  readonly isDownloaded?: ((path: string, found: Stats) => boolean) | undefined;
  /** Whether to leave out what Git ignores. By default, only in `.` and in a repository. */
  readonly gitignore?: boolean | undefined;
  /** The user's directory, if it is not that of this process. */
  readonly current?: string;
  /** The tree's path in the task's directory. */
  readonly destination?: string;
  /** The paths of all uploads in the task's directory. Each replaces a link at its path. */
  readonly replaced?: ReadonlySet<string>;
  /** The paths that the task names, in the task's directory. */
  readonly declared?: Declared;
}

export interface ScannedTree {
  /** Sorted, with each directory before its contents. */
  readonly entries: readonly TreeEntry[];
  /** Paths that were left out although no ignore rule asked for it, each with the reason. */
  readonly skipped: readonly string[];
  /** What the rules left out. A directory's path ends with a slash. */
  readonly leftOut: readonly LeftOut[];
}

interface Scan extends ScanOptions {
  /** As the user wrote it. */
  readonly root: string;
  readonly realRoot: string;
  readonly entries: TreeEntry[];
  readonly leftOut: LeftOut[];
  readonly isResult: (path: string) => boolean;
  readonly isDeclared: (path: string) => boolean;
  readonly skipped: string[];
  readonly problems: Problem[];
  /** Ignore files above the tree, which do not apply, and the one that matches each path. */
  readonly above: readonly Rules[];
  readonly matchedAbove: Map<string, string>;
}

interface Problem {
  readonly path: string;
  readonly why: string;
  readonly isLink?: boolean;
}

/**
 * Lists a directory for upload, without the paths that `selection.ts` leaves out.
 * @throws UPLOAD_INVALID with the names of the entries that cannot be sent, UPLOAD_TOO_LARGE
 */
export function scanTree(root: string, options: ScanOptions): ScannedTree {
  const realRoot = realPathOf(root);
  const isDeclared = declaredMatcher(options.declared?.patterns ?? []);
  const scan: Scan = {
    ...options,
    root,
    realRoot,
    leftOut: [],
    isResult: resultsInPlace(root),
    isDeclared: (path) => isDeclared(posix.join(options.destination ?? ".", path)),
    entries: [],
    skipped: [],
    problems: [],
    above: rulesAbove(root, options.current),
    matchedAbove: new Map(),
  };
  const isCurrent = /^[./\\]+$/.test(root) || realRoot === realPathOf(options.current ?? ".");
  const gitignore = basename(realRoot) === ".git" ? false : options.gitignore;
  guarded(scan, "", () => scanDirectory(scan, "", topScope(gitignore, isCurrent), "sent"));
  checkSentLinks(scan);
  if (scan.problems.length > 0) throw cannotSend(scan);
  warnOfRulesAbove(scan);
  return { entries: scan.entries, skipped: scan.skipped, leftOut: scan.leftOut };
}

function scanDirectory(scan: Scan, prefix: string, outer: Scope, own: Verdict): void {
  const directory = bytesOf(join(scan.root, prefix));
  const found = readdirSync(directory, { withFileTypes: true, encoding: "buffer" })
    .toSorted((a, b) => Buffer.compare(a.name, b.name))
    .map((entry) => ({ name: nameOf(entry.name), isDirectory: entry.isDirectory() }));
  const hasGit = found.some(({ name }) => name === ".git");
  const scope = enter(outer, directoryAt(scan, prefix, hasGit), own);
  for (const { name, isDirectory } of found) {
    if (name.startsWith(stagingPrefix)) continue;
    const path = prefix + name;
    const marked = isDirectory ? `${path}/` : path;
    const verdict = judge(scope, marked);
    if (isLeftOut(scan, scope, marked, verdict)) continue;
    const file = scan.above.length > 0 && ignoredBy([...scope.rules, ...scan.above], marked);
    if (file && !isDirectory) scan.matchedAbove.set(path, file);
    guarded(scan, path, () => scanEntry(scan, path, scope, verdict));
    if (scan.entries.length > limits.treeEntriesMax) throw tooManyEntries(scan.root);
  }
}

/** Git cannot hold back results in place or declared paths, or a trainer would start over. */
function isLeftOut(scan: Scan, scope: Scope, path: string, cause: Verdict): boolean {
  if (cause === "sent" || cause === "wanted") return false;
  // Every download replaces these.
  if (scan.isAtTop && (isReservedPath(path) || path === itemsTableName)) return true;
  const isSearched = () => path.endsWith("/") && hasWantedIn(scope, path);
  const isNeeded = () => scan.isDeclared(path) || scan.isResult(path) || isSearched();
  if (cause === "ignored" && isNeeded()) return false;
  scan.leftOut.push({ path, cause });
  return true;
}

function scanEntry(scan: Scan, path: string, scope: Scope, verdict: Verdict): void {
  const local = join(scan.root, path);
  // Node.js takes a string faster than a buffer.
  const place = hasRawBytes(local) ? bytesOf(local) : local;
  const stats = lstatSync(place);
  if (!stats.isDirectory() && scan.isDownloaded?.(path, stats)) return;
  const reason = whySkipped(scan, path);
  if (reason !== undefined) {
    scan.skipped.push(`${local}, because ${reason}`);
  } else if (stats.isDirectory()) {
    scanSubdirectory(scan, path, stats, () => scanDirectory(scan, `${path}/`, scope, verdict));
  } else if (stats.isSymbolicLink()) {
    scanLink(scan, path, nameOf(readlinkSync(bytesOf(local), "buffer")), modifiedAtOf(stats));
  } else if (stats.isFile()) {
    accessSync(place, constants.R_OK);
    scan.entries.push(fileEntry({ path: local, seen: seenOf(stats) }, path, stats.mode));
  } else {
    const kind = stats.isSocket() ? "socket" : stats.isFIFO() ? "named pipe" : "device";
    scan.problems.push({ path, why: `a ${kind}` });
  }
}

function whySkipped(scan: Scan, path: string): string | undefined {
  const { isAtTop, results, realRoot, destination = ".", declared } = scan;
  if (isAtTop && isReservedPath(path)) return "Blanket uses that name in the task's directory";
  if (results !== undefined && join(realRoot, path) === results)
    return "it holds the results of an earlier --get";
  if (declared?.dataPaths.some((link) => link === posix.join(destination, path)))
    return "the task has a data set at that path";
  return undefined;
}

/** A function of its own, so that the entry's closure does not keep the whole `Stats` alive. */
function fileEntry(local: LocalFile, path: string, mode: number): TreeEntry {
  const read = (start?: number) => readUnchanged(local.path, local.seen, start);
  const time = modifiedAtOf(local.seen);
  const access = localAccessOf(local.path, mode);
  return { kind: "file", path, sizeBytes: local.seen.size, ...access, read, local, time };
}

/** A virtual environment links to the interpreter of the machine that made it. */
function scanSubdirectory(scan: Scan, path: string, stats: Stats, scanInside: () => void): void {
  const { entries, skipped, problems, leftOut } = scan;
  const leftOutBefore = leftOut.length;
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
  scanInside();
  const isEmpty = entries.at(-1)?.path === path;
  if (isEmpty && leftOut.slice(leftOutBefore).some(({ cause }) => cause === "ignored")) {
    // As in Git, a directory of nothing but ignored files is ignored itself.
    entries.pop();
    leftOut.splice(leftOutBefore, Infinity, { path: `${path}/`, cause: "ignored" });
  } else if (isEmpty && scan.isDownloaded?.(path, stats)) entries.pop();
  if (problems.length === counts[2] || !existsSync(bytesOf(join(local, "pyvenv.cfg")))) return;
  for (const [index, list] of [entries, skipped, problems].entries())
    list.splice(counts[index] ?? 0);
  skipped.push(`${local}, because a virtual environment works only on the machine that made it`);
}

function scanLink(scan: Scan, path: string, written: string, time: number): void {
  if (scan.replaced?.has(posix.join(scan.destination ?? ".", path))) return;
  const target = sentTarget(scan, path, written);
  if (target === undefined) scan.problems.push({ path, why: outerLinkText(written), isLink: true });
  else scan.entries.push({ kind: "link", path, target, time });
}

/** The node sees only the links that are sent, and would refuse the task when it starts. */
function checkSentLinks({ entries, problems }: Scan): void {
  const links = entries.filter((entry) => entry.kind === "link");
  const linkAt = linksAmong(new Map(links.map((link) => [link.path, link])));
  for (const { path, target } of links) {
    if (resolveLink("/", path, target, linkAt) === undefined)
      problems.push({ path, why: outerLinkText(target), isLink: true });
  }
}

function warnOfRulesAbove({ root, entries, matchedAbove, onNotice }: Scan): void {
  const sent = entries.map(({ path }) => path).filter((path) => matchedAbove.has(path));
  if (sent.length === 0) return;
  const files = [...new Set(sent.map((path) => matchedAbove.get(path)))].join(" and ");
  const names = shownName(
    firstNames(
      sent.map((path) => join(root, path)),
      3,
    ),
  );
  const message = `sending ${names}, because the patterns in ${files} do not apply to an upload of ${root} alone; copy them to ${join(root, ignoreFile)}.`;
  onNotice?.({ kind: "warning", message });
}

function directoryAt(scan: Scan, prefix: string, hasGit: boolean): Directory {
  const local = join(scan.root, prefix);
  return {
    prefix,
    hasGit,
    rulesOf: (name) => rulesIn(scan, prefix, name),
    askGit() {
      const paths = ignoredByGit(local, scan);
      return paths && new Set(paths.map((path) => prefix.normalize() + path));
    },
    tracker() {
      const isTracked = trackedDotenvs(local);
      return (path) => isTracked(path.slice(prefix.length));
    },
  };
}

function rulesIn(scan: Scan, prefix: string, name: string): readonly Rules[] {
  const file = join(scan.root, prefix, name);
  if (!existsSync(bytesOf(file))) return [];
  const rules: Rules[] = [];
  guarded(scan, prefix + name, () => {
    if (scan.isDownloaded?.(prefix + name, lstatSync(bytesOf(file)))) return;
    rules.push(readRules(file, (path) => path.slice(prefix.length)));
  });
  return rules;
}

function guarded(scan: Scan, path: string, act: () => void): void {
  try {
    act();
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    scan.problems.push({ path, why: whyUnreadable(error) });
  }
}

function cannotSend({ root, destination = ".", problems }: Scan): BlanketError {
  const names = shownName(
    firstNames(
      problems.map(({ path, why }) => `${join(root, path)} (${why})`),
      10,
    ),
  );
  const link = problems.find(({ isLink }) => isLink);
  const advice = link ? ` ${outerLinkAdvice(root, destination, link.path)}` : "";
  return new BlanketError(
    "UPLOAD_INVALID",
    `cannot upload ${names}; fix ${problems.length === 1 ? "it" : "them"}, or add a pattern to ${join(root, ignoreFile)}.${advice}`,
    { path: root },
  );
}

function tooManyEntries(root: string): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `${root} has more than ${limits.treeEntriesMax} entries; list some in ${join(root, ignoreFile)}, or pack them into an archive.`,
    { path: root },
  );
}
