import type {
  BackupEntry,
  BackupHeader,
  BackupItem,
  RestoreCounts,
} from "../../core/backup/backup.ts";
import type { TaskId } from "../../core/ids.ts";

export interface BackupRequest {
  /** False leaves out logs and result files. */
  readonly results?: boolean;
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
  /** Resumes what the restore paused, and counts it. @throws TRANSITION_ILLEGAL, TASK_UNDECIDED */
  resumeRestore(by: string): Promise<{ readonly tasks: number; readonly schedules: number }>;
}
