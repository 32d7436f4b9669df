export type LogStream = "stdout" | "stderr";

export interface DirectoryEntry {
  readonly name: string;
  readonly kind: "file" | "directory";
  readonly sizeBytes: number;
  /** Unix milliseconds. */
  readonly modifiedAt: number;
}
