import { createHash } from "node:crypto";
import { matchesGlob, posix } from "node:path";
import { gzipSync } from "node:zlib";

import { tarOf } from "../../src/archive/pack.ts";
import { blockBytes, padding } from "../../src/archive/tar-header.ts";
import { BlanketError } from "../../src/core/errors.ts";
import { isTaskId, type TaskId } from "../../src/core/ids.ts";
import { holeFor, type LogHole } from "../../src/core/log/hole.ts";
import { logName, logStreams, streamOfLog } from "../../src/core/log/live.ts";
import type { LogTail } from "../../src/core/log/tail.ts";
import { createBlobUses } from "../../src/core/output/blob-uses.ts";
import { entriesToSave } from "../../src/core/output/checkpoint-paths.ts";
import { outputMatcher, selectOutputs } from "../../src/core/output/select.ts";
import type { ExportedTask } from "../../src/core/task/exported-task.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { DirectoryPlan } from "../../src/ports/directory-plan.ts";
import type { Files } from "../../src/ports/files.ts";
import {
  type Directory,
  type MemoryFile,
  bytesOf,
  dropEnvironments,
  entriesOf,
  entriesUnder,
  hasOnly,
  hasOnlyLogs,
  joined,
  nodeAt,
  untarred,
  unzipped,
  zipped,
} from "./memory-directory.ts";
import { received, unpacked } from "./memory-streams.ts";
import { tarReaders } from "./tar-readers.ts";

/** Files in memory, with doors for what tasks do to theirs. */
export interface MemoryFiles extends Files {
  /** Puts a file into the task's present directory, as its command would. */
  write(id: TaskId, path: string, content: string | Uint8Array): void;
  /** Adds to a file there, as its command would to a log. */
  append(id: TaskId, path: string, content: string | Uint8Array): void;
  /** The text of each file there, as its command would find it. */
  contents(id: TaskId): Readonly<Record<string, string>>;
  /** Whether there is a directory of the task, or of an earlier attempt. */
  has(id: TaskId, attempt?: number): boolean;
  blobs(): readonly string[];
  /** All uploads are gone, as when somebody cleans up by hand. */
  loseBlobs(): void;
}

export interface MemoryFilesOptions {
  /** What task types can include: absolute paths with content. */
  readonly sources?: Readonly<Record<string, string>>;
}

const root = "/memory/results";
const anHourMs = 3_600_000;

/** What each kept task takes. */
const keptBytes = 1_000;

/** The Files port without a disk: same answers, nothing survives. */
export function createMemoryFiles(
  { clock }: { readonly clock: Pick<Clock, "now"> },
  { sources = {} }: MemoryFilesOptions = {},
): MemoryFiles {
  const blobs = new Map<string, MemoryFile>();
  const uses = createBlobUses();
  const partial = new Map<string, Uint8Array>();
  const directories = new Map<string, Directory>();
  const attempts = new Map<TaskId, number>();
  const kept: ExportedTask[] = [];
  const tails = new Map<TaskId, LogTail>();
  const uploads = new WeakMap<MemoryFile, string>();
  const restored = new Set<string>();
  const holes = new Map<string, LogHole>();

  function nameOf(id: TaskId, attempt?: number): string {
    const isEarlier = attempt !== undefined && attempt !== (attempts.get(id) ?? attempt);
    return isEarlier ? `${id}@${attempt}` : id;
  }

  function directory(id: TaskId): Directory {
    const there = directories.get(id) ?? new Map<string, MemoryFile>();
    directories.set(id, there);
    return there;
  }

  function write(id: TaskId, path: string, content: string | Uint8Array, upload?: string): void {
    const file = { bytes: bytesOf(content), modifiedAt: clock.now() };
    directory(id).set(path, file);
    if (upload !== undefined) uploads.set(file, upload);
  }

  async function place(plan: DirectoryPlan): Promise<void> {
    if (plan.manifest) write(plan.id, plan.manifest.name, plan.manifest.text);
    for (const [glob, destination] of plan.include) include(plan, glob, destination);
    for (const { path, sha256, unpack, isTimes } of plan.files) {
      const blob = blobs.get(sha256);
      if (blob === undefined) {
        throw new BlanketError("FILE_UNKNOWN", `the upload ${sha256} is not here.`, { sha256 });
      }
      if (!unpack && !isTimes) write(plan.id, path, blob.bytes, sha256);
      for (const [inner, { bytes }] of unpack ? await untarred(blob.bytes, 0) : []) {
        write(plan.id, posix.join(path, inner), bytes, sha256);
      }
    }
  }

  async function placeWithUnsaved(plan: DirectoryPlan): Promise<void> {
    const { id, attempt, patterns = [], instead } = plan.unsaved ?? {};
    const isNamed = outputMatcher(patterns);
    const there = (id && directories.get(nameOf(id, attempt))) ?? [];
    const found = [...there].filter(([path]) => isNamed(path));
    const wanted = plan.files.filter(({ sha256 }) => found.length === 0 || sha256 !== instead);
    await place({ ...plan, files: wanted });
    for (const [path, { bytes }] of found) write(plan.id, path, bytes);
  }

  async function select(id: TaskId, attempt: number, patterns, bytesMax: number) {
    const there: Directory = directories.get(nameOf(id, attempt)) ?? new Map();
    const selection = await selectOutputs(patterns, {
      names: async (path) => entriesUnder(there, path && `${path}/`).map(({ name }) => name),
      isDirectory: async (path) => !there.has(path),
    });
    function pack(entries: typeof selection.entries) {
      const paths = new Set(entries.map(({ path }) => path));
      const selected = new Map([...there].filter(([path]) => paths.has(path)));
      return files.storeBlob(tarOf(entriesOf(selected)), bytesMax);
    }
    return { ...selection, there, pack };
  }

  function include(plan: DirectoryPlan, glob: string, destination: string): void {
    const fixed = /^(?:[^*?[\]{}()!]*\/)?/.exec(glob)?.[0] ?? "";
    const base = `${plan.includeFrom}/${fixed}`;
    for (const [source, content] of Object.entries(sources)) {
      if (!matchesGlob(source, `${plan.includeFrom}/${glob}`)) continue;
      write(plan.id, posix.join(destination, source.slice(base.length)), content);
    }
  }

  function logOf(id: TaskId, stream: string, attempt?: number): Uint8Array {
    const there = directories.get(nameOf(id, attempt))?.get(`blanket.${stream}.log`);
    return there?.bytes ?? new Uint8Array();
  }

  /** Where the log was emptied since there is none. */
  function holeOf(id: TaskId, stream: string, attempt?: number): LogHole | undefined {
    const hole = holes.get(`${nameOf(id, attempt)}.${stream}`);
    return hole !== undefined && hole.to <= logOf(id, stream, attempt).length ? hole : undefined;
  }

  function append(id: TaskId, path: string, content: string | Uint8Array): void {
    const before = directory(id).get(path)?.bytes ?? new Uint8Array();
    write(id, path, joined([before, bytesOf(content)]));
  }

  const files: MemoryFiles = {
    write,
    append,
    contents: (id) =>
      Object.fromEntries(
        [...directory(id)].map(([path, { bytes }]) => [path, Buffer.from(bytes).toString()]),
      ),
    has: (id, attempt) => directories.has(nameOf(id, attempt)),
    blobs: () => [...blobs.keys()],
    loseBlobs: () => blobs.clear(),
    async storeBlob(chunks, bytesMax, expected) {
      const bytes = await received(partial, chunks, bytesMax, expected);
      const sha256 = createHash("sha256").update(bytes).digest("hex");
      if (sha256 === (expected?.sha256 ?? sha256)) {
        blobs.set(sha256, { bytes, modifiedAt: clock.now() });
        uses.stored(sha256);
      }
      return { sha256, sizeBytes: bytes.length };
    },
    hasBlob: async (sha256) => blobs.has(sha256),
    checkBlob: async (sha256) => blobs.has(sha256),
    heldBytes: (sha256) => (blobs.get(sha256)?.bytes ?? partial.get(sha256))?.length ?? 0,
    isArriving: () => false,
    spareBytes: () => Number.MAX_SAFE_INTEGER,
    hasInputs: () => false,
    shareInputs: async () => true,
    unshareInputs: async () => undefined,
    async keepBlob(sha256) {
      const blob = blobs.get(sha256);
      if (blob !== undefined) blobs.set(sha256, { ...blob, modifiedAt: clock.now() });
      if (blob !== undefined) uses.kept(sha256);
      return blob?.bytes.length;
    },
    async releaseBlob(sha256) {
      const blob = blobs.get(sha256);
      // Leaves three minutes of the hour for which an unused blob is kept.
      if (blob !== undefined) blobs.set(sha256, { ...blob, modifiedAt: clock.now() - 57 * 60_000 });
    },
    async dropBlob(sha256) {
      if (uses.isPromised(sha256)) return files.releaseBlob(sha256);
      blobs.delete(sha256);
      uses.forget(sha256);
    },
    async openInTree(sha256, path) {
      const blob = blobs.get(sha256);
      const node = blob && nodeAt(await untarred(blob.bytes, blob.modifiedAt), path);
      return node?.kind === "file" ? node : undefined;
    },
    ...tarReaders(() => files),
    async *compress(bytes) {
      yield gzipSync(joined(await Array.fromAsync(bytes)));
    },
    hashIncludes: async () => [],
    storeIncludes: () => Promise.reject(new Error("these files have no type directories")),
    async *readBlob(sha256, slice = [0, Infinity]) {
      yield blobs.get(sha256)?.bytes.subarray(...slice) ?? new Uint8Array();
    },
    directoryOf: (id, attempt) => `${root}/${nameOf(id, attempt)}`,
    async prepare(plan) {
      const { id, attempt, unstarted = [] } = plan;
      const before = attempts.get(id);
      const there = directories.get(id);
      if (before !== undefined && before < attempt && there !== undefined) {
        const hasRun = !unstarted.includes(before) || there.has("blanket.stdout.log");
        if (hasRun && !plan.dropsPrevious) directories.set(`${id}@${before}`, there);
      }
      for (const sha256 of plan.restored ?? []) restored.add(sha256);
      attempts.set(id, attempt);
      directories.set(id, new Map());
      await placeWithUnsaved(plan);
      for (const { sha256 } of plan.files) uses.placed(sha256);
    },
    async dropSpareFiles(id, attempt, { savedIn = "", patterns = [], uploads: spent = [] }) {
      const blob = blobs.get(savedIn);
      const saved = blob ? await untarred(blob.bytes, 0) : new Map();
      const there = directories.get(nameOf(id, attempt)) ?? new Map();
      const isNamed = outputMatcher(patterns);
      for (const [path, file] of there) {
        const isInput = restored.has(uploads.get(file)) || spent.includes(uploads.get(file));
        if (saved.has(path) || isNamed(path) || isInput) there.delete(path);
      }
    },
    remove(id) {
      for (const name of directories.keys()) {
        if (name === id || name.startsWith(`${id}@`)) directories.delete(name);
      }
      attempts.delete(id);
      tails.delete(id);
      return Promise.resolve();
    },
    removeEnvironments: (id, n, isKept) => dropEnvironments(directories.get(nameOf(id, n)), isKept),
    async keep(task) {
      kept.push(task);
    },
    async boundKept(bytesMax) {
      while (kept.length * keptBytes > bytesMax) kept.shift();
      return kept.length * keptBytes;
    },
    async *kept() {
      yield (async function* () {
        yield* kept;
      })();
    },
    async ids() {
      const names = [...directories.keys(), ...tails.keys()];
      return [...new Set(names.map((name) => name.replace(/@\d+$/, "")))].filter(isTaskId);
    },
    async packOutputs(id, attempt, patterns, bytesMax) {
      const { entries, unmatched, pack } = await select(id, attempt, patterns, bytesMax);
      if (unmatched.length > 0) return { kind: "unmatched", patterns: unmatched };
      return { kind: "packed", blob: await pack(entries) };
    },
    async packCheckpoint(id, attempt, { patterns, bytesMax, only, beforeStore }) {
      const { there, entries, pack } = await select(id, attempt, patterns, bytesMax);
      const inputs = [...there].filter(([, file]) => uploads.has(file));
      const untouched = new Map(inputs.map(([path, file]) => [path, uploads.get(file)]));
      const saved = entriesToSave(entries, untouched, only);
      if (saved) await beforeStore?.();
      return { blob: saved && (await pack(saved)), leftOut: [] };
    },
    rewriteResult: async (id, _attempt, text) => write(id, "blanket.output", text),
    hasFile: (id, name, attempt) =>
      nodeAt(directories.get(nameOf(id, attempt)), name) !== undefined,
    hasOnlyLogs: (id) => hasOnlyLogs(directories.get(nameOf(id))),
    wroteNoFiles: (id, attempt) => hasOnly(uploads, directories.get(nameOf(id, attempt))),
    pathExists: async (path) =>
      Object.keys(sources).some((source) => `${source}/`.startsWith(`${path}/`)),
    readStart: async () => "",
    localDirectoryId: async () => undefined,
    stampFiles: async () => ({}),
    listSources: async () => [],
    hasAttempt: async (id, attempt) => directories.has(nameOf(id, attempt)),
    async stageCopy(archive) {
      const copy = await unzipped(archive, clock.now());
      return {
        async place(id, attempt) {
          const before = attempts.get(id);
          if (before === undefined || before < attempt) {
            const there = directories.get(id);
            if (there !== undefined) directories.set(`${id}@${before ?? 1}`, there);
            attempts.set(id, attempt);
          }
          directories.set(nameOf(id, attempt), copy);
        },
        discard: () => Promise.resolve(),
      };
    },
    storeTail: async (id, tail) => void tails.set(id, tail),
    readTail: async (id) => tails.get(id),
    usedBytes(id) {
      const sizes = [...directories]
        .filter(([name]) => name === id || name.startsWith(`${id}@`))
        .flatMap(([, there]) => [...there.values()].map(({ bytes }) => bytes.length));
      return Promise.resolve(sizes.reduce((sum, size) => sum + size, 0));
    },
    pruneBlobs(isNeeded) {
      const before = clock.now() - anHourMs;
      const unused = { bytes: 0, keptForMs: 0 };
      for (const [sha256, { bytes, modifiedAt }] of blobs) {
        if (isNeeded(sha256)) continue;
        if (modifiedAt < before) {
          blobs.delete(sha256);
          uses.forget(sha256);
          continue;
        }
        uses.unused(sha256, bytes.length);
        unused.bytes += bytes.length;
        unused.keptForMs = Math.max(unused.keptForMs, modifiedAt - before);
      }
      return Promise.resolve(unused);
    },
    settleBlob: uses.settled,
    dropSettledBlobs() {
      let freedBytes = 0;
      for (const [sha256, bytes] of uses.droppable) {
        blobs.delete(sha256);
        uses.forget(sha256);
        freedBytes += bytes;
      }
      return freedBytes;
    },
    open(id, path, attempt) {
      const there = directories.get(nameOf(id, attempt));
      // A keeper leaves both logs, also if one is empty. The doubles of runners do not.
      const other = logStreams.map(logName).find((name) => there?.has(name));
      const log = other && streamOfLog(path) && nodeAt(there, other);
      const empty = log && { ...log, sizeBytes: 0, read: () => ReadableStream.from([]) };
      return Promise.resolve(nodeAt(there, path) ?? empty);
    },
    pack(id, attempt) {
      const there = directories.get(nameOf(id, attempt));
      return Promise.resolve(there === undefined ? undefined : zipped(there));
    },
    async tarBytes(id, attempt) {
      const there = directories.get(nameOf(id, attempt));
      if (there === undefined) return undefined;
      let bytes = 2 * blockBytes;
      for await (const entry of entriesOf(there)) {
        bytes += blockBytes;
        if (entry.kind === "file") bytes += entry.sizeBytes + padding(entry.sizeBytes).length;
      }
      return bytes;
    },
    async unpack(id, archive) {
      for (const [path, bytes] of await unpacked(archive)) write(id, path, bytes);
    },
    logSize: (id, stream, attempt) => Promise.resolve(logOf(id, stream, attempt).length),
    readLog(id, stream, offset, bytesMax, attempt) {
      const hole = holeOf(id, stream, attempt);
      const end = hole === undefined || offset >= hole.to ? Infinity : hole.from;
      const log = logOf(id, stream, attempt);
      return Promise.resolve(log.slice(offset, Math.max(offset, Math.min(end, offset + bytesMax))));
    },
    logHole: (id, stream, attempt) => Promise.resolve(holeOf(id, stream, attempt)),
    trimLogs(id, bytesMax) {
      for (const stream of ["stdout", "stderr"]) {
        const before = holeOf(id, stream);
        const hole = holeFor(logOf(id, stream).length, before, bytesMax / 2) ?? before;
        if (hole === undefined) holes.delete(`${id}.${stream}`);
        else holes.set(`${id}.${stream}`, hole);
      }
      return Promise.resolve(logOf(id, "stdout").length + logOf(id, "stderr").length);
    },
    noteLogOrder: () => () => undefined,
    async appendLog(id, stream, bytes) {
      append(id, `blanket.${stream}.log`, bytes);
    },
    async placeResult(id, { path, sha256 }) {
      write(id, path, blobs.get(sha256)?.bytes ?? "");
    },
    readProgress(id, lastMark) {
      const mark = new TextDecoder().decode(directories.get(id)?.get("blanket.progress")?.bytes);
      const text = mark.trim().split("\n").at(-1)?.trim() ?? "";
      return Promise.resolve(text === "" || mark === lastMark ? undefined : { text, mark });
    },
  };
  return files;
}
