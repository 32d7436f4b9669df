import type { FileReference } from "./file-reference.ts";

// A blob that lists uploads, for tasks that have more than a spec can hold: JSON Lines.

export function formatFileList(files: readonly FileReference[]): string {
  return files.map((file) => `${JSON.stringify(file)}\n`).join("");
}

/** Only nodes write lists, and a blob's hash protects it, so the entries are not validated. */
export function parseFileList(text: string): readonly FileReference[] {
  return text
    .split("\n")
    .flatMap((line) => (line === "" ? [] : (JSON.parse(line) as FileReference)));
}
