import { BlanketError } from "../errors.ts";

export type LogStream = "stdout" | "stderr";

export interface DirectoryEntry {
  readonly name: string;
  readonly kind: "file" | "directory";
  readonly sizeBytes: number;
  /** Unix milliseconds. */
  readonly modifiedAt: number;
}

export type ByteRange = readonly [from: number, to: number];

/** An item of a pack, and its place in each of the pack's logs. */
export interface ItemPart extends Readonly<Record<LogStream, ByteRange>> {
  readonly index: number;
}

/** The tarball's list of omissions names what these leave out. */
export interface ArchiveFilter {
  /** Patterns, as in `core/output/exclude.ts`. */
  readonly exclude?: readonly string[];
  /** False leaves out virtual environments. */
  readonly environments?: boolean;
}

export function isFiltered({ exclude = [], environments = true }: ArchiveFilter): boolean {
  return exclude.length > 0 || !environments;
}

/** The part of a task's tarball that a reader wants. */
export interface ArchivePart extends ArchiveFilter {
  /** Leaves out the inputs that the task has not changed. */
  readonly changed?: boolean;
  /** The reader has these uploads, so their unchanged files are only named. Prefixes of hashes. */
  readonly have?: readonly string[];
  /** The reader has this many bytes of the same tarball. */
  readonly offset?: number;
  /** The directory and the logs of this item, instead of the pack's. */
  readonly item?: ItemPart;
  /** Adds the usage history, for a copy or a backup. */
  readonly withHistory?: boolean;
  /** Leaves out the files that are backups of a cluster. */
  readonly withoutBackups?: boolean;
  /** Losses that the directory does not show, to be listed with the tarball's omissions. */
  readonly lacks?: readonly (readonly [path: string, reason: string])[];
}

export interface ArchiveQuery extends Omit<
  ArchivePart,
  "item" | "withHistory" | "withoutBackups" | "lacks"
> {
  /** The stored outputs instead of the directory. Of the part, only `offset` applies to them. */
  readonly outputs?: boolean;
}

/** The length of the prefixes in `have`. A hundred of them fit in any URL. */
export const uploadPrefixChars = 16;

export function changesUnknown(): BlanketError {
  return new BlanketError(
    "FILE_UNKNOWN",
    "the task's changes are not known, because it ran on an older version of Blanket or only a copy of its directory is left; download all of its files.",
    { isChangesUnknown: true },
  );
}
