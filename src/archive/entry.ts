/**
 * An entry to pack. Paths are relative, separated by `/`, and contain no `.` or `..`. See
 * `core/file-name.ts` for names that are not UTF-8.
 */
export type ArchiveEntry =
  | { readonly kind: "directory"; readonly path: string }
  | {
      readonly kind: "file";
      readonly path: string;
      readonly isExecutable: boolean;
      readonly sizeBytes: number;
      /** Yields exactly `sizeBytes` bytes, or throws. */
      read(): AsyncIterable<Uint8Array>;
    }
  /** A symbolic link; `target` is relative to the directory that it is in. */
  | { readonly kind: "link"; readonly path: string; readonly target: string };
