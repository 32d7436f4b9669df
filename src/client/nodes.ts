import type { StatusView, VersionView } from "../contract/routes/operations.ts";
import type { NodeView } from "../core/membership/node-view.ts";
import type { Http } from "./http.ts";

/** Requests about members of the cluster: by name, id or unique beginning of an id. */
export interface NodeRequests {
  nodes(): Promise<readonly NodeView[]>;
  /** Whether it takes new work. */
  cordonNode(nameOrId: string, isCordoned: boolean): Promise<NodeView>;
  /** Cordons it so that it can be stopped; answers at once. */
  drainNode(nameOrId: string): Promise<NodeView>;
  /** Retires it for good. */
  removeNode(nameOrId: string): Promise<{ readonly id: string }>;
  /** How the node is doing that is asked, and what runs there. */
  status(): Promise<StatusView>;
  version(): Promise<VersionView>;
  /** The word that lets another machine join. */
  joinToken(): Promise<{ readonly token: string }>;
}

export function nodeRequests(http: Http): NodeRequests {
  return {
    nodes: () => http.json({ method: "GET", path: "/node/" }),
    cordonNode: (nameOrId, isCordoned) =>
      http.json({
        method: "PUT",
        path: `${nodePath(nameOrId)}/${isCordoned ? "cordon" : "uncordon"}`,
      }),
    drainNode: (nameOrId) => http.json({ method: "PUT", path: `${nodePath(nameOrId)}/drain` }),
    removeNode: (nameOrId) => http.json({ method: "DELETE", path: nodePath(nameOrId) }),
    status: () => http.json({ method: "GET", path: "/ops/status/" }),
    version: () => http.json({ method: "GET", path: "/version" }),
    joinToken: () => http.json({ method: "POST", path: "/cluster/join-token" }),
  };
}

function nodePath(nameOrId: string): string {
  return `/node/${encodeURIComponent(nameOrId)}`;
}
