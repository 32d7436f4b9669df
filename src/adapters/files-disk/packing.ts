import type { Stats } from "node:fs";
import { readFile } from "node:fs/promises";

import type { ArchiveEntry } from "../../archive/entry.ts";
import {
  createOmissionList,
  parseOmissions,
  type Omission,
  type OmissionList,
  type Omissions,
} from "../../archive/omissions.ts";
import { earlierBackupReason } from "../../core/backup/backup.ts";
import { skipBytes } from "../../core/bytes.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { originalsName } from "../../core/pack/report.ts";
import { type ArchivePart, changesUnknown, uploadPrefixChars } from "../../core/task/results.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Files } from "../../ports/files.ts";
import type { Log } from "../../ports/log.ts";
import { archiveEntries, type Selection, type Walk } from "./archive-entries.ts";
import { exclusionsOf } from "./exclusions.ts";
import { guarded, ifExists } from "./fault.ts";
import { readInputs, type InputList } from "./inputs/input-list.ts";
import type { Donors } from "./inputs/share-inputs.ts";
import { openItemTree, withItemLogs } from "./item-files.ts";
import { exists, hasLiveLog, inputListPath, isRealDirectory, omissionsPath } from "./live-files.ts";
import { withLiveEntries } from "./live-results.ts";
import { restoreHoles } from "./log-reading.ts";
import { tarBytesOf } from "./tar-bytes.ts";
import type { TaskDirectories } from "./task-directories.ts";
import { createTaskTree } from "./task-tree.ts";

/** Packs and unpacks task directories. Both are rare, so their code is loaded on first use. */
export function createPacking(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  directories: TaskDirectories,
): Pick<Files, "pack" | "tarBytes" | "unpack" | "hasInputs" | "shareInputs" | "unshareInputs"> {
  // Sharing replaces files and their list, so it never overlaps with packing the same directory.
  const readers = new Set<{ readonly path: string }>();
  const { sharing, inTurn } = createTurns();
  const donors = followedDonors(directories);

  async function* packed(id: TaskId, path: string, part: ArchivePart): AsyncGenerator<Uint8Array> {
    const reader = { path };
    readers.add(reader);
    try {
      await sharing.get(path);
      const { packArchive } = await import("../../archive/pack.ts");
      const omitted = createOmissionList();
      const note = omissionsPath(path);
      const noted = exists(note) ? await ifExists(note, readFile(note, "utf8")) : undefined;
      const notCopied = noted === undefined ? undefined : parseOmissions(noted);
      if (notCopied !== undefined) addOmissions(omitted, notCopied, part);
      for (const [name, reason] of part.lacks ?? [])
        omitted.add({ path: name, reason, isLoss: true });
      const entries = await entriesOf(path, part, omitted.add);
      yield* skipBytes(
        packArchive(entries, () => logged(log, id, omitted.result())),
        part.offset,
      );
    } finally {
      readers.delete(reader);
    }
  }

  return {
    async pack(id, attempt, part = {}) {
      const path = directories.pathOf(id, attempt);
      return hasLiveLog(path) || isRealDirectory(path) ? packed(id, path, part) : undefined;
    },
    async tarBytes(id, attempt, part = {}) {
      const path = directories.pathOf(id, attempt);
      const until = clock.monotonic() + limits.archiveMeasureMsMax;
      return measure(path, part, () => clock.monotonic() >= until);
    },
    hasInputs: (id, attempt) => exists(inputListPath(directories.pathOf(id, attempt))),
    shareInputs: (id, attempt) =>
      directories.inTurn(id, async () => {
        const { shareInputs } = await import("./inputs/share-inputs.ts");
        const path = directories.pathOf(id, attempt);
        if (sharing.has(path) || [...readers].some((reader) => reader.path === path)) return false;
        await inTurn(path, () => shareInputs(path, donors)).catch((error: unknown) =>
          log.info("could not share the inputs of an ended task", { task: id, error }),
        );
        return true;
      }),
    async unshareInputs(id, attempt) {
      const { unshareInputs } = await import("./inputs/share-inputs.ts");
      const path = directories.pathOf(id, attempt);
      await guarded(path, () => inTurn(path, () => unshareInputs(path)));
    },
    async unpack(id, archive, quota) {
      const { unpackEntries } = await import("../../archive/unpack.ts");
      const { readBoundedTarball } = await import("../../archive/bounded.ts");
      const path = directories.pathOf(id);
      await guarded(path, async () => {
        const entries = readBoundedTarball(archive, quota);
        const { omissions } = await unpackEntries(entries, path, { isStrict: true });
        await restoreHoles(path, omissions);
      });
    },
  };
}

/** The next attempt of a task shares with the one before, whose directory has moved by then. */
function followedDonors(directories: TaskDirectories): Donors {
  const donors: Donors = new Map();
  directories.onMove((from, to) => {
    for (const [key, path] of donors) if (path === from) donors.set(key, to);
  });
  return donors;
}

/** One directory is shared or unshared at a time, because each changes those of other tasks. */
function createTurns() {
  const sharing = new Map<string, Promise<unknown>>();
  let last: Promise<unknown> = Promise.resolve();
  function inTurn(path: string, work: () => Promise<void>): Promise<void> {
    const done = last.then(work);
    const over = (last = done.catch(() => undefined));
    sharing.set(path, over);
    return done.finally(() => sharing.get(path) === over && sharing.delete(path));
  }
  return { sharing, inTurn };
}

async function measure(
  path: string,
  part: ArchivePart,
  isLate: () => boolean,
): Promise<number | undefined> {
  const list = part.changed || part.have ? await readInputs(path) : undefined;
  const { tree, select } = await walkOf(path, list, part);
  if (part.changed && select === undefined) throw changesUnknown();
  const whyExcluded = exclusionsOf(tree, part);
  // Packing reports read errors.
  const bytes = await tarBytesOf(tree, isLate, select, whyExcluded).catch(() => undefined);
  const logs = part.item ? [part.item.stdout, part.item.stderr] : [];
  return bytes && logs.reduce((sum, [from, to]) => sum + to - from, bytes);
}

async function entriesOf(
  directory: string,
  part: ArchivePart,
  omit: (omission: Omission) => void,
): Promise<AsyncIterable<ArchiveEntry>> {
  const walk = await walkOf(directory, await readInputs(directory), part);
  const all = archiveEntries({ ...walk, omit, whyExcluded: exclusionsOf(walk.tree, part) });
  const entries = part.withoutBackups ? withoutBackups(all, omit) : all;
  return part.item
    ? withItemLogs(directory, part.item, entries)
    : withLiveEntries(directory, entries, omit, part.withHistory);
}

async function* withoutBackups(
  entries: AsyncIterable<ArchiveEntry>,
  omit: (omission: Omission) => void,
): AsyncGenerator<ArchiveEntry> {
  const { isBackup } = await import("../../archive/find-backup.ts");
  for await (const entry of entries) {
    const isOld = entry.kind === "file" && (await isBackup(entry.read()));
    if (isOld) omit({ path: entry.path, reason: earlierBackupReason, isLoss: false });
    else yield entry;
  }
}

/** An item lacks only what its own directory or the inputs lack, if the list says where that is. */
function addOmissions(omitted: OmissionList, notCopied: Omissions, { item }: ArchivePart): void {
  if (item === undefined || notCopied.count > notCopied.named.length)
    return omitted.addAll(notCopied);
  for (const omission of notCopied.named) {
    const [folder, ...names] = omission.path.split("/");
    if (folder === String(item.index) || folder === originalsName)
      omitted.add({ ...omission, path: names.join("/") || "." });
  }
}

async function walkOf(
  directory: string,
  list: InputList | undefined,
  part: ArchivePart,
): Promise<Omit<Walk, "omit">> {
  function ownTime(path: string, found: Stats): number | undefined {
    const modifiedAt = list?.inputs.get(path)?.modifiedAt;
    return modifiedAt !== undefined && list?.unchanged(path, found) ? modifiedAt : undefined;
  }
  const select = selectionOf(list, part);
  if (part.item === undefined) return { tree: createTaskTree(directory), select, ownTime };
  const tree = await openItemTree(directory, String(part.item.index));
  return {
    tree,
    select: (path, found) =>
      part.changed && tree.isUnchanged(path, found)
        ? "unwanted"
        : select?.(tree.realPath(path), found),
    ownTime: (path, found) => ownTime(tree.realPath(path), found),
  };
}

function selectionOf(
  list: InputList | undefined,
  { changed = false, have = [] }: ArchivePart,
): Selection | undefined {
  if (list === undefined || (!changed && have.length === 0)) return undefined;
  const had = new Set(have);
  return (path, found) => {
    const input = list.unchanged(path, found);
    if (input === undefined || input.isRestored) return undefined;
    const upload = input.upload.slice(0, uploadPrefixChars);
    if (changed) return "unwanted";
    return found.isFile() && had.has(upload) ? { upload } : undefined;
  };
}

/** A tarball for the node's own archive has no client that could report its omissions. */
function logged(log: Log, task: string, omissions: Omissions | undefined): Omissions | undefined {
  if (omissions === undefined) return undefined;
  const { count, lost, named } = omissions;
  const paths = named.slice(0, pathsLoggedMax).map(({ path }) => path);
  log[lost > 0 ? "warn" : "info"]("left files out of a tarball", { task, count, lost, paths });
  return omissions;
}

const pathsLoggedMax = 20;
