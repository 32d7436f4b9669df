// The changes to a repository are not a repository, and do not tell which refs the task removed.
// So `--changed` takes either nothing of an uploaded `.git` directory, or all of it.

import { renameSync, rmSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { join, posix } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import type { TarEntry } from "../../archive/read-tar.ts";
import type { Copies, Downloaded, Wanted } from "../../client/files/download.ts";
import { repositoryOf } from "../../client/files/git-files.ts";
import { lookAt, stagingPrefix } from "../../client/files/local-tree.ts";
import { isBehindLink, type LocalCopies } from "./local-copies.ts";
import type { Origins } from "./origins.ts";
import { filesIn, repositoriesIn } from "./repositories.ts";
import type { Comparer } from "./versions.ts";

interface Deps {
  readonly save: (directory: string, wanted: Wanted) => Promise<Downloaded>;
  readonly origins: Origins;
  readonly copies: LocalCopies;
  readonly comparer: Comparer;
}

/** Returns the second download, if the task has changed a repository. */
export async function completeRepositories(
  { save, origins, copies, comparer }: Deps,
  staging: string,
): Promise<Downloaded | undefined> {
  const wanted = new Set<string>();
  for (const repository of repositoriesIn(origins.inputs).keys()) {
    for (const folder of copies.folders) {
      const path = posix.join(folder, repository);
      if (isBehindLink(staging, `${path}/HEAD`)) continue;
      if (await hasChanges(comparer, join(staging, folder), repository)) wanted.add(path);
      rmSync(bytesOf(`${staging}/${path}`), { recursive: true });
    }
  }
  if (wanted.size === 0) return undefined;
  const whole = await mkdtemp(join(staging, stagingPrefix));
  try {
    const saved = await save(whole, { copies: only(wanted, copies) });
    for (const path of wanted) {
      if (!isBehindLink(whole, path) && lookAt(`${whole}/${path}`) !== undefined)
        renameSync(bytesOf(`${whole}/${path}`), bytesOf(`${staging}/${path}`));
    }
    return saved;
  } finally {
    await rm(whole, { recursive: true, force: true });
  }
}

async function hasChanges(comparer: Comparer, top: string, repository: string): Promise<boolean> {
  for (const [path, found] of filesIn(top, repository))
    if (!(await comparer.hasSentContent(path, `${top}/${path}`, found))) return true;
  return false;
}

function only(wanted: ReadonlySet<string>, { have, complete }: Copies): Copies {
  async function* inWanted(entries: AsyncIterable<TarEntry>, folder = "") {
    for await (const entry of entries) {
      const path = entry.kind === "omissions" ? undefined : posix.join(folder, entry.name, "/");
      if (path === undefined || wanted.has(repositoryOf(path) ?? "")) yield entry;
    }
  }
  return {
    have,
    complete: (entries, id, folder, item) => complete(inWanted(entries, folder), id, folder, item),
  };
}
