import type { SourceFile } from "../core/group/source-files.ts";
import type { TaskId } from "../core/ids.ts";
import type { LogHole } from "../core/log/hole.ts";
import type { LogLoss } from "../core/log/loss.ts";
import type { LogTail } from "../core/log/tail.ts";
import type { HashedEntry, TreeEntry } from "../core/output/match-tree.ts";
import type { Stamps } from "../core/record/record.ts";
import type { UsagePoint } from "../core/resources/history.ts";
import type { FileReference, Slice } from "../core/spec/file-reference.ts";
import type { ExportedTask, UnpackQuota } from "../core/task/exported-task.ts";
import type { ArchivePart, DirectoryEntry, LogStream } from "../core/task/results.ts";
import type { DirectoryPlan } from "./directory-plan.ts";

/** Content that is stored under its hash and is not yet part of a task. */
export interface StoredBlob {
  readonly sha256: string;
  readonly sizeBytes: number;
}

/** `undated` has no times, and normalized links. An imported task may name such a blob. */
export type OutputsFormat = "dated" | "undated";

export type PackedOutputs =
  | { readonly kind: "packed"; readonly blob: StoredBlob }
  /** These patterns match nothing, so nothing was stored. */
  | { readonly kind: "unmatched"; readonly patterns: readonly string[] };

export interface CheckpointSelection {
  readonly patterns: readonly string[];
  readonly bytesMax: number;
  /** See `entriesToSave`. */
  readonly only?: readonly string[] | undefined;
  /** Called if there is something to save, before that takes any space. */
  beforeStore?(): Promise<void>;
}

/** The files in an attempt's directory that exist elsewhere, besides unchanged restored ones. */
export interface SpareFiles {
  /** The hash of a checkpoint, whose paths count if it is on this node. */
  readonly savedIn?: string | undefined;
  readonly patterns?: readonly string[] | undefined;
  /** The hashes of uploads, whose files count if they are unchanged. */
  readonly uploads?: readonly string[];
}

export interface PackedCheckpoint {
  /** Undefined if the attempt wrote none of the files. */
  readonly blob: StoredBlob | undefined;
  /** Pipes, sockets, and links that lead to no file in the directory. */
  readonly leftOut: readonly string[];
}

/** A file under a task's directory. */
export interface ResultFile {
  readonly kind: "file";
  readonly sizeBytes: number;
  readonly modifiedAt: number;
  /** Identifies the content if `modifiedAt` does not change with it. */
  readonly version?: string;
  /** Set if it is a log that lacks some output. */
  readonly losses?: readonly LogLoss[];
  /** Reads from `start` up to the size that the file had when it was opened. */
  read(start?: number): AsyncIterable<Uint8Array>;
}

/** A file inside an uploaded tree. */
export interface TreeFile {
  readonly sizeBytes: number;
  read(): AsyncIterable<Uint8Array>;
}

/** A tar file on this node or another. */
export interface StoredTar {
  /** The time of the entries that have none, in Unix milliseconds. */
  readonly packedAt: number;
  read(start: number): AsyncIterable<Uint8Array>;
}

/** A file or a listing under a task's directory. */
export type ResultNode =
  | {
      readonly kind: "directory";
      readonly entries: readonly DirectoryEntry[];
      /** The listing was truncated at `limits.resultEntriesMax`. */
      readonly isCut?: true;
    }
  | ResultFile;

/** The last line of a progress file. */
export interface ProgressLine {
  readonly text: string;
  /** An opaque marker that changes when the file changes. */
  readonly mark: string;
}

/** A directory from another node that is complete and durable, but not yet visible. */
export interface StagedCopy {
  /** Makes it the directory of an ended attempt, atomically. @throws STORE_UNAVAILABLE */
  place(id: TaskId, attempt: number): Promise<void>;
  /** Deletes it, unless it was placed. */
  discard(): Promise<void>;
  /** How many files the tarball only names, and no upload on this node has. */
  readonly unfilled?: number;
}

/** Content whose hash is known before it arrives, so that a broken transfer can be continued. */
export interface ExpectedBlob {
  readonly sha256: string;
  /** Of the whole blob, if it is known. */
  readonly sizeBytes?: number | undefined;
  /** The position of the first chunk in the blob, at most `heldBytes`. */
  readonly offset: number;
  /** Replaces the hash as the name of the unfinished file, which hides it from other senders. */
  readonly name?: string;
}

/** The blobs and unfinished transfers that are not needed, but still in their grace period. */
export interface UnusedBlobs {
  /** The space that they take on disk. */
  readonly bytes: number;
  /** The longest remaining grace period. */
  readonly keptForMs: number;
}

/** Storage for content under its hash. */
export interface BlobFiles {
  /**
   * Stores an upload durably, and returns its real hash. If another was `expected`, it is dropped.
   * @throws UPLOAD_TOO_LARGE also if the disk has no room, UPLOAD_INVALID, STORE_UNAVAILABLE
   */
  storeBlob(
    chunks: AsyncIterable<Uint8Array>,
    bytesMax: number,
    expected?: ExpectedBlob,
  ): Promise<StoredBlob>;
  hasBlob(sha256: string): Promise<boolean>;
  /** Like `hasBlob`, but deletes a copy whose content no longer has that hash. */
  checkBlob(sha256: string): Promise<boolean>;
  /** The size of the blob, or of its unfinished file; 0 without either. */
  heldBytes(sha256: string): number;
  isArriving(sha256: string): boolean;
  /** The disk space that large files may still take, including that of droppable blobs. */
  spareBytes(): number;
  /**
   * Protects an upload from pruning as if it had just been stored, and returns its size. Undefined
   * if it is not on this node.
   */
  keepBlob(sha256: string): Promise<number | undefined>;
  /** Shortens that protection to a few minutes, for a blob that is needed only briefly. */
  releaseBlob(sha256: string): Promise<void>;
  /** Deletes a blob that no record refers to, or releases it if it is kept and not settled. */
  dropBlob(sha256: string): Promise<void>;
  /** Reads a blob that is here or arriving. @throws STORE_UNAVAILABLE during iteration */
  readBlob(sha256: string, slice?: Slice): AsyncIterable<Uint8Array>;
  /** Deletes each blob for which `isNeeded` returns false, once its grace period is over. */
  pruneBlobs(isNeeded: (sha256: string) => boolean): Promise<UnusedBlobs>;
  /** The record that the blob was kept for has arrived. See `core/output/blob-uses.ts`. */
  settleBlob(sha256: string): void;
  /**
   * Deletes the settled blobs that pruning has found unused, and returns the space that they took.
   * A write that lacks room does that itself.
   */
  dropSettledBlobs(): number;
}

/** Storage for uploaded blobs, task directories, logs and results. */
export interface Files extends BlobFiles {
  /** Opens a regular file in a local tree part. @throws UPLOAD_INVALID, STORE_UNAVAILABLE */
  openInTree(sha256: string, path: string): Promise<TreeFile | undefined>;
  /** The entries of a local tree part, in its order. @throws UPLOAD_INVALID, STORE_UNAVAILABLE */
  listTree(sha256: string): Promise<readonly TreeEntry[]>;
  /**
   * Streams a tar.gz of what local uploads would put into a task's directory. They have no lists
   * and no slices. @throws UPLOAD_INVALID, STORE_UNAVAILABLE during iteration
   */
  packUploads(uploads: readonly FileReference[]): AsyncIterable<Uint8Array>;
  /** Whether a local tar file has a backup in it. @throws UPLOAD_INVALID, STORE_UNAVAILABLE */
  holdsBackup(sha256: string): Promise<boolean>;
  /** Like `listTree`, with what each entry contains. */
  hashTree(sha256: string): Promise<readonly HashedEntry[]>;
  /** Like `open`, in a tar file of outputs. Follows the links in it. @throws UPLOAD_INVALID */
  openInTar(tar: StoredTar, path: string): Promise<ResultNode | undefined>;
  /** Compresses with gzip. Equal input gives equal bytes. */
  compress(bytes: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /** The references that `storeIncludes` would return. It stores nothing. */
  hashIncludes(from: string, patterns: DirectoryPlan["include"]): Promise<readonly FileReference[]>;
  /** Stores the files that a type includes as uploads. @throws FILE_UNKNOWN, STORE_UNAVAILABLE */
  storeIncludes(
    from: string,
    patterns: DirectoryPlan["include"],
  ): Promise<readonly FileReference[]>;
  /** Absolute path of the task's directory, or of an earlier attempt's directory. */
  directoryOf(id: TaskId, attempt?: number): string;
  /**
   * Creates the task's directory for `attempt` and fills it with the uploads and includes. An
   * earlier attempt's directory is moved to `<id>@<n>`; that of an `unstarted` attempt is deleted,
   * unless a log in it shows that it did start. Idempotent until the attempt starts.
   * @throws FILE_UNKNOWN, UPLOAD_INVALID, STORE_UNAVAILABLE
   */
  prepare(plan: DirectoryPlan): Promise<void>;
  /** Deletes checkpoint files from the directory of an ended attempt. @throws STORE_UNAVAILABLE */
  dropSpareFiles(id: TaskId, attempt: number, spare: SpareFiles): Promise<void>;
  /** Closes the attempt's directory to other users again. Never throws. */
  makePrivate?(id: TaskId, attempt: number): void;
  /**
   * Deletes the directories of all of the task's attempts, and its log tail.
   * @throws STORE_UNAVAILABLE with the path of anything that could not be deleted
   */
  remove(id: TaskId): Promise<void>;
  /**
   * Deletes the virtual environments below an ended attempt's directory, one at a time. Other files
   * that the task put into an environment's directory stay. @throws STORE_UNAVAILABLE
   */
  removeEnvironments(
    id: TaskId,
    attempt: number | undefined,
    isKept: (path: string) => boolean,
  ): AsyncIterable<{ readonly path: string; readonly bytes: number }>;
  /**
   * Archives a finished task with a tarball of its files, after which the originals may be deleted.
   * A task that is archived twice is listed twice, with its first tarball.
   * @throws STORE_UNAVAILABLE
   */
  keep(task: ExportedTask): Promise<void>;
  /** The archive's index files, newest first. Within each, the newest task comes last. */
  kept(): AsyncIterable<AsyncIterable<ExportedTask>>;
  /**
   * Deletes the oldest archived tasks until the archive fits in `bytesMax`, and returns its size on
   * disk. @throws STORE_UNAVAILABLE
   */
  boundKept(bytesMax: number): Promise<number>;
  /** The tasks that have a directory or a log tail on this node. */
  ids(): Promise<readonly TaskId[]>;
  /**
   * Disk usage of the directories of all of the task's attempts. With `isShare`, a file with
   * several hard links counts in part, so that the sizes of tasks that share their inputs add up.
   */
  usedBytes(id: TaskId, isShare?: boolean): Promise<number>;
  /** Whether any files were placed in the attempt's directory. Cheap enough for every task. */
  hasInputs(id: TaskId, attempt: number): boolean;
  /**
   * Saves space by linking an ended attempt's unchanged uploads to those of an earlier task.
   * Returns false if its directory is being read, so that this must be tried again. Never fails.
   */
  shareInputs(id: TaskId, attempt: number): Promise<boolean>;
  /** Gives the attempt its own copies again, for good, because a user may now change them. */
  unshareInputs(id: TaskId, attempt: number): Promise<void>;
  /**
   * Opens `path` in the task's directory; undefined if it is missing. Never follows a symbolic link
   * out of the directory. See `core/file-name.ts` for names that are not UTF-8.
   * @throws FILE_UNKNOWN if it is unreadable
   */
  open(id: TaskId, path: string, attempt?: number): Promise<ResultNode | undefined>;
  /**
   * Streams the task's directory as a tar.gz; equal files and times give equal bytes. Undefined if
   * there is no directory. @throws STORE_UNAVAILABLE during iteration
   */
  pack(
    id: TaskId,
    attempt?: number,
    part?: ArchivePart,
  ): Promise<AsyncIterable<Uint8Array> | undefined>;
  /**
   * Approximate uncompressed size of that tarball; undefined if measuring takes too long.
   * @throws FILE_UNKNOWN if `part` asks for changes, and the inputs were not recorded
   */
  tarBytes(id: TaskId, attempt?: number, part?: ArchivePart): Promise<number | undefined>;
  /**
   * Extracts a tarball from any source into the directory that `prepare` has just created.
   * @throws UPLOAD_INVALID if the tarball is invalid or cannot be unpacked whole, STORE_UNAVAILABLE
   * @throws UPLOAD_TOO_LARGE if it exceeds the quota
   */
  unpack(id: TaskId, archive: AsyncIterable<Uint8Array>, quota: UnpackQuota): Promise<void>;
  /**
   * Stores the files that `patterns` select (`core/output/select.ts`) as an uncompressed tar blob.
   * Equal files and times give equal bytes. Never follows a symbolic link out of the directory.
   * @throws FILE_UNKNOWN if a selected file cannot be packed, UPLOAD_TOO_LARGE, STORE_UNAVAILABLE
   */
  packOutputs(
    id: TaskId,
    attempt: number,
    patterns: readonly string[],
    bytesMax: number,
    format?: OutputsFormat,
  ): Promise<PackedOutputs>;
  /** The same for `entriesToSave`. A pattern need not match. */
  packCheckpoint(
    id: TaskId,
    attempt: number,
    wanted: CheckpointSelection,
  ): Promise<PackedCheckpoint>;
  /** Replaces the content of an ended attempt's `resultFileName`, which keeps its owner. */
  rewriteResult(id: TaskId, attempt: number, text: string): Promise<void>;
  /**
   * Whether the attempt's directory may have the entry `name`. Synchronous, so that an
   * outcome without one shares its write with the next claim. Never throws.
   */
  hasFile(id: TaskId, name: string, attempt?: number): boolean;
  /** Whether the current attempt left only logs. False if its directory cannot be read. */
  hasOnlyLogs(id: TaskId): boolean;
  /**
   * Whether the attempt's directory has only Blanket's own files and unchanged inputs. False if it
   * has many inputs, or cannot be read. Synchronous, like `hasFile`.
   */
  wroteNoFiles(id: TaskId, attempt: number): boolean;
  /** Whether an absolute path on this node exists. @throws STORE_UNAVAILABLE if that is unknown */
  pathExists(path: string): Promise<boolean>;
  /** The start of the text at an absolute path. Empty unless that is a readable file. */
  readStart(path: string, bytesMax: number): Promise<string>;
  /** Undefined unless the directory is on a disk of this machine. Never rejects. */
  localDirectoryId(path: string): Promise<string | undefined>;
  /**
   * The stamps of those paths and globs in `directory` that match a file. Only those in `trees` may
   * be directories. Undefined if `directory` cannot be read. Never rejects.
   */
  stampFiles(
    directory: string,
    paths: readonly string[],
    trees: readonly string[],
  ): Promise<Stamps | undefined>;
  /**
   * The sources at any depth, without hidden files and installed packages. Undefined if `directory`
   * cannot be read or is too large.
   */
  listSources(directory: string): Promise<readonly SourceFile[] | undefined>;
  hasAttempt(id: TaskId, attempt: number): Promise<boolean>;
  /**
   * Extracts another node's `pack`. The files that it only names come from `uploads`.
   * @throws UPLOAD_INVALID, STORE_UNAVAILABLE
   */
  stageCopy(
    archive: AsyncIterable<Uint8Array>,
    uploads?: readonly FileReference[],
  ): Promise<StagedCopy>;
  /** Durably keeps the end of a log that is on another node. @throws STORE_UNAVAILABLE */
  storeTail(id: TaskId, tail: LogTail): Promise<void>;
  readTail(id: TaskId): Promise<LogTail | undefined>;
  /** Size of a log file in bytes; 0 if it does not exist. */
  logSize(id: TaskId, stream: LogStream, attempt?: number): Promise<number>;
  /** Reads up to `bytesMax` bytes from `offset`. Empty at the end of the log and inside a hole. */
  readLog(
    id: TaskId,
    stream: LogStream,
    offset: number,
    bytesMax: number,
    attempt?: number,
  ): Promise<Uint8Array>;
  /** The range of a log that `trimLogs` has freed. */
  logHole(id: TaskId, stream: LogStream, attempt?: number): Promise<LogHole | undefined>;
  /**
   * Frees the middle of an attempt's logs if their combined size exceeds `bytesMax`.
   * `hasEnded` says that they will not grow any more. Returns that size, including any holes.
   * @throws STORE_UNAVAILABLE if the file system cannot punch holes
   */
  trimLogs(id: TaskId, bytesMax: number, attempt?: number, hasEnded?: boolean): Promise<number>;
  /**
   * Records how the current attempt's logs interleave, until the returned function is called. Never
   * fails, because the logs are readable without that record.
   */
  noteLogOrder(id: TaskId): () => void;
  /**
   * Adds a point to the attempt's history, which `open` serves as `historyName`. Throws if the disk
   * fails. If it is absent, as in the simulator, attempts are not sampled.
   */
  appendUsage?(id: TaskId, attempt: number, point: UsagePoint): void;
  /** Appends to an attempt's log on behalf of its command. @throws STORE_UNAVAILABLE */
  appendLog(id: TaskId, stream: LogStream, bytes: Uint8Array, attempt: number): Promise<void>;
  /** Adds an upload to an attempt's results. @throws FILE_UNKNOWN, STORE_UNAVAILABLE */
  placeResult(id: TaskId, file: FileReference, attempt: number): Promise<void>;
  /**
   * Reads `blanket.progress` in the task's directory. Undefined if it is missing or empty, or has
   * not changed since `lastMark`.
   */
  readProgress(id: TaskId, lastMark?: string): Promise<ProgressLine | undefined>;
}
