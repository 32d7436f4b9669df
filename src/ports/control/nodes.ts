import type { NodeView, Rotation } from "../../core/membership/node-view.ts";

/** Manages the members of the cluster. */
export interface NodeControl {
  nodes(): Promise<readonly NodeView[]>;
  /** Finds a node by name, id or unique id prefix. @throws NODE_UNKNOWN */
  node(nameOrId: string): Promise<NodeView>;
  /**
   * A cordoned node claims no new tasks. Its running tasks continue.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  cordon(nameOrId: string, isCordoned: boolean): Promise<NodeView>;
  /**
   * Cordons the node and prepares it for shutdown. Does not wait for its running tasks to finish.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  drain(nameOrId: string): Promise<NodeView>;
  /**
   * Permanently removes the node's identity and gives up the attempts that it was running.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  removeNode(nameOrId: string): Promise<NodeView>;
  /** The token with which another machine can join the cluster. */
  joinToken(): string;
  /**
   * Gives all live members a new cluster secret and revokes the older ones. Safe to repeat.
   * @throws FEATURE_UNSUPPORTED, NODE_AWAY, NODE_SYNCING
   */
  rotateSecret(): Promise<Rotation>;
}
