import type { FileReference } from "../task/file-reference.ts";

/**
 * State that an attempt saves for later attempts, reported by its owner. The later of two
 * checkpoints wins. That depends on the field names: `compareData` compares fields in alphabetical
 * order, so `attempt` comes before `number`, and every other field must come after that.
 */
export interface Checkpoint {
  readonly attempt: number;
  /** Increases with each checkpoint. */
  readonly number: number;
  readonly text: string;
  /** The blob with the saved files, as an uncompressed tar file. */
  readonly tree?: {
    readonly sha256: string;
    readonly sizeBytes: number;
    /** Absent if release 0.2.0 saved it, which deletes the blob when the task ends. */
    readonly isKept?: true;
  };
}

/** For a new task, whose attempts count from 1 again and must supersede this checkpoint. */
export function passedOn(checkpoint: Checkpoint): Checkpoint {
  return { ...checkpoint, attempt: 0 };
}

/** A checkpoint's files as an upload. It must come last, so that it overrides the others. */
export function checkpointFiles(
  checkpoint: Pick<Checkpoint, "tree"> | undefined,
): readonly FileReference[] {
  if (checkpoint?.tree === undefined) return [];
  const { sha256, sizeBytes } = checkpoint.tree;
  return [{ path: ".", sha256, sizeBytes, unpack: true }];
}
