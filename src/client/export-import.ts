import { encodedName } from "../core/file-name.ts";
import type { GroupFieldsView } from "../core/task/group-view.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import { endpoint, type Params } from "./api/endpoint.ts";
import type { Http } from "./http.ts";
import { bodyWith, type UploadFile } from "./multipart.ts";
import { type TaskQuery } from "./task-query.ts";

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
  const api = apiOf(http);
  return {
    archivedTasks: (query: ArchiveQuery): Promise<readonly TaskView[]> =>
      api("GET /task/archived", query).then((tasks) => tasks.map(withGroupFields)),
    exportTasks: ({ since, types, all }: ExportOptions) =>
      http.open(endpoint("GET /task/export", { since, types, all: all || undefined })),
    exportUpload: (id: string, sha256: string) =>
      // The node is silent while it fetches the upload from a peer.
      http.open({ ...endpoint("GET /task/:id/uploads/:sha256", { id, sha256 }), ...noTimeout }),
    uploadedFile(id: string, path: string) {
      const encoded = path.split("/").map(encodedName).join("/");
      return http.open(endpoint("GET /task/:id/files/*", { id, "*": encoded }));
    },
    importTask: (line: string, archives: readonly UploadFile[]) =>
      postLine(http, {}, line, archives),
    importUnfinished: (line: string, uploads: readonly UploadFile[]) =>
      postLine(http, { all: true }, line, uploads),
  };
}

async function postLine(
  http: Http,
  query: Params<"POST /task/import">,
  line: string,
  files: readonly UploadFile[],
): Promise<ImportedTask> {
  const body = bodyWith(line, files);
  const request = { ...endpoint("POST /task/import", query), ...noTimeout, ...body };
  const { status, text } = await http.text(request);
  return { task: JSON.parse(text) as TaskView, created: status === 201 };
}

const ungrouped: GroupFieldsView = {
  group: null,
  parent: null,
  step: null,
  index: null,
  item: null,
  after: [],
  result: null,
};

/** A node sends an archived task as it was stored, which may be without the fields of groups. */
function withGroupFields(task: TaskView): TaskView {
  return Object.hasOwn(task, "group") ? task : { ...task, ...ungrouped };
}
