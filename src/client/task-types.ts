import type { AppliedType, Definitions, RemovedType } from "../core/task-type/applied.ts";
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
}

/** Manages cluster types. A 0.1.0 node has none of these routes. */
export interface TypeRequests {
  applyTaskType(name: string, type: NewTaskType, options?: ApplyOptions): Promise<AppliedType>;
  removeTaskType(name: string, options?: Pick<ApplyOptions, "dryRun">): Promise<RemovedType>;
  /** All cluster types and schedules, unmasked. */
  exportDefinitions(): Promise<Definitions>;
  exportDefinitionUpload(sha256: string): Promise<AsyncIterable<Uint8Array>>;
}

function pathOf(name: string, { dryRun = false, schedules = true }: ApplyOptions = {}): string {
  const query = [...(dryRun ? ["dryRun=true"] : []), ...(schedules ? [] : ["schedules=false"])];
  return `/task_type/${encodeURIComponent(name)}${query.length > 0 ? "?" : ""}${query.join("&")}`;
}

export function typeRequests(http: Http): TypeRequests {
  return {
    applyTaskType: (name, type, options) =>
      http.json({
        method: "PUT",
        path: pathOf(name, options),
        body: { kind: "text", text: JSON.stringify(type) },
        ...timeoutFor(type),
      }),
    removeTaskType: (name, options) => http.json({ method: "DELETE", path: pathOf(name, options) }),
    exportDefinitions: () => http.json({ method: "GET", path: "/export/definitions" }),
    exportDefinitionUpload: (sha256) =>
      // No timeout: the node is silent while it fetches the upload from a peer.
      http.open({ method: "GET", path: `/export/definitions/${sha256}`, timeoutMs: 0 }),
  };
}
