import type { NodeId, TaskId } from "../ids.ts";
import type { FileReference } from "./file-reference.ts";

/**
 * State that an attempt saves for later attempts, reported by its owner. The later of two
 * checkpoints wins. That depends on the field names: `compareData` compares fields in alphabetical
 * order, so `attempt` comes before `number`, and every other field must come after that.
 */
export interface Checkpoint extends SavedFiles {
  readonly attempt: number;
  /** Increases with each checkpoint. */
  readonly number: number;
  readonly text: string;
  /** In a gang: the files of rank 0, which `tree` overlays. */
  readonly shared?: SavedTree;
}

export interface SavedFiles {
  readonly tree?: SavedTree;
  /** The files before `tree`, kept because a kill may have torn those. */
  readonly previous?: SavedTree;
  /** Files that are newer than `tree`, but could not be saved. */
  readonly unsaved?: UnsavedFiles;
}

/** The directory that has the files. A later attempt on that node takes them from there. */
export interface UnsavedFiles {
  readonly id: TaskId;
  readonly attempt: number;
  readonly node: NodeId;
  /** When the save failed, in cluster time. */
  readonly at: number;
  /** The run time that an attempt on another node would have to repeat. */
  readonly workMs: number;
}

/** A blob with saved files, as an uncompressed tar file. */
export interface SavedTree {
  readonly sha256: string;
  readonly sizeBytes: number;
  /** The blob outlasts the end of its task. See `keptCheckpoint`. */
  readonly isKept?: true;
}

/** A part that is absent keeps its value. */
export function nextCheckpoint(
  before: Checkpoint | undefined,
  attempt: number,
  parts: { readonly text?: string | undefined; readonly files?: SavedFiles | undefined },
): Checkpoint {
  const { number = 0, text = "", shared } = before ?? {};
  const { tree, previous, unsaved } = parts.files ?? before ?? {};
  return {
    attempt,
    number: number + 1,
    text: parts.text ?? text,
    ...(tree && { tree }),
    ...(previous && { previous }),
    ...(shared && { shared }),
    ...(unsaved && { unsaved }),
  };
}

/** Supersedes `before` without being a save, so it keeps its attempt. */
export function withFiles(before: Checkpoint | undefined, files: SavedFiles): Checkpoint {
  return nextCheckpoint(before, before?.attempt ?? 0, { files });
}

/** The place of a checkpoint in the order of a task's checkpoints. */
export type CheckpointPlace = Pick<Checkpoint, "attempt" | "number">;

export function hasReached(checkpoint: Checkpoint | undefined, place: CheckpointPlace): boolean {
  if (checkpoint === undefined) return false;
  return (checkpoint.attempt - place.attempt || checkpoint.number - place.number) >= 0;
}

/** For a new task, whose attempts count from 1 again and must supersede this checkpoint. */
export function passedOn(checkpoint: Checkpoint): Checkpoint {
  return { ...checkpoint, attempt: 0 };
}

/** A checkpoint's files as uploads. They must come last, so that they override the others. */
export function checkpointFiles(
  checkpoint: Pick<Checkpoint, "tree" | "shared"> | undefined,
): readonly FileReference[] {
  return [checkpoint?.shared, checkpoint?.tree].flatMap(uploadsOf);
}

/** The same, with those that a later attempt may return to. */
export function keptCheckpointFiles(checkpoint: Checkpoint | undefined): readonly FileReference[] {
  return [...uploadsOf(checkpoint?.previous), ...checkpointFiles(checkpoint)];
}

function uploadsOf(tree: SavedTree | undefined): readonly FileReference[] {
  return tree ? [{ path: ".", sha256: tree.sha256, sizeBytes: tree.sizeBytes, unpack: true }] : [];
}
