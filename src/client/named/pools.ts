import type { PoolView, TypePauseView } from "../../core/pool/view.ts";
import { apiOf } from "../api/call.ts";
import type { Http } from "../http.ts";

/** Manages cluster-wide limits. */
export interface PoolRequests {
  pools(): Promise<readonly PoolView[]>;
  pool(name: string): Promise<PoolView>;
  /** Replaces the limit in the pool's task types, or creates the pool. */
  setPoolLimit(name: string, limit: number): Promise<PoolView>;
  resetPoolLimit(name: string): Promise<PoolView>;
  pauseTaskType(name: string): Promise<TypePauseView>;
  resumeTaskType(name: string): Promise<TypePauseView>;
}

export function poolRequests(http: Http): PoolRequests {
  const api = apiOf(http);
  return {
    pools: () => api("GET /pool/"),
    pool: (name) => api("GET /pool/:name", { name }),
    setPoolLimit: (name, limit) => api("PUT /pool/:name/limit", { name }, { limit }),
    resetPoolLimit: (name) => api("DELETE /pool/:name/limit", { name }),
    pauseTaskType: (name) => api("PUT /task_type/:name/pause", { name }),
    resumeTaskType: (name) => api("PUT /task_type/:name/resume", { name }),
  };
}
