import type { StatusView, VersionView } from "../contract/routes/operations.ts";
import type { NodeView, Rotation } from "../core/membership/node-view.ts";
import type { Http } from "./http.ts";

/** Nodes are identified by name, id or unique id prefix. */
export interface NodeRequests {
  nodes(): Promise<readonly NodeView[]>;
  /** A cordoned node accepts no new tasks. */
  cordonNode(nameOrId: string, isCordoned: boolean): Promise<NodeView>;
  /** Cordons the node and returns without waiting for its tasks. */
  drainNode(nameOrId: string): Promise<NodeView>;
  /** Removes the node permanently. */
  removeNode(nameOrId: string): Promise<{ readonly id: string }>;
  /** Status of the node that this client is connected to. */
  status(): Promise<StatusView>;
  version(): Promise<VersionView>;
  /** The node's effective configuration, with secrets masked. */
  config(): Promise<Readonly<Record<string, unknown>>>;
  joinToken(): Promise<{ readonly token: string }>;
  /** Gives all live members a new cluster secret, and revokes older join tokens. */
  rotateSecret(): Promise<Rotation>;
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
    config: () => http.json({ method: "GET", path: "/config/" }),
    joinToken: () => http.json({ method: "POST", path: "/cluster/join-token" }),
    // No timeout: the node bounds each step, and may wait for a member to be declared dead.
    rotateSecret: () => http.json({ method: "POST", path: "/cluster/rotate-secret", timeoutMs: 0 }),
  };
}

function nodePath(nameOrId: string): string {
  return `/node/${encodeURIComponent(nameOrId)}`;
}
