import type { DataSet, DataVersion } from "../data/data-set.ts";
import type { Isolation } from "../membership/isolation.ts";
import type { UnfinishedPath } from "../output/creates.ts";
import type { Pool } from "../pool/pool.ts";
import type { Schedule } from "../schedule/schedule.ts";
import type { FileReference } from "../spec/file-reference.ts";

/** A value that only members of the cluster can read. */
export type Encrypted = {
  /** Identifies the cluster secret from which the key was derived. */
  readonly keyId: string;
  /** Base64 of the nonce, the ciphertext and the authentication tag. */
  readonly data: string;
};

export type Secret = {
  readonly value: Encrypted;
  /** Unix milliseconds. */
  readonly updatedAt: number;
  readonly updatedBy: string;
};

/** A task type that the cluster stores. Each node parses the text itself. */
export type StoredType = {
  readonly toml: string;
  /** The matches of `files_to_include`, under their paths in a task's directory. */
  readonly includes: readonly FileReference[];
  /** From `blanket apply --source`. */
  readonly source?: string;
  /** Unix milliseconds. */
  readonly updatedAt: number;
  readonly updatedBy: string;
};

/** Exists while the task type of its name is paused. */
export type TypePause = {
  /** Unix milliseconds. */
  readonly updatedAt: number;
  readonly updatedBy: string;
};

/** Exists, with an empty name, in a cluster that was restored from a backup. */
export type Restore = {
  /** Identifies the backup. Unix milliseconds. */
  readonly backupAt: number;
  readonly phase: "loading" | "paused" | "resumed";
};

/**
 * The value of each kind of named record. A kind's name is also the feature that it requires.
 * @see docs/protocol.md#named-records
 */
export type NamedValues = {
  readonly secret: Secret;
  readonly schedule: Schedule;
  readonly type: StoredType;
  readonly pool: Pool;
  readonly pause: TypePause;
  readonly restore: Restore;
  readonly accounts: Isolation;
  readonly "unfinished-paths": readonly UnfinishedPath[];
  readonly "data-set": DataSet;
  readonly "data-version": DataVersion;
};

export type NamedKind = keyof NamedValues;
