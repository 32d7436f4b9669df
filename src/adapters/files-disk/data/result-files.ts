// Lists a task's results as the files of a data set. The directory may be another user's, so every
// access goes through `TaskTree`, and links are resolved here instead of by the kernel.

import { createHash } from "node:crypto";
import type { Stats } from "node:fs";
import { readFile } from "node:fs/promises";
import { join, posix } from "node:path";

import { accessOf } from "../../../archive/entry.ts";
import { linksBelow } from "../../../archive/inner-link.ts";
import { parseOmissions } from "../../../archive/omissions.ts";
import { createPace } from "../../../archive/pace.ts";
import { isBlanketFile } from "../../../core/data/import.ts";
import { assertFileCount } from "../../../core/data/manifest.ts";
import { BlanketError, errnoOf } from "../../../core/errors.ts";
import { isWithin, shownName } from "../../../core/file-name.ts";
import { limits } from "../../../core/limits.ts";
import { privateKind } from "../../../core/output/private-files.ts";
import type { ListedResults, ResultEntry, ResultQuery } from "../../../ports/data-store.ts";
import { diskFault, ifAccessible, ifExists, isAbsence } from "../fault.ts";
import { withoutLinks } from "../item-files.ts";
import { omissionsPath } from "../live-files.ts";
import { openVisited } from "../open-result.ts";
import { linkTarget, lstatBelow } from "../owner-access.ts";
import { createTaskTree, type TaskTree } from "../task-tree.ts";

type Place = Pick<ResultEntry, "path" | "source">;
type Unhashed = Pick<ResultEntry, "path" | "source" | "isExecutable">;

interface Walk extends ResultQuery {
  readonly tree: TaskTree;
  readonly entries: Unhashed[];
  readonly leftOut: string[];
  /** The path that was asked for, and the destinations of the links. */
  readonly starts: Set<string>;
}

/** See `DataStore.listResults`. */
export async function listResults(query: ResultQuery): Promise<ListedResults | undefined> {
  const { directory, path } = query;
  // A task may have deleted its directory, or replaced it with a link.
  if (!(await ifAccessible(directory, lstatBelow(directory, directory)))?.isDirectory())
    return undefined;
  const tree = createTaskTree(directory, limits.dataFilesMax);
  const walk: Walk = { ...query, tree, entries: [], leftOut: [], starts: new Set() };
  const start = await resolved(walk, path);
  const found = await reading(walk, start, tree.lstat(start));
  await visit(walk, { path: found.isDirectory() ? "" : posix.basename(path), source: start }, []);
  await assertNothingLost(walk);
  const files: ResultEntry[] = [];
  const pace = createPace();
  for (const entry of walk.entries) {
    await pace();
    files.push({ ...entry, ...(await hashed(walk, entry)) });
  }
  return {
    files,
    leftOut: walk.leftOut,
    read: ({ source }, offset) => contentOf(tree, source, offset),
  };
}

/** The same place, by a path that has no links. */
async function resolved(walk: Walk, path: string): Promise<string> {
  const { tree } = walk;
  const real = await withoutLinks({ ...tree, linkAt: linksBelow(tree.root) }, path.split("/"));
  if (real === undefined) throw await whyUnresolved(walk, path);
  if (isBlanketFile(real)) throw refused(path, "is one of Blanket's own files");
  walk.starts.add(real);
  return real;
}

async function whyUnresolved({ tree }: Walk, path: string): Promise<BlanketError> {
  const target = await ifAccessible(tree.root, tree.at(path, linkTarget)).catch(() => undefined);
  if (target !== undefined)
    return refused(path, `is a link to ${shownName(target)}, which is not in the task's directory`);
  const shown = shownName(path);
  const message = `the task's directory has no ${shown}; \`blanket get ID - | tar tz\` lists its files.`;
  return new BlanketError("FILE_UNKNOWN", message, { path: shown });
}

/** `above` has the directories that the walk is in. */
async function visit(walk: Walk, { path, source }: Place, above: readonly string[]): Promise<void> {
  const { tree } = walk;
  walk.assertWanted();
  const found = await reading(walk, source, tree.lstat(source));
  if (found.isSymbolicLink()) {
    if (walk.dataPaths.includes(source)) return;
    const real = await resolved(walk, source);
    if (above.includes(real)) throw refused(source, "is a link to a directory that contains it");
    return visit(walk, { path, source: real }, above);
  }
  const isNamed = above.length === 0;
  if (!isNamed && privateKind(posix.basename(path), found.isDirectory(), () => false) !== undefined)
    return void walk.leftOut.push(path);
  if (found.isFile()) return add(walk, { path, source }, found);
  if (!found.isDirectory()) throw refused(source, "is a pipe, a socket or a device");
  const countBefore = walk.entries.length;
  for (const name of await reading(walk, source, tree.names(source))) {
    const inner = { path: posix.join(path, name), source: posix.join(source, name) };
    if (!isBlanketFile(inner.source)) await visit(walk, inner, [...above, source]);
  }
  if (walk.entries.length > countBefore || path === "") return;
  // Blanket has made the directories that lead to a data set.
  if (!walk.dataPaths.some((each) => isWithin(each, source)))
    add(walk, { path: `${path}/`, source }, found);
}

function add({ entries }: Walk, entry: Place, found: Stats): void {
  entries.push({ ...entry, isExecutable: found.isFile() && accessOf(found.mode).isExecutable });
  assertFileCount(entries.length);
}

/** Another node's copy of the directory has a list of what it lacks. */
async function assertNothingLost({ tree, starts, dataPaths }: Walk): Promise<void> {
  const note = omissionsPath(tree.root);
  const omissions = parseOmissions((await ifExists(note, readFile(note, "utf8"))) ?? "");
  if (omissions === undefined) return;
  const losses = omissions.named.filter(({ isLoss }) => isLoss);
  const wanted = [...starts].map((start) => `/${shownName(start)}`.replace(/\/$/, ""));
  const lost = losses.find(
    ({ path }) =>
      !isBlanketFile(path) &&
      !dataPaths.includes(path) &&
      wanted.some((start) => isWithin(`/${path}`, start)),
  );
  if (lost) throw refused(lost.path, `is missing in this copy of the results: ${lost.reason}`);
  if (omissions.lost > losses.length) throw refused("", "lacks many files in this copy");
}

async function hashed({ tree, assertWanted }: Walk, { path, source }: Unhashed) {
  const hash = createHash("sha256");
  let sizeBytes = 0;
  for await (const chunk of path.endsWith("/") ? [] : contentOf(tree, source, 0)) {
    assertWanted();
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  return { sizeBytes, sha256: hash.digest("hex") };
}

async function* contentOf(tree: TaskTree, source: string, offset: number) {
  const file = await openVisited(tree, source);
  if (file?.kind !== "file") throw refused(source, "has changed since it was listed");
  yield* file.read(offset);
}

async function reading<T>({ tree }: Walk, path: string, read: Promise<T>): Promise<T> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    if (isAbsence(error)) throw refused(path, `cannot be read (${errnoOf(error)})`);
    throw diskFault(error, join(tree.root, shownName(path)));
  }
}

function refused(path: string, why: string): BlanketError {
  const shown = shownName(path).slice(0, limits.omissionCharsMax);
  const message = `${shown || "the task's directory"} ${why}; choose a path that has only regular files, as in --from TASK:PATH.`;
  return new BlanketError("UPLOAD_INVALID", message, { path: shown });
}
