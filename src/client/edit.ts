import type { UserFieldsEditBody } from "../contract/rest/user-fields.ts";
import type { StepRetryView } from "../core/group/view.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import { precondition } from "./api/endpoint.ts";
import { timeoutFor, type Upload } from "./blobs.ts";
import { perhapsTaken } from "./failures.ts";
import type { Http } from "./http.ts";
import { bodyOf } from "./submit.ts";
import type { TaskSecrets } from "./task-secrets.ts";

/** The request body of an edit (`EditBody` in the contract). null clears a field. */
export interface TaskChanges extends UserFieldsEditBody {
  readonly environment?: Readonly<Record<string, unknown>>;
  /** Secrets to add or replace. */
  readonly secrets?: TaskSecrets;
  readonly tags?: readonly string[];
  /** Uploads to add. They replace any file or tree with the same path. */
  readonly uploads?: readonly Upload[];
  /** Uploads to remove, by destination. */
  readonly files?: Readonly<Record<string, null>>;
}

export interface EditOptions {
  /** Apply the edit only if the task still has this revision. */
  readonly revision?: number;
}

export function editTask(
  http: Http,
  id: string,
  changes: TaskChanges,
  { revision }: EditOptions,
): Promise<TaskView> {
  const options = { headers: precondition(revision), ...timeoutFor(changes) };
  return apiOf(http)("PATCH /task/:id", { id }, bodyOf(changes), options);
}

/** The request body of a retry with changes. */
export interface RetryChanges extends TaskChanges {
  /** Steps or members, such as `align/7`, that run again with all that depends on them. */
  readonly from?: readonly string[];
  /** Replaces the items of an array. The path is that of an upload, as in a submission. */
  readonly array?: { readonly each?: string; readonly uploads?: string };
  readonly dryRun?: boolean;
  /** Starts over instead of resuming from checkpoints. */
  readonly fresh?: boolean;
  /** Runs all of a group again as a new group. The original keeps its results. */
  readonly copy?: boolean;
  /** Also retries a HELD task, which may then run twice. */
  readonly force?: boolean;
}

export interface Retried {
  /** The new task, or the same group. After a dry run, the original. */
  readonly task: TaskView;
  /** Empty unless a group keeps its id. */
  readonly steps: readonly StepRetryView[];
}

export async function retryWith(http: Http, id: string, changes: RetryChanges): Promise<Retried> {
  const body = bodyOf(changes);
  try {
    return await apiOf(http)("POST /task/:id/retry", { id }, body, noTimeout);
  } catch (error) {
    throw changes.dryRun ? error : perhapsTaken(error);
  }
}
