import type {
  BackupEntry,
  BackupHeader,
  BackupItem,
  DataRestoreState,
  RestoreCounts,
  SavedVersion,
} from "../../core/backup/backup.ts";
import type { TaskId } from "../../core/ids.ts";
import type { DataReference } from "../../core/spec/data-use.ts";

export interface BackupRequest {
  /** False leaves out logs and result files. */
  readonly results?: boolean;
  /** False leaves out the versions of data sets. */
  readonly data?: boolean;
  /** False leaves out secrets. */
  readonly secrets?: boolean;
  /** Without it, secrets are missing. */
  readonly passphrase?: string;
  /** The task that takes the backup. It is saved as cancelled. */
  readonly task?: string;
}

export interface RestoreSource {
  readonly header: BackupHeader;
  readonly passphrase?: string;
}

export interface RestoreBatch extends RestoreSource {
  readonly entries: readonly BackupEntry[];
  readonly isLast?: boolean;
}

/** Saves a whole cluster, and fills a new one. @see docs/protocol.md#backups */
export interface BackupControl {
  /** @throws NODE_SYNCING */
  backup(request: BackupRequest): AsyncIterable<BackupItem>;
  /**
   * Checks that this cluster can take the backup, and records that its restore has begun.
   * @throws FIELD_INVALID, FEATURE_UNSUPPORTED, TRANSITION_ILLEGAL, TASK_UNDECIDED
   */
  beginRestore(source: RestoreSource, requires: readonly string[]): Promise<void>;
  /** The entries' blobs must be on this node. @throws TRANSITION_ILLEGAL, TASK_UNDECIDED */
  restore(batch: RestoreBatch): Promise<RestoreCounts>;
  /** Does nothing if the attempt has its files. @throws TRANSITION_ILLEGAL, UPLOAD_INVALID */
  restoreResults(id: TaskId, attempt: number, archive: AsyncIterable<Uint8Array>): Promise<void>;
  /**
   * Begins or continues to restore a version. Its data set, its bases and its manifest's blob come
   * first. @throws TRANSITION_ILLEGAL, UPLOAD_INVALID, UPLOAD_TOO_LARGE, NODE_AWAY, TASK_UNDECIDED
   */
  restoreData(source: RestoreSource, saved: SavedVersion): Promise<DataRestoreState>;
  /** For a version that is `sending`. @throws TRANSITION_ILLEGAL, UPLOAD_INVALID */
  restoreDataFiles(version: DataReference, frames: AsyncIterable<Uint8Array>): Promise<void>;
  /** Resumes what the restore paused, and counts it. @throws TRANSITION_ILLEGAL, TASK_UNDECIDED */
  resumeRestore(by: string): Promise<{ readonly tasks: number; readonly schedules: number }>;
}
