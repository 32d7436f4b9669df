import type { SubmissionPreview } from "../../core/group/view.ts";
import type { QueuedSubmission } from "../../core/spec/submission.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { ExpectedBlob, StoredBlob } from "../files.ts";

export interface Submitted {
  readonly task: TaskView;
  /** False if the task already existed, for example because its key was used before. */
  readonly created: boolean;
  readonly warnings: readonly string[];
}

export interface PlannedUploads {
  readonly blobs: readonly StoredBlob[];
  /** What decides where the task can run. */
  readonly task?: Pick<QueuedSubmission, "type" | "tags" | "resources"> | undefined;
}

export interface CopyProgress {
  /** `stalled`: the copy has failed, or the rest of the blobs are not here yet. */
  readonly state: "copying" | "done" | "stalled";
  /** The name of the second node; null if no copy is needed. */
  readonly node: string | null;
  readonly copiedBytes: number;
  readonly totalBytes: number;
}

/** Creates tasks. */
export interface SubmitControl {
  /**
   * Resolves once the task is on disk. If its key cannot be decided yet, the task is HELD.
   * @throws TYPE_UNKNOWN, TYPE_INVALID, VARIABLE_MISSING, ENVIRONMENT_INVALID, FIELD_INVALID,
   * SPEC_TOO_LARGE, QUEUE_FULL, KEY_REUSED
   */
  submit(submission: QueuedSubmission, submittedBy: string): Promise<Submitted>;
  /** What `submit` would run. It creates no task. @throws as `submit` does */
  previewSubmission(submission: QueuedSubmission, submittedBy: string): Promise<SubmissionPreview>;
  /**
   * Stores an uploaded file. It is deleted unless a task refers to it within an hour.
   * @throws UPLOAD_TOO_LARGE
   */
  upload(chunks: AsyncIterable<Uint8Array>, expected?: ExpectedBlob): Promise<StoredBlob>;
  /** The offset at which an `expected` upload that broke off can be continued. */
  receivedBytes(sha256: string): number;
  /** Whether all nodes know the field `git` of uploads. */
  keepsGit(): boolean;
  /**
   * Starts or continues to copy a planned task's uploads to a second node, also those that are
   * still arriving, and waits briefly for that. @throws UPLOAD_TOO_LARGE if a disk has no room for
   * them
   */
  copyUploads(planned: PlannedUploads): Promise<CopyProgress>;
  /**
   * Returns the sizes of the uploads that the cluster has, by SHA-256. They are copied to this node
   * and kept as if they had just been uploaded. Without `isSubmitting`, the caller is about to
   * submit them in a later request, and they are kept for that even if the disk is short.
   */
  findUploads(
    hashes: readonly string[],
    isSubmitting?: boolean,
  ): Promise<ReadonlyMap<string, number>>;
}

export type UploadControl = Omit<SubmitControl, "submit" | "previewSubmission" | "keepsGit">;
