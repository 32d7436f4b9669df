import type { TaskView } from "../core/task/task-view.ts";
import type { Http } from "./http.ts";
import { createMultipart, type UploadFile } from "./multipart.ts";
import { explainOldNode, taskListPath, type TaskQuery } from "./task-query.ts";

export interface ExportOptions {
  /** RFC 3339, or unix seconds. */
  readonly since?: string | undefined;
  readonly types?: readonly string[] | undefined;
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
      return http.json<readonly TaskView[]>({ method: "GET", path }).catch(explainOldNode);
    },
    exportTasks({ since, types }: ExportOptions) {
      const query = new URLSearchParams({
        ...(since === undefined ? {} : { since }),
        ...(types === undefined ? {} : { types: types.join() }),
      });
      return http.open({ method: "GET", path: `/task/export?${query.toString()}` });
    },
    async importTask(line: string, archives: readonly UploadFile[]): Promise<ImportedTask> {
      const post = { method: "POST", path: "/task/import", timeoutMs: 0 } as const;
      const body =
        archives.length === 0
          ? { body: { kind: "text", text: line } as const }
          : createMultipart(line, archives);
      const { status, text } = await http.text({ ...post, ...body });
      return { task: JSON.parse(text) as TaskView, created: status === 201 };
    },
  };
}
