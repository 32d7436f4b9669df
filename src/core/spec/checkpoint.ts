import { bytesText } from "../bytes.ts";
import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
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
  const { tree, previous } = parts.files ?? before ?? {};
  const files = { ...(tree && { tree }), ...(previous && { previous }), ...(shared && { shared }) };
  return { attempt, number: number + 1, text: parts.text ?? text, ...files };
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

/** The errors of packing speak of uploads and outputs. */
export function inCheckpointTerms(error: unknown, bytesMax: number): unknown {
  if (!(error instanceof BlanketError) || error.code !== "UPLOAD_TOO_LARGE") return error;
  const message =
    "bytesMax" in error.details
      ? `the checkpoint's files exceed ${bytesText(bytesMax)}; save fewer, or raise upload_bytes_max.`
      : `the checkpoint's files have more than ${limits.treeEntriesMax} entries; pack some into an archive.`;
  return new BlanketError(error.code, message, error.details, error);
}
