import type { UserFieldsEditBody } from "../contract/rest/user-fields.ts";
import { BlanketError } from "../core/errors.ts";
import type { StepRetryView } from "../core/group/view.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import { type Body, endpoint, precondition } from "./api/endpoint.ts";
import { timeoutFor, type Upload } from "./blobs.ts";
import { perhapsTaken } from "./failures.ts";
import type { Http } from "./http.ts";
import { bodyWith, type UploadFile } from "./multipart.ts";
import type { WithScalars } from "./submit.ts";
import { tooOld, withGroupFields } from "./task-query.ts";

/** The request body of an edit (`EditBody` in the contract). null clears a field. */
export interface TaskChanges extends UserFieldsEditBody {
  readonly environment?: Readonly<Record<string, unknown>>;
  readonly tags?: readonly string[];
  /** Uploads to add. They replace any file or tree with the same path. */
  readonly uploads?: readonly Upload[];
  /** Uploads to remove, by destination. */
  readonly files?: Readonly<Record<string, null>>;
}

export interface EditOptions {
  readonly files?: readonly UploadFile[];
  /** Apply the edit only if the task still has this revision. */
  readonly revision?: number;
}

/** @throws the node's error, or UPLOAD_INVALID for an unreadable file */
export function editTask(
  http: Http,
  path: string,
  changes: TaskChanges,
  { files = [], revision }: EditOptions,
): Promise<TaskView> {
  const text = JSON.stringify(
    changes as WithScalars<TaskChanges> satisfies Body<"PATCH /task/:id">,
  );
  const match = precondition(revision);
  const patch = { method: "PATCH", path, headers: match, ...timeoutFor(changes) } as const;
  const upload = bodyWith(text, files);
  return http.json({ ...patch, ...upload, headers: { ...match, ...upload.headers } });
}

/** The request body of a retry with changes. */
export interface RetryChanges extends TaskChanges {
  /** Steps or members, such as `align/7`, that run again with all that depends on them. */
  readonly from?: readonly string[];
  readonly dryRun?: boolean;
  /** Starts over instead of resuming from checkpoints. */
  readonly fresh?: boolean;
  /** Also retries a HELD task, which may then run twice. */
  readonly force?: boolean;
}

export interface Retried {
  /** The new task, or the same group. After a dry run, the original. */
  readonly task: TaskView;
  /** Empty unless a group keeps its id, and on a node older than 0.3.0. */
  readonly steps: readonly StepRetryView[];
}

/** @throws FEATURE_UNSUPPORTED if the node is too old for anything but a plain retry */
export async function retryWith(
  http: Http,
  id: string,
  changes: RetryChanges,
  files: readonly UploadFile[],
): Promise<Retried> {
  const text = JSON.stringify(
    changes as WithScalars<RetryChanges> satisfies Body<"POST /task/:id/retry">,
  );
  const body = bodyWith(text, files);
  const request = { ...endpoint("POST /task/:id/retry", { id }), ...body, ...noTimeout };

  async function onOldNode(error: unknown): Promise<Retried> {
    if (!(error instanceof BlanketError) || error.code !== "ROUTE_UNKNOWN") throw error;
    // An older node always starts over.
    const { force, fresh: _fresh, ...options } = changes;
    if (Object.keys(options).length + files.length > 0) throw tooOld("a retry with options");
    const params = { id, force: force || undefined };
    const task = await apiOf(http)("PUT /task/:id/retry", params, undefined, noTimeout);
    return { task: withGroupFields(task), steps: [] };
  }

  try {
    return await http.json<Retried>(request).catch(onOldNode);
  } catch (error) {
    throw changes.dryRun ? error : perhapsTaken(error);
  }
}
