/**
 * An entry to pack. Paths are relative, separated by `/`, and contain no `.` or `..`. See
 * `core/file-name.ts` for names that are not UTF-8. `closedBits` are left out of the entry's mode.
 */
export type ArchiveEntry = Content & Dated;

export interface Dated {
  /** In Unix milliseconds. The parts of an upload have none, so that their hashes last. */
  readonly modifiedAt?: number | undefined;
}

type Content =
  | { readonly kind: "directory"; readonly path: string; readonly closedBits?: number }
  | {
      readonly kind: "file";
      readonly path: string;
      readonly isExecutable: boolean;
      readonly closedBits?: number;
      readonly sizeBytes: number;
      /** Yields exactly the bytes up to `sizeBytes`, or throws. Only uploads pass `start`. */
      read(start?: number): AsyncIterable<Uint8Array>;
    }
  /** A symbolic link; `target` is relative to the directory that it is in. */
  | { readonly kind: "link"; readonly path: string; readonly target: string }
  /** A file without its content, which the reader has. `target` names the upload that it is in. */
  | {
      readonly kind: "upload";
      readonly path: string;
      readonly target: string;
      readonly isExecutable: boolean;
      readonly closedBits: number;
    };

/**
 * All permission bits of the group and of others, for each of the two that `mode` does not let
 * read.
 */
export function closedBitsOf(mode: number): number {
  return (mode & 0o040 ? 0 : 0o070) | (mode & 0o004 ? 0 : 0o007);
}

/** The parts of a file's mode that an archive keeps. */
export function accessOf(mode: number): {
  readonly isExecutable: boolean;
  readonly closedBits: number;
} {
  return { isExecutable: (mode & 0o100) !== 0, closedBits: closedBitsOf(mode) };
}
