import type { Actor } from "../../core/access/owner.ts";
import type { ImportState } from "../../core/data/import.ts";
import type { DataFile } from "../../core/data/manifest.ts";
import type { DataSetView, PutState } from "../../core/data/view.ts";
import type { Wanted } from "../../core/data/wanted.ts";
import type { DataReference } from "../../core/spec/data-use.ts";

export interface PutRequest {
  readonly name: string;
  /** Repairs the copies of this version, instead of making a new one. */
  readonly version?: number;
  /** The SHA-256 of a blob on this node: the manifest, compressed with gzip. */
  readonly manifest: string;
  /** Also shares the data set. */
  readonly shared?: boolean | undefined;
}

export interface ImportRequest extends Pick<PutRequest, "name" | "shared"> {
  /** A reference to a task whose files the actor may read. */
  readonly task: string;
  readonly path?: string | undefined;
  /** Accepts a task that did not succeed. */
  readonly force?: boolean | undefined;
}

export interface FileQuery {
  /** Only the paths that start with it. */
  readonly prefix: string;
  /** The number of such paths to skip. */
  readonly offset: number;
  readonly limit: number;
}

/**
 * Data sets, as far as the actor may use them. Any method may throw DATA_UNKNOWN or SCOPE_EXCEEDED,
 * one that reads files NODE_AWAY, and a change FEATURE_UNSUPPORTED or TASK_UNDECIDED.
 */
export interface DataSetControl {
  /** Sorted by name. */
  dataSets(actor: Actor): readonly DataSetView[];
  /** With all versions, or only the one that is named. */
  dataSet(actor: Actor, reference: DataReference): Promise<DataSetView>;
  /** Compressed with gzip. */
  dataManifest(actor: Actor, reference: DataReference): Promise<Uint8Array>;
  dataFiles(
    actor: Actor,
    reference: DataReference,
    query: FileQuery,
  ): Promise<{ readonly total: number; readonly files: readonly DataFile[] }>;
  /** Frames of the wanted files, in order. The stream may end before the last. */
  dataContent(
    actor: Actor,
    reference: DataReference,
    wanted: Wanted,
  ): Promise<AsyncIterable<Uint8Array>>;
  /** @throws FILE_UNKNOWN */
  dataFile(
    actor: Actor,
    reference: DataReference,
    path: string,
  ): Promise<{ readonly sizeBytes: number; readonly content: AsyncIterable<Uint8Array> }>;
  /** By this node's records. Each change checks it again. */
  assertMayPutData(actor: Actor, name: string): void;
  /**
   * Begins or continues a `put`, and waits up to a second for progress. The version is created only
   * within such a call. @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE
   */
  putData(actor: Actor, request: PutRequest): Promise<PutState>;
  /** Stores the frames that `putData` has asked for. @throws UPLOAD_INVALID */
  sendData(actor: Actor, request: PutRequest, frames: AsyncIterable<Uint8Array>): Promise<void>;
  /**
   * Like `putData`, with the results of an ended task.
   * @throws TASK_UNKNOWN, TRANSITION_ILLEGAL, FILE_UNKNOWN, FILES_GONE
   */
  importData(actor: Actor, request: ImportRequest): Promise<ImportState>;
  shareData(actor: Actor, name: string, isShared: boolean): Promise<DataSetView>;
  /** Removes one version, or all. Returns their numbers. @throws DATA_IN_USE */
  removeData(actor: Actor, reference: DataReference): Promise<readonly number[]>;
}
