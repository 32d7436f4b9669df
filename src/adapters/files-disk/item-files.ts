// The directory of a pack's item as the item left it: its changes, over the pack's inputs.
// @see docs/protocol.md#packs

import { closeSync, lstatSync, type Stats } from "node:fs";
import { posix } from "node:path";
import { text as readText } from "node:stream/consumers";

import type { ArchiveEntry } from "../../archive/entry.ts";
import { innerLinkTarget, linksBelow } from "../../archive/inner-link.ts";
import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { errnoOf } from "../../core/errors.ts";
import { hasNul } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import { logName, logStreams } from "../../core/log/live.ts";
import { logRest, readRange } from "../../core/log/rest.ts";
import { changesBytesMax, changesName, changesOf } from "../../core/pack/changes.ts";
import { originalsName } from "../../core/pack/report.ts";
import type { DirectoryEntry, ItemPart } from "../../core/task/results.ts";
import type { ResultFile, ResultNode } from "../../ports/files.ts";
import { ifAccessible } from "./fault.ts";
import { openWithLiveFiles } from "./live-results.ts";
import { readHole } from "./log-holes.ts";
import { openResult } from "./open-result.ts";
import { isRoot, openDirectory } from "./other-user.ts";
import { createTaskTree, type TaskTree } from "./task-tree.ts";

export interface ItemTree extends Required<TaskTree> {
  /** The path in the pack's directory. */
  realPath(path: string): string;
  isUnchanged(path: string, found: Stats): boolean;
}

export async function openItemTree(pack: string, index: string): Promise<ItemTree> {
  const tree = createTaskTree(pack);
  const changes = await readChanges(pack, index);
  const hidden = pathSet(changes?.hidden);
  const same = pathSet(changes?.same);
  const hasOwn = isPresent(pack, index);
  const own = (path: string): string => posix.join(index, path);
  const isOwn = (path: string): boolean => hasOwn && isPresent(pack, own(path));
  function isHidden(path: string): boolean {
    if (changes === undefined) return hasOwn;
    return hidden.has(path) || (path.includes("/") && isHidden(posix.dirname(path)));
  }
  const isInput = (path: string): boolean => !isHidden(path) && isPresent(pack, input(path));
  const realPath = (path: string) => (isOwn(path) || isHidden(path) ? own(path) : input(path));
  return {
    root: `${pack}/${index}`,
    realPath,
    at: (path, act) => tree.at(realPath(path), act),
    lstat: (path) => tree.lstat(realPath(path)),
    readSmall: (path) => tree.readSmall(realPath(path)),
    open: (path) => openResult(pack, realPath(path)),
    linkAt: (path) => linksBelow(pack)(realPath(path)),
    async names(directory) {
      const inputs = isInput(directory) ? await tree.names(input(directory)) : [];
      const left = inputs.filter((name) => !hidden.has(posix.join(directory, name)));
      const added = isOwn(directory) ? await tree.names(own(directory)) : [];
      return [...new Set([...left, ...added])].toSorted();
    },
    isUnchanged: (path, found) =>
      found.isDirectory() ? isInput(path) : same.has(path) || !isOwn(path),
  };
}

function input(path: string): string {
  return posix.join(originalsName, path);
}

async function readChanges(pack: string, index: string) {
  const file = await openResult(pack, changesName);
  // The lines that withdraw others come on top of the limit.
  if (file?.kind !== "file" || file.sizeBytes > 2 * changesBytesMax) return undefined;
  return changesOf(await readText(file.read()), index);
}

function pathSet(paths: readonly string[] = []): ReadonlySet<string> {
  return new Set(paths.map((path) => nameOf(Buffer.from(path, "latin1"))));
}

/** Only chooses a layer. The read that follows checks the path, and reports any other error. */
function isPresent(pack: string, path: string): boolean {
  const whole = `${pack}/${path}`;
  let parent: number | undefined;
  try {
    // Through a link, the choice would tell a task's user which paths exist for root.
    if (isRoot()) parent = openDirectory(pack, posix.dirname(whole));
    const place = parent === undefined ? whole : `/proc/self/fd/${parent}/${posix.basename(whole)}`;
    return lstatSync(bytesOf(place), { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    return errnoOf(error) !== "ENOTDIR" && errnoOf(error) !== "ENOENT";
  } finally {
    if (parent !== undefined) closeSync(parent);
  }
}

/** Like `openWithLiveFiles`. In a pack, `INDEX/` also has the item's unchanged inputs. */
export async function openWithItems(
  directory: string,
  path: string,
): Promise<ResultNode | undefined> {
  const [index = "", ...names] = path.split("/");
  if (!/^-?\d+$/.test(index) || !isPresent(directory, originalsName))
    return openWithLiveFiles(directory, path);
  if (hasNul(path) || names.includes("..")) return undefined;
  const tree = await openItemTree(directory, index);
  const real = await withoutLinks(tree, names);
  const node = real === undefined ? undefined : await tree.open(real);
  return node?.kind === "directory" ? listing(tree, real ?? "") : node;
}

/** The kernel cannot follow a link from one layer into the other. */
export async function withoutLinks(
  tree: Pick<ItemTree, "root" | "lstat" | "linkAt">,
  names: readonly string[],
): Promise<string | undefined> {
  const pending = names.toReversed();
  let path = "";
  let hops = 0;
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    const next = posix.join(path, name).replace(/^\.$/, "");
    if (next === ".." || !(await ifAccessible(tree.root, tree.lstat(next)))) return undefined;
    const written = tree.linkAt(next);
    if (written === undefined) path = next;
    else {
      const target = innerLinkTarget(tree.root, next, written, tree.linkAt);
      hops += 1;
      if (target === undefined || hops > limits.linkHopsMax) return undefined;
      pending.push(...target.split("/").toReversed());
    }
  }
  return path;
}

async function listing(tree: ItemTree, directory: string): Promise<ResultNode> {
  const names = await tree.names(directory);
  const entries: DirectoryEntry[] = [];
  for (const name of names.slice(0, limits.resultEntriesMax)) {
    const real = await withoutLinks(tree, [...directory.split("/"), name]);
    const found = real === undefined ? undefined : await ifAccessible(tree.root, tree.lstat(real));
    const modifiedAt = Math.trunc(found?.mtimeMs ?? 0);
    if (found?.isFile()) entries.push({ name, kind: "file", sizeBytes: found.size, modifiedAt });
    if (found?.isDirectory()) entries.push({ name, kind: "directory", sizeBytes: 0, modifiedAt });
  }
  const isCut = names.length > limits.resultEntriesMax;
  return { kind: "directory", entries, ...(isCut && { isCut }) };
}

/** Adds the item's part of each of the pack's logs to the entries of its directory. */
export async function* withItemLogs(
  pack: string,
  item: ItemPart,
  entries: AsyncIterable<ArchiveEntry>,
): AsyncGenerator<ArchiveEntry> {
  for (const stream of logStreams) {
    const path = logName(stream);
    const whole = await openWithLiveFiles(pack, path);
    if (whole?.kind !== "file") continue;
    const [from, to] = item[stream];
    // A pack has a hole if the size limit applied to its whole log. See `itemHole`.
    const hole = readHole(pack, stream);
    const own = hole && hole.from < to ? { ...hole, to: Math.min(hole.to, to) } : undefined;
    yield { ...logRest(startOf(whole, to), from, own), path, isExecutable: false };
  }
  const taken = new Set(logStreams.map(logName));
  for await (const entry of entries) if (!taken.has(entry.path.split("/", 1)[0] ?? "")) yield entry;
}

function startOf(file: ResultFile, end: number): ResultFile {
  const sizeBytes = Math.min(end, file.sizeBytes);
  return { ...file, sizeBytes, read: (start = 0) => readRange(file, [start, sizeBytes]) };
}
