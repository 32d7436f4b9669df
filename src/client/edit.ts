import type { OnLost } from "../core/task/spec.ts";
import type { TaskView } from "../core/task/task-view.ts";
import type { Http } from "./http.ts";
import { createMultipart, type UploadFile } from "./multipart.ts";

/** What is to change of a task: `EditBody` of the contract. null takes back what was set. */
export interface TaskChanges {
  readonly environment?: Readonly<Record<string, unknown>>;
  readonly tags?: readonly string[];
  readonly priority?: number;
  /** RFC 3339, or unix seconds. */
  readonly notBefore?: string | number | null;
  readonly expires?: string | number | null;
  /** Seconds, or a text such as `1h30m`. */
  readonly timeout?: string | number | null;
  readonly onLost?: OnLost;
  /** Uploads to remove, each with null. */
  readonly files?: Readonly<Record<string, null>>;
}

/** Which edit: with new files, or of one revision alone. */
export interface EditOptions {
  readonly files?: readonly UploadFile[];
  readonly revision?: number;
}

/** @throws what the node answers as an error, UPLOAD_INVALID for a file that can't be read */
export function editTask(
  http: Http,
  path: string,
  changes: TaskChanges,
  { files = [], revision }: EditOptions,
): Promise<TaskView> {
  const text = JSON.stringify(changes);
  const match = revision === undefined ? {} : { "if-match": `"${revision}"` };
  const patch = { method: "PATCH", path, headers: match } as const;
  if (files.length === 0) return http.json({ ...patch, body: { kind: "text", text } });
  const upload = createMultipart(text, files);
  return http.json({ ...patch, ...upload, headers: { ...match, ...upload.headers } });
}
