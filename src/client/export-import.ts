import { BlanketError } from "../core/errors.ts";
import type { TaskView } from "../core/task/task-view.ts";
import type { Http } from "./http.ts";
import { createMultipart, type UploadFile } from "./multipart.ts";
import { explainOldNode, taskListPath, type TaskQuery, withGroupFields } from "./task-query.ts";

export interface ExportOptions {
  /** RFC 3339, or unix seconds. */
  readonly since?: string | undefined;
  readonly types?: readonly string[] | undefined;
  /** Also export unfinished tasks, regardless of `since`. */
  readonly all?: boolean | undefined;
}

/** `created` is false if the cluster already had the task. */
export interface ImportedTask {
  readonly task: TaskView;
  readonly created: boolean;
}

export type ArchiveQuery = Pick<
  TaskQuery,
  | "states"
  | "types"
  | "since"
  | "until"
  | "nodes"
  | "name"
  | "schedule"
  | "parent"
  | "step"
  | "members"
  | "label"
  | "search"
  | "limit"
  | "reverseSort"
  | "cursor"
>;

export function exportImportRequests(http: Http) {
  return {
    archivedTasks(query: ArchiveQuery) {
      const path = taskListPath(query).replace("/task/", "/task/archived");
      return http
        .json<readonly TaskView[]>({ method: "GET", path })
        .then((tasks) => tasks.map(withGroupFields), explainOldNode);
    },
    exportTasks({ since, types, all = false }: ExportOptions) {
      const query = new URLSearchParams({
        ...(since === undefined ? {} : { since }),
        ...(types === undefined ? {} : { types: types.join() }),
        ...(all ? { all: "true" } : {}),
      });
      return http
        .open({ method: "GET", path: `/task/export?${query.toString()}` })
        .catch(explainMissingAll);
    },
    exportUpload(id: string, sha256: string) {
      const path = `/task/${encodeURIComponent(id)}/uploads/${encodeURIComponent(sha256)}`;
      // No timeout: the node is silent while it fetches the upload from a peer.
      return http.open({ method: "GET", path, timeoutMs: 0 });
    },
    importTask: (line: string, archives: readonly UploadFile[]) =>
      postLine(http, "/task/import", line, archives),
    importUnfinished: (line: string, uploads: readonly UploadFile[]) =>
      postLine(http, "/task/import?all=true", line, uploads).catch(explainMissingAll),
  };
}

async function postLine(
  http: Http,
  path: string,
  line: string,
  files: readonly UploadFile[],
): Promise<ImportedTask> {
  const body =
    files.length === 0
      ? { body: { kind: "text", text: line } as const }
      : createMultipart(line, files);
  const { status, text } = await http.text({ method: "POST", path, timeoutMs: 0, ...body });
  return { task: withGroupFields(JSON.parse(text) as TaskView), created: status === 201 };
}

/** Version 0.1.0 rejects the parameter `all` as unknown. */
function explainMissingAll(error: unknown): never {
  const isOld =
    error instanceof BlanketError &&
    error.code === "QUERY_INVALID" &&
    error.details["field"] === "all";
  if (!isOld) throw error;
  const sentence = "this node is too old to export or import unfinished tasks; upgrade it first.";
  throw new BlanketError("FEATURE_UNSUPPORTED", sentence, {}, error);
}
