import type { Submission } from "../../core/task/submission.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { StoredBlob } from "../files.ts";

/** What became of a submission. */
export interface Submitted {
  readonly task: TaskView;
  /** False where the key had made this task before. */
  readonly created: boolean;
  readonly warnings: readonly string[];
}

/** Creates tasks. */
export interface SubmitControl {
  /**
   * Answers once the task is on disk. A task whose key can't be decided now is HELD until it can.
   * @throws TYPE_UNKNOWN, TYPE_INVALID, VARIABLE_MISSING, ENVIRONMENT_INVALID, FIELD_INVALID,
   * SPEC_TOO_LARGE, QUEUE_FULL, KEY_REUSED
   */
  submit(submission: Submission, submittedBy: string): Promise<Submitted>;
  /** Stores an uploaded file; name it in a submission within the hour. @throws UPLOAD_TOO_LARGE */
  upload(chunks: AsyncIterable<Uint8Array>): Promise<StoredBlob>;
}
