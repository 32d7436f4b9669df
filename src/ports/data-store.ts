import type { DataFile, Manifest } from "../core/data/manifest.ts";
import type { DataTree } from "../core/spec/data-use.ts";

/** A version's files on this node. Times are Unix milliseconds. */
export interface StoredTree {
  readonly tree: DataTree;
  /** All files are synced, and none is known to be damaged. */
  readonly isWhole: boolean;
  readonly usedAt: number;
  /** When it was last known to be intact. 0 if it has never been whole. */
  readonly checkedAt: number;
}

/** Fills one tree. It may hold files of an interrupted transfer, or damaged ones. */
export interface TreeWriter {
  /** Whether the file is there already, with the right content. */
  has(file: DataFile): Promise<boolean>;
  /**
   * Gives the file the content of `source`, without a second copy if their modes are equal. Returns
   * false if that is missing or damaged. `from` is in the same folder, and may be this tree.
   */
  link(file: DataFile, from: DataTree, source: DataFile): Promise<boolean>;
  /** How much of a large file has arrived. */
  heldBytes(file: DataFile): number;
  /**
   * Stores bytes of the file, from an `offset` of at most `heldBytes`. Returns `mismatch`, and
   * forgets the file, if the whole has another hash. Several calls may write one file at once.
   */
  write(
    file: DataFile,
    offset: number,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ): Promise<"stored" | "incomplete" | "mismatch">;
  /** Makes the tree read-only, durable and whole. */
  finish(manifest: Manifest): Promise<void>;
}

export interface ResultQuery {
  /** From `Files.directoryOf`. */
  readonly directory: string;
  /** Of a file or a directory in it. Empty for all. */
  readonly path: string;
  /** The links at these paths are left out. */
  readonly dataPaths: readonly string[];
  /** Called often. It throws to end the work. */
  readonly assertWanted: () => void;
}

export interface ResultEntry extends DataFile {
  /** Its path in the task's directory, without links. */
  readonly source: string;
}

export interface ListedResults {
  readonly files: readonly ResultEntry[];
  /** The paths of each `.git` and `.env`, which are taken only if they are named. */
  readonly leftOut: readonly string[];
  read(file: ResultEntry, offset: number): AsyncIterable<Uint8Array>;
}

/** The trees of data sets. Any method may throw STORE_UNAVAILABLE. */
export interface DataStore {
  /** Absolute. */
  pathOf(tree: DataTree): string;
  list(): Promise<readonly StoredTree[]>;
  /** Decompresses a manifest, and hashes its text. @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE */
  unpack(packed: Uint8Array): Promise<{ readonly text: Uint8Array; readonly digest: string }>;
  /** The compressed manifest that `begin` has stored. */
  packedManifest(tree: DataTree): Promise<Uint8Array | undefined>;
  /** Creates the tree, or continues it. It is not whole until the writer has finished. */
  begin(tree: DataTree, packed: Uint8Array): Promise<TreeWriter>;
  /**
   * Undefined if the file is not there.
   * @throws DATA_DAMAGED before the last chunk, if `offset` is 0 and the file has another hash
   */
  read(tree: DataTree, file: DataFile, offset: number): AsyncIterable<Uint8Array> | undefined;
  /**
   * Compares sizes and times with the manifest, and hashes the files that were touched. It restores
   * modes, and deletes files that were added. Returns a path that had changed, and the tree is then
   * no longer whole.
   */
  check(tree: DataTree, manifest: Manifest): Promise<string | undefined>;
  /** Whether the content starts like a file of `blanket backup`. Reads only that start. */
  isBackup(content: AsyncIterable<Uint8Array>): Promise<boolean>;
  /** Sets `usedAt`. Returns false if the tree's directory has gone. */
  touch(tree: DataTree): boolean;
  /**
   * Opens a folder to all tasks, or closes it to all but the commands of one user. It starts
   * closed to all but the node's own user.
   */
  admit(folder: string, reader: "all" | "none" | { readonly userId: number }): Promise<void>;
  remove(tree: DataTree): Promise<void>;
  /**
   * Hashes the results of a task, without Blanket's own files. It follows only the links that stay
   * in the task's directory. Undefined if there is no directory.
   * @throws FILE_UNKNOWN, UPLOAD_TOO_LARGE, UPLOAD_INVALID with the `path` that cannot be stored
   */
  listResults(query: ResultQuery): Promise<ListedResults | undefined>;
}
