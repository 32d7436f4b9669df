import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";

import { localDirectoryId } from "../../config/directory-id.ts";
import { limits } from "../../core/limits.ts";
import { logName } from "../../core/log/live.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { Clock } from "../../ports/clock.ts";
import type { DirectoryPlan } from "../../ports/directory-plan.ts";
import type { Files } from "../../ports/files.ts";
import type { Log } from "../../ports/log.ts";
import { createBlobs, type Blobs } from "./blobs/blobs.ts";
import { createDiskCopies } from "./copies.ts";
import { diskFault, guarded } from "./fault.ts";
import { assertClear } from "./inputs/data-links.ts";
import { listInputs, saveInputs } from "./inputs/input-list.ts";
import { hasOnlyInputs, hasOnlyLogs } from "./inputs/only-inputs.ts";
import { findIncludes, isEmpty, placeInputs, placeResult } from "./inputs/place-files.ts";
import { openWithItems } from "./item-files.ts";
import { createKeptTasks } from "./kept-tasks.ts";
import { listSources } from "./list-sources.ts";
import { exists } from "./live-files.ts";
import { readHole, trimLogs } from "./log-holes.ts";
import { readLog } from "./log-reading.ts";
import { appendPart, logSize, readProgressLine } from "./logs.ts";
import { createMakePrivate } from "./make-private.ts";
import { createOrderNotes } from "./order-notes.ts";
import { handOver, type TaskOwner } from "./other-user.ts";
import { createPacking } from "./packing.ts";
import { removeEnvironments } from "./remove-environments.ts";
import { stampFiles } from "./stamp-files.ts";
import { createTaskDirectories, type TaskDirectories } from "./task-directories.ts";
import { appendUsage } from "./usage-history.ts";
import { checkWorkingDirectory, pathExists, readStart } from "./working-directory.ts";

interface DiskFilesOptions {
  readonly dataDirectory: string;
  /** The user that runs tasks, if it is not this process's. The umask must then be 077. */
  readonly taskOwner?: TaskOwner | undefined;
}

/**
 * Files on the local disk. `blobs/` holds uploads, `results/` the tasks' working directories,
 * `attempts/` the current attempt number of retried tasks, and `archive/` archived tasks.
 */
export function createDiskFiles(
  { log, clock }: { readonly log: Log; readonly clock: Clock },
  { dataDirectory, taskOwner }: DiskFilesOptions,
): Files {
  const blobs = createBlobs({ log, clock }, join(dataDirectory, "blobs"));
  const directories = createTaskDirectories(dataDirectory);
  const noteOrder = createOrderNotes(clock, log);
  const packing = createPacking({ clock, log }, directories);
  const results = join(dataDirectory, "results");
  const { clearStaging, ...copies } = createDiskCopies(results, directories, blobs);

  return {
    ...blobs,
    ...treeAccess(blobs),
    pruneBlobs: (isNeeded) => clearStaging().then(() => blobs.pruneBlobs(isNeeded)),
    directoryOf: directories.pathOf,
    localDirectoryId,
    stampFiles,
    listSources,
    ...preparation({ log, blobs, directories }, taskOwner),
    makePrivate: createMakePrivate({ clock, log }, directories),
    remove: directories.remove,
    removeEnvironments: (id, n, isKept) => removeEnvironments(directories.pathOf(id, n), isKept),
    ids: directories.ids,
    usedBytes: directories.usedBytes,
    open: async (id, path, attempt) => openWithItems(directories.pathOf(id, attempt), path),
    ...packing,
    ...outputAccess(blobs, directories),
    ...copies,
    ...createKeptTasks(clock, join(dataDirectory, "archive"), packing.pack),
    logSize: async (id, stream, attempt) => logSize(directories.pathOf(id, attempt), stream),
    readLog: async (id, stream, offset, bytesMax, attempt) =>
      readLog(directories.pathOf(id, attempt), stream, offset, bytesMax),
    logHole: async (id, stream, attempt) => readHole(directories.pathOf(id, attempt), stream),
    async trimLogs(id, bytesMax, attempt, hasEnded = false) {
      // Short logs are checked synchronously, so many calls in a row would block the event loop.
      await nextTurn();
      return trimLogs(directories.pathOf(id, attempt), bytesMax, hasEnded);
    },
    noteLogOrder: (id) => noteOrder(directories.pathOf(id)),
    appendUsage: (id, attempt, point) => appendUsage(directories.pathOf(id, attempt), point),
    appendLog: async (id, stream, bytes, attempt) =>
      appendPart(`${directories.pathOf(id, attempt)}/${logName(stream)}`, bytes),
    placeResult: async (id, { path, sha256 }, attempt) =>
      placeResult(directories.pathOf(id, attempt), path, blobs.pathOf(sha256)),
    readProgress: (id, lastMark) => readProgressLine(directories.pathOf(id), lastMark),
  };
}

const droppedMax = 1_000;

interface PreparationDeps {
  readonly log: Log;
  readonly blobs: Blobs;
  readonly directories: TaskDirectories;
}

function preparation(
  { log, blobs, directories }: PreparationDeps,
  taskOwner: TaskOwner | undefined,
): Pick<Files, "prepare" | "dropSpareFiles"> {
  const drops = new Set<Promise<void>>();
  /** A task that waits for room asks again and again, and each time would read its checkpoint. */
  const dropped = new Set<string>();

  async function fill(planned: DirectoryPlan, isNew: boolean): Promise<void> {
    const path = directories.pathOf(planned.id);
    try {
      const { plan, link } = await withUnsaved(directories, planned);
      if (!isNew) {
        log.debug("recreating the directory of an attempt that never started", { task: plan.id });
        await directories.remake(plan.id);
      }
      const uploads = await placeInputs(path, plan, blobs, taskOwner?.umask);
      for (const { sha256 } of plan.files) blobs.notePlaced(sha256);
      const inputs = isEmpty(plan) ? undefined : await listInputs(path, uploads, plan.restored);
      // These are no inputs, so they are saved even if the attempt does not change them.
      const linked = new Set((await link?.(path))?.map((each) => each.toString("hex")));
      const owner = plan.account ?? taskOwner;
      if (owner && plan.isForKeeper === true) await handOver(Buffer.from(path), owner, linked);
      if (inputs !== undefined) await saveInputs(path, inputs);
    } catch (error) {
      throw diskFault(error, path);
    }
  }

  return {
    async prepare(plan) {
      const isNew = await directories.make(plan);
      if (plan.cwd !== undefined) await checkWorkingDirectory(plan.cwd);
      // A gang's earlier members are other tasks, whose copies must make room first.
      if (plan.restored?.length) await Promise.allSettled(drops);
      const hasContents = !isEmpty(plan) || plan.manifest || plan.unsaved;
      if (!isNew || hasContents || taskOwner) await fill(plan, isNew);
    },
    async dropSpareFiles(id, attempt, spare) {
      const key = JSON.stringify([id, attempt, spare]);
      if (dropped.has(key)) return;
      const done = directories.inTurn(id, async () => {
        const { dropSpareFiles } = await checkpointFiles();
        const path = directories.pathOf(id, attempt);
        await guarded(path, () => dropSpareFiles(blobs, path, spare));
      });
      drops.add(done);
      await done.finally(() => drops.delete(done));
      if (dropped.size >= droppedMax) dropped.clear();
      dropped.add(key);
    },
  };
}

const trees = () => import("./inputs/trees.ts");
const checkpointFiles = () => import("./inputs/checkpoint-files.ts");

/** The plan keeps its checkpoint if the unsaved files are gone. */
async function withUnsaved({ pathOf }: TaskDirectories, plan: DirectoryPlan) {
  if (plan.unsaved === undefined) return { plan };
  const { id, attempt, patterns, instead } = plan.unsaved;
  const { findFiles, linkFiles } = await checkpointFiles();
  const found = await findFiles(pathOf(id, attempt), patterns);
  if (found === undefined) return { plan };
  for (const link of plan.links ?? []) for (const entry of found.entries) assertClear(link, entry);
  return {
    plan: { ...plan, files: plan.files.filter(({ sha256 }) => sha256 !== instead) },
    link: (directory: string) => linkFiles(found, directory),
  };
}

/** Each step of a run asks for the same trees, and a retry compares two versions of them. */
const hashedPartsMax = 2 * limits.uploadFilesMax;

function treeAccess(
  blobs: Blobs,
): Pick<
  Files,
  | "openInTree"
  | "listTree"
  | "packUploads"
  | "holdsBackup"
  | "hashTree"
  | "hashIncludes"
  | "storeIncludes"
> {
  const hashed = new Map<string, Awaited<ReturnType<Files["hashTree"]>>>();
  return {
    async hashTree(sha256) {
      const entries =
        hashed.get(sha256) ?? (await (await trees()).listTree(blobs.readBlob(sha256), true));
      if (hashed.size >= hashedPartsMax) hashed.clear();
      hashed.set(sha256, entries);
      return entries;
    },
    openInTree: async (sha256, path) =>
      (await trees()).openInTree(() => blobs.readBlob(sha256), path),
    listTree: async (sha256) => (await trees()).listTree(blobs.readBlob(sha256)),
    async *packUploads(uploads) {
      yield* (await import("./inputs/pack-uploads.ts")).packUploads(uploads, blobs);
    },
    holdsBackup: async (sha256) =>
      (await import("../../archive/find-backup.ts")).holdsBackup(blobs.readBlob(sha256)),
    hashIncludes: async (from, patterns) =>
      (await bundleIncludes(from, patterns)).map(({ read: _read, ...part }) => part),
    async storeIncludes(from, patterns) {
      const files: FileReference[] = [];
      for (const { read, ...part } of await bundleIncludes(from, patterns)) {
        files.push({ ...part, ...(await blobs.storeBlob(read(), part.sizeBytes)) });
      }
      return files;
    },
  };
}

function outputAccess(
  blobs: Blobs,
  { pathOf }: TaskDirectories,
): Pick<
  Files,
  | "packOutputs"
  | "packCheckpoint"
  | "rewriteResult"
  | "openInTar"
  | "compress"
  | "hasFile"
  | "hasOnlyLogs"
  | "wroteNoFiles"
  | "pathExists"
  | "readStart"
> {
  return {
    async packOutputs(id, attempt, patterns, bytesMax, format) {
      const { packOutputs } = await import("./outputs.ts");
      return packOutputs(blobs, pathOf(id, attempt), patterns, bytesMax, format);
    },
    async packCheckpoint(id, attempt, wanted) {
      const { packCheckpoint } = await import("./outputs.ts");
      return packCheckpoint(blobs, pathOf(id, attempt), wanted);
    },
    rewriteResult: async (id, attempt, text) =>
      (await import("./outputs.ts")).rewriteResult(pathOf(id, attempt), text),
    openInTar: async (tar, path) => (await import("./open-in-tar.ts")).openInTar(tar, path),
    async *compress(bytes) {
      yield* (await import("../../archive/gzip.ts")).gzipped(bytes);
    },
    hasFile(id, name, attempt) {
      try {
        return exists(`${pathOf(id, attempt)}/${name}`);
      } catch {
        // Reading the file reports the disk error.
        return true;
      }
    },
    hasOnlyLogs: (id) => hasOnlyLogs(pathOf(id)),
    wroteNoFiles: (id, attempt) => hasOnlyInputs(pathOf(id, attempt)),
    pathExists,
    readStart,
  };
}

async function bundleIncludes(...where: Parameters<typeof findIncludes>) {
  const { bundleFiles } = await import("../../archive/bundle.ts");
  return bundleFiles(await findIncludes(...where));
}
