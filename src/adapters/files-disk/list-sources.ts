import type { Dirent, Stats } from "node:fs";
import { constants, readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";

import { errnoOf } from "../../core/errors.ts";
import { isSource, type SourceFile } from "../../core/group/source-files.ts";
import { limits } from "../../core/limits.ts";
import type { Files } from "../../ports/files.ts";
import { isRoot } from "./other-user.ts";

const installed = new Set(["__pycache__", "node_modules", "site-packages"]);
const environmentMarks = new Set(["pyvenv.cfg", "conda-meta"]);
const readFlags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

interface Folder {
  readonly path: string;
  readonly createdAt: number;
  /** Everyone who can enter the top can enter it too. */
  readonly isPublic: boolean;
}

export const listSources: Files["listSources"] = (directory) => walk(directory).catch(ifUnreadable);

async function walk(top: string): Promise<readonly SourceFile[] | undefined> {
  const sources: SourceFile[] = [];
  const folders: Folder[] = [{ path: "", createdAt: 0, isPublic: true }];
  for (const folder of folders) {
    if (folders.length > limits.sourceDirectoriesMax) return undefined;
    for (const entry of await entriesOf(top, folder)) {
      const path = join(folder.path, entry.name);
      if (!entry.isDirectory() && !isSource(path)) continue;
      const found = await stat(join(top, path)).catch(ifOutOfReach);
      if (found?.isFile()) sources.push(sourceOf(top, path, found, folder));
      else if (found && entry.isDirectory()) {
        const isPublic = folder.isPublic && (found.mode & constants.S_IXOTH) !== 0;
        folders.push({ path, createdAt: found.birthtimeMs, isPublic });
      }
    }
  }
  return sources;
}

async function entriesOf(top: string, { path }: Folder): Promise<readonly Dirent[]> {
  const listing = readdir(join(top, path), { withFileTypes: true });
  const entries = (await (path === "" ? listing : listing.catch(ifOutOfReach))) ?? [];
  if (path !== "" && entries.some(({ name }) => environmentMarks.has(name))) return [];
  return entries.filter(({ name }) => !name.startsWith(".") && !installed.has(name));
}

function sourceOf(top: string, path: string, found: Stats, folder: Folder): SourceFile {
  // A retry's plan must tell nothing of the words in a colleague's files.
  const isAllowed = !isRoot() || (folder.isPublic && (found.mode & constants.S_IROTH) !== 0);
  return {
    path,
    // Unlike the modification time, this also moves when an older file takes its place.
    changedAt: Math.floor(found.ctimeMs),
    directoryAt: folder.createdAt,
    async read() {
      if (!isAllowed || found.size > limits.sourceBytesMax) return undefined;
      return readFile(join(top, path), { encoding: "utf8", flag: readFlags }).catch(ifUnreadable);
    },
  };
}

/** A task cannot load such a file either. But NFS may refuse root what it allows a task's user. */
function ifOutOfReach(error: unknown): undefined {
  const errno = errnoOf(error);
  const isAbsent = errno === "ENOENT" || errno === "ENOTDIR" || errno === "ELOOP";
  if (isAbsent || (errno === "EACCES" && !isRoot())) return undefined;
  throw error;
}

/** The retry then repeats the step. */
function ifUnreadable(error: unknown): undefined {
  if (errnoOf(error) === undefined) throw error;
  return undefined;
}
