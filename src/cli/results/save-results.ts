import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";

import { makeDirectory, whyUnusable } from "../../archive/make-directory.ts";
import type { Omissions } from "../../archive/omissions.ts";
import type { Client } from "../../client/client.ts";
import {
  type DownloadRecord,
  missingDirectories,
  readRecord,
  recordDirectories,
  writeRecord,
} from "../../client/files/download-record.ts";
import type { Downloaded, Wanted } from "../../client/files/download.ts";
import { environmentNotices } from "../../client/files/environments.ts";
import { repositoryOf } from "../../client/files/git-files.ts";
import { listTree, lookAt, namesIn, stagingPrefix } from "../../client/files/local-tree.ts";
import { inTurn } from "../../client/files/turn.ts";
import { BlanketError } from "../../core/errors.ts";
import { shortId } from "../present/short-id.ts";
import { completeRepositories } from "./changed-repositories.ts";
import { createDestination, type Destination } from "./destination.ts";
import { dropEnvironments } from "./environments.ts";
import { type SetAside, setAsideOtherGroups, sweepRecord } from "./leftovers.ts";
import { createLocalCopies, type LocalCopies } from "./local-copies.ts";
import { type Merged, mergeDownload } from "./merge.ts";
import type { Origins } from "./origins.ts";
import { createComparer } from "./versions.ts";

export interface SaveDeps {
  readonly client: Pick<Client, "resultFile" | "uploadedFile">;
  /** Downloads the task into an empty directory. */
  readonly save: (directory: string, wanted: Wanted) => Promise<Downloaded>;
  readonly signal: AbortSignal;
}

export interface Saving {
  readonly id: string;
  readonly isGroup: boolean;
  readonly directory: string;
  readonly origins: Origins;
  readonly changed: boolean;
}

export interface Saved extends Merged, Pick<Destination, "backups" | "conflicts"> {
  readonly downloaded: Downloaded;
  /** The conflicts with files that the upload left out. */
  readonly unsent: ReadonlySet<string>;
  /** Sentences about the virtual environments that were saved. */
  readonly environments: readonly string[];
  /** The results of earlier downloads that this run lacks. */
  readonly leftovers: readonly string[];
  readonly setAside: SetAside | undefined;
  /** The inputs in place that the task deleted, and that are still here. */
  readonly deleted: readonly string[];
  /** Without a record, earlier results count among the `others`. */
  readonly hadRecord: boolean;
}

/**
 * Downloads results into a directory that may have other contents. The directory changes only after
 * the download is complete.
 * @throws DOWNLOAD_FAILED
 */
export async function saveResults(deps: SaveDeps, saving: Saving): Promise<Saved> {
  const { directory } = saving;
  let staging: string | undefined;
  try {
    const created = missingDirectories(directory);
    await makeDirectory(directory);
    staging = await mkdtemp(join(directory, stagingPrefix));
    return await saveThrough(deps, saving, staging, created);
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    const message = `cannot save the results to ${directory} (${whyUnusable(error)}); download them with \`blanket get\`.`;
    throw new BlanketError("DOWNLOAD_FAILED", message, { place: directory }, error);
  } finally {
    if (staging !== undefined) await rm(staging, { recursive: true, force: true });
  }
}

async function saveThrough(
  { client, save, signal }: SaveDeps,
  { id, isGroup, directory, origins, changed }: Saving,
  staging: string,
  created: readonly string[],
): Promise<Saved> {
  const comparer = createComparer(client, id, directory, origins);
  const copies = createLocalCopies(client, origins, directory);
  const saved = await save(staging, {
    changed,
    copies: changed ? { ...copies, have: [] } : copies,
  });
  const { files, bytes } = copies.unsaved;
  const arrived = { ...saved, files: saved.files + files, bytes: saved.bytes + bytes };
  const rest = changed
    ? await completeRepositories({ save, origins, copies, comparer }, staging)
    : undefined;
  const isWhole = [saved, rest].every((one) => hasWholeRepositories(one?.omissions));

  return inTurn(directory, signal, async () => {
    const earlier = readRecord(directory);
    const record: DownloadRecord = earlier ?? new Map();
    const mark = `task-${shortId(id)}`;
    const destination = createDestination(
      directory,
      staging,
      record,
      mark,
      isGroup ? id : undefined,
    );
    recordDirectories(record, directory, created);
    // The next upload must leave out the same files as this one did.
    if (earlier === undefined && origins.isLeftOut) adoptAll(destination);
    try {
      const downloaded = dropEnvironments(destination, origins.isSource, arrived);
      const environments = environmentNotices(listTree(staging, "."));
      const merged = await mergeDownload({ destination, origins, copies, comparer, isWhole });
      const isInput = inputMatcher(origins, copies, changed);
      const setAside = isGroup ? setAsideOtherGroups(destination, id, isInput) : undefined;
      const leftovers = sweepRecord(destination, isInput);
      // Otherwise a missing input may only have been left out.
      const deleted = changed || saved.omissions ? [] : deletedInputs(directory, origins, copies);
      const { backups, conflicts } = destination;
      const hadRecord = earlier !== undefined;
      return {
        ...merged,
        backups,
        conflicts,
        unsent: new Set(conflicts.map(({ path }) => path).filter(origins.isUnsent)),
        downloaded,
        environments,
        leftovers,
        setAside,
        deleted,
        hadRecord,
      };
    } finally {
      writeRecord(directory, record);
    }
  });
}

function deletedInputs(directory: string, { inPlace }: Origins, { arrivals }: LocalCopies) {
  const missing = [...inPlace].flatMap(([path, { kind }]) =>
    kind === "directory" || arrivals.has(path) ? [] : path,
  );
  return missing.filter((path) => !repositoryOf(path) && lookAt(`${directory}/${path}`));
}

function hasWholeRepositories(omissions: Omissions | undefined): boolean {
  if (omissions === undefined || omissions.lost === 0) return true;
  const { count, named } = omissions;
  return count === named.length && named.every(({ path }) => !repositoryOf(`${path}/`));
}

function adoptAll({ directory, record, adopt }: Destination): void {
  for (const name of namesIn(directory)) if (!name.startsWith(stagingPrefix)) adopt(name);
  recordDirectories(record, directory, ["."]);
}

/** Tells the inputs that a download leaves out because they are unchanged. */
function inputMatcher({ inputs, inPlace }: Origins, { folders }: LocalCopies, changed: boolean) {
  return (path: string): boolean => {
    if (inPlace.has(path)) return true;
    const parts = changed ? path.split("/") : [];
    return parts.some(
      (_, at) => folders.has(parts.slice(0, at).join("/")) && inputs.has(parts.slice(at).join("/")),
    );
  };
}
