import type {
  AppliedType,
  Definitions,
  RemovedType,
  ScheduleFile,
} from "../core/named/applied-type.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import { endpoint, precondition } from "./api/endpoint.ts";
import { timeoutFor, type Upload } from "./blobs.ts";
import type { Http } from "./http.ts";

/** The body of `PUT /task_type/:name`. Upload the included files first. */
export interface NewTaskType {
  readonly toml: string;
  readonly uploads?: readonly Upload[];
}

export interface ApplyOptions {
  readonly dryRun?: boolean;
  /** If false, the type's `[[schedule]]` tables are not applied. */
  readonly schedules?: boolean;
  /** Schedules that pass from one type to another, with their history. */
  readonly moving?: readonly string[];
  /** Take over the schedules of the same names that were added or imported. */
  readonly adopt?: boolean;
  /** Names the set of files that the type comes from. A removal requires a match. */
  readonly source?: string | undefined;
  /**
   * Apply it only if the type still has this revision, from `exportDefinitions`, or with null only
   * if it does not exist.
   */
  readonly revision?: number | null;
}

/** Manages cluster types. */
export interface TypeRequests {
  applyTaskType(name: string, type: NewTaskType, options?: ApplyOptions): Promise<AppliedType>;
  removeTaskType(
    name: string,
    options?: Pick<ApplyOptions, "dryRun" | "source">,
  ): Promise<RemovedType>;
  /** All cluster types and schedules, unmasked. */
  exportDefinitions(): Promise<Definitions>;
  scheduleFile(name: string): Promise<ScheduleFile>;
  exportDefinitionUpload(sha256: string): Promise<AsyncIterable<Uint8Array>>;
}

export function typeRequests(http: Http): TypeRequests {
  const api = apiOf(http);
  return {
    applyTaskType: (name, type, { dryRun, schedules, moving = [], adopt, source, revision } = {}) =>
      api(
        "PUT /task_type/:name",
        {
          name,
          dryRun,
          schedules,
          moving: moving.join() || undefined,
          adopt: adopt || undefined,
          source,
        },
        type,
        { ...timeoutFor(type), headers: precondition(revision) },
      ),
    removeTaskType: (name, { dryRun, source } = {}) =>
      api("DELETE /task_type/:name", { name, dryRun, source }),
    exportDefinitions: () => api("GET /export/definitions"),
    scheduleFile: (name) => api("GET /schedule/:name/file", { name }),
    exportDefinitionUpload: (sha256) =>
      // The node is silent while it fetches the upload from a peer.
      http.open({ ...endpoint("GET /export/definitions/:sha256", { sha256 }), ...noTimeout }),
  };
}
