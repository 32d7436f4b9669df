import { bytesText } from "../core/bytes.ts";
import type { SizesView } from "../core/task/sizes.ts";

export function uncountedText(missingNodes: readonly string[]): readonly string[] {
  return missingNodes.length === 0 ? [] : [`files on ${missingNodes.join(", ")} are not counted`];
}

/** Completes a sentence about a removal: `frees 31 GB`. */
export function freesText({ totalBytes, missingNodes }: Omit<SizesView, "tasks">): string {
  return [`frees ${bytesText(totalBytes)}`, ...uncountedText(missingNodes)].join("; ");
}
