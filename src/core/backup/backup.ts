// The contents of a backup. @see docs/protocol.md#backups

import type { AccessToken } from "../access/access-token.ts";
import type { DataVersion } from "../data/data-set.ts";
import type { Encrypted } from "../named/values.ts";
import { bytesOfAll } from "../output/large-files.ts";
import type { TaskRecord } from "../record/record.ts";
import { referenceText } from "../spec/data-use.ts";
import type { FileReference } from "../spec/file-reference.ts";
import type { NamedHeader, TaskSpec } from "../spec/spec.ts";

export const backupFormat = 1;
export const hoursFormat = 1;

/** Smaller uploads are not worth a backup that only later releases can restore. */
const sharedBytesMin = 256 * 1_024;

/** The first line of a backup. */
export interface BackupHeader {
  readonly format: number;
  /** The version of the node that took it. */
  readonly version: string;
  /** When it was taken, in Unix milliseconds. This also identifies the backup. */
  readonly at: number;
  /** The ids of the cluster's nodes. */
  readonly nodes: readonly string[];
  /** Set if it has secrets. `check` decrypts only with the right passphrase. */
  readonly lock?: { readonly salt: string; readonly check: Encrypted };
  /** The blob with the owners' hours, if there are any. Absent if the version counted none. */
  readonly hours?: { readonly format: number; readonly sha256?: string };
}

/** The label of `lock.check`. No secret can have this name. */
export const checkLabel = "passphrase check";

/** The reason of a task or schedule that waits for `blanket restore --resume`. */
export const restoredReason = "it was restored from a backup";

/** Backups that tasks write into their own directories would double in size with each run. */
export const earlierBackupReason = "it holds an earlier backup";

export type TaskEntry = {
  readonly kind: "task";
  readonly record: TaskRecord;
  /** The names of the nodes that it ran on, by id. */
  readonly nodes: Readonly<Record<string, string>>;
};

/** A line that a restore sends to the node as it is. */
export type BackupEntry =
  | TaskEntry
  | { readonly kind: "token"; readonly token: AccessToken }
  | { readonly kind: "named"; readonly named: NamedHeader };

/** Its bytes are the frames of the contents that no earlier version in the backup has. */
export interface SavedVersion {
  readonly kind: "data-version";
  /** Without keepers or damage. */
  readonly version: DataVersion;
  /** The numbers of the earlier versions that have its other contents. */
  readonly bases: readonly number[];
}

export const dataRestoreStates = ["working", "sending", "done"] as const;

/** Ask again while it is `working`, and send the version's bytes if it is `sending`. */
export interface DataRestoreState {
  readonly state: (typeof dataRestoreStates)[number];
  readonly leftOut: readonly LeftOut[];
}

export type Attachment =
  | SavedVersion
  | { readonly kind: "blob"; readonly sha256: string; readonly sizeBytes: number }
  /** The directory of one attempt, as a tar.gz. */
  | {
      readonly kind: "results";
      readonly id: string;
      readonly attempt: number;
      /** It may only name the unchanged files of the task's `sharedUploads`. */
      readonly namesInputs?: true;
    };

export type WithBytes = Attachment & { readonly bytes: AsyncIterable<Uint8Array> };

export interface LeftOut {
  readonly what: string;
  /** It should be there, so the command fails. Otherwise it is left out by design. */
  readonly isMissing: boolean;
  /** Only a machine that sleeps has it. An earlier backup may have it too. */
  readonly isAsleep?: true;
}

/**
 * The header comes first. A blob comes before the records that need it, and results after theirs.
 */
export type BackupItem =
  | ({ readonly kind: "header" } & BackupHeader)
  | BackupEntry
  | WithBytes
  | ({ readonly kind: "left-out" } & LeftOut);

/** The last line of a backup. */
export interface Manifest {
  /** By the kind of entry, attachment or named record. `unfinished` is part of `task`. */
  readonly counts: Readonly<Record<string, number>>;
  /** The features that a cluster needs to restore it. */
  readonly requires: readonly string[];
  readonly leftOut: readonly LeftOut[];
  /** The positions, among all attachments, of those that could not be read to their end. */
  readonly broken: readonly number[];
}

/** What one batch of a restore did. */
export interface RestoreCounts {
  readonly restored: number;
  /** The cluster already had these tasks, and they are unchanged. */
  readonly present: number;
  /** Restored tasks that were running at the backup. */
  readonly interrupted: number;
  /** Those of `interrupted` that run again. */
  readonly rerun: number;
  /** The cluster was resumed before, so nothing is paused, and only secrets were added. */
  readonly isResumed: boolean;
  /** Set in the last batch. Without it, the CLI of 0.5.0 says that the hours were not restored. */
  readonly readsHours?: boolean;
  readonly leftOut: readonly LeftOut[];
}

/**
 * The uploads whose unchanged files a task's tarball need not repeat. Otherwise each member of an
 * array would add a copy. Empty if they are small, or if their places are not simple to rebuild.
 */
export function sharedUploads({ files }: TaskSpec): readonly FileReference[] {
  if (files.some(({ isList, slice }) => isList ?? slice)) return [];
  const placed = files.filter(
    ({ isEnvironment, isTimes, author }) => !(isEnvironment ?? isTimes ?? author),
  );
  return bytesOfAll(placed) < sharedBytesMin ? [] : placed;
}

export function attachmentText(head: Attachment): string {
  if (head.kind === "blob") return `the file ${head.sha256}`;
  if (head.kind === "data-version") return `the data set ${referenceText(head.version)}`;
  return `the results of ${head.id}, attempt ${head.attempt}`;
}

export function omitted(what: string) {
  return { kind: "left-out", what, isMissing: false } as const;
}

export function missing(what: string) {
  return { kind: "left-out", what, isMissing: true } as const;
}
