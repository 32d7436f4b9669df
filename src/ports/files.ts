import type { TaskId } from "../core/ids.ts";
import type { LogHole } from "../core/log/hole.ts";
import type { ExportedTask } from "../core/task/exported-task.ts";
import type { DirectoryEntry, LogStream } from "../core/task/results.ts";
import type { FileReference } from "../core/task/spec.ts";

/** Content on disk under its hash; not yet part of a task. */
export interface StoredBlob {
  readonly sha256: string;
  readonly sizeBytes: number;
}

/** What a task's directory is made of before its command starts. */
export interface DirectoryPlan {
  readonly id: TaskId;
  readonly attempt: number;
  readonly files: readonly FileReference[];
  readonly include: readonly (readonly [glob: string, destination: string])[];
  /** Directory that `include` is relative to: where the type's file is. */
  readonly includeFrom: string;
  /** Earlier attempts of which no start is known. */
  readonly unstarted?: readonly number[];
}

/** A file under a task's directory. */
export interface ResultFile {
  readonly kind: "file";
  readonly sizeBytes: number;
  readonly modifiedAt: number;
  /** The bytes from `start` up to the size at the time of opening. */
  read(start?: number): AsyncIterable<Uint8Array>;
}

/** A file or a listing under a task's directory. */
export type ResultNode =
  | {
      readonly kind: "directory";
      readonly entries: readonly DirectoryEntry[];
      /** There are more than `limits.resultEntriesMax`, and the others are left out. */
      readonly isCut?: true;
    }
  | ResultFile;

/** The last line of a progress file. */
export interface ProgressLine {
  readonly text: string;
  /** Another one once the file was changed. */
  readonly mark: string;
}

/** Uploaded blobs, the directories in which tasks run, and what they wrote there. */
export interface Files {
  /** Puts an upload on disk, synced, under its hash. @throws UPLOAD_TOO_LARGE, STORE_UNAVAILABLE */
  storeBlob(chunks: AsyncIterable<Uint8Array>, bytesMax: number): Promise<StoredBlob>;
  hasBlob(sha256: string): Promise<boolean>;
  /** The bytes of an upload that is here. @throws STORE_UNAVAILABLE while it is read */
  readBlob(sha256: string): AsyncIterable<Uint8Array>;
  /** Absolute path of a task's directory, or of that of an earlier attempt. */
  directoryOf(id: TaskId, attempt?: number): string;
  /**
   * Makes the task's directory for `attempt`, moving an earlier attempt's to `<id>@<n>`, and puts
   * uploads and includes there. May be done again until the attempt is started. The directory of an
   * `unstarted` attempt goes, unless a log in it says otherwise.
   * @throws FILE_UNKNOWN, STORE_UNAVAILABLE
   */
  prepare(plan: DirectoryPlan): Promise<void>;
  /**
   * Removes the task's directories, of all attempts. @throws STORE_UNAVAILABLE where something is
   * left, and says where
   */
  remove(id: TaskId): Promise<void>;
  /**
   * Keeps an ended task beyond its time, with its files packed: they may be removed then. What is
   * kept again is listed twice, with the files that it had first. @throws STORE_UNAVAILABLE
   */
  keep(task: ExportedTask): Promise<void>;
  /** The lists of what was kept, the newest first; in each the newest task comes last. */
  kept(): AsyncIterable<AsyncIterable<ExportedTask>>;
  /**
   * Removes the oldest of what was kept until it takes at most `bytesMax` on the disk, and says
   * what it takes then. @throws STORE_UNAVAILABLE
   */
  boundKept(bytesMax: number): Promise<number>;
  /** Tasks that have a directory here. */
  ids(): Promise<readonly TaskId[]>;
  /** Bytes that a task's directories take on the disk, those of all attempts. */
  usedBytes(id: TaskId): Promise<number>;
  /** Deletes blobs that no live task names; `isNeeded` is asked for each. */
  pruneBlobs(isNeeded: (sha256: string) => boolean): Promise<void>;
  /**
   * What is at `path` in the task's directory; undefined where nothing (readable) is. Never follows
   * a link out.
   */
  open(id: TaskId, path: string, attempt?: number): Promise<ResultNode | undefined>;
  /**
   * All that is in the task's directory as a tar.gz, packed while it is read: equal files make
   * equal bytes. Undefined where there is no directory. @throws STORE_UNAVAILABLE while it is read
   */
  pack(id: TaskId, attempt?: number): Promise<AsyncIterable<Uint8Array> | undefined>;
  /**
   * About how many bytes that archive has before it is zipped; undefined where that can't be seen
   * soon.
   */
  tarBytes(id: TaskId, attempt?: number): Promise<number | undefined>;
  /**
   * Puts what `pack` made, or anybody else, into the directory that `prepare` has made just now.
   * @throws UPLOAD_INVALID for what is no archive, STORE_UNAVAILABLE
   */
  unpack(id: TaskId, archive: AsyncIterable<Uint8Array>): Promise<void>;
  /** Size in bytes of a log file, 0 where there is none. */
  logSize(id: TaskId, stream: LogStream, attempt?: number): Promise<number>;
  /** Up to `bytesMax` bytes from `offset`; empty at the end, and where a hole is. */
  readLog(
    id: TaskId,
    stream: LogStream,
    offset: number,
    bytesMax: number,
    attempt?: number,
  ): Promise<Uint8Array>;
  /** The part of a log that `trimLogs` has freed. */
  logHole(id: TaskId, stream: LogStream, attempt?: number): Promise<LogHole | undefined>;
  /**
   * Frees the middle of an attempt's logs where they take more than `bytesMax` together.
   * @throws STORE_UNAVAILABLE where the disk can't free a part of a file
   */
  trimLogs(id: TaskId, bytesMax: number, attempt?: number): Promise<void>;
  /**
   * Notes beside the present attempt's logs in which order they grow, until what is returned is
   * called. Never fails: logs can be read without.
   */
  noteLogOrder(id: TaskId): () => void;
  /** Adds to a log of that attempt, as its command would. @throws STORE_UNAVAILABLE */
  appendLog(id: TaskId, stream: LogStream, bytes: Uint8Array, attempt: number): Promise<void>;
  /** Puts an upload among the results of that attempt. @throws FILE_UNKNOWN, STORE_UNAVAILABLE */
  placeResult(id: TaskId, file: FileReference, attempt: number): Promise<void>;
  /**
   * What `blanket.progress` in the task's directory says; undefined where nothing, or where it is
   * still as it was at `lastMark`.
   */
  readProgress(id: TaskId, lastMark?: string): Promise<ProgressLine | undefined>;
}
