import type { NodeView } from "../../core/membership/node-view.ts";

/** Manages the members of the cluster. */
export interface NodeControl {
  nodes(): Promise<readonly NodeView[]>;
  /** By name, id or unique prefix of an id. @throws NODE_UNKNOWN */
  node(nameOrId: string): Promise<NodeView>;
  /**
   * Whether it takes new work; what it runs goes on.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  cordon(nameOrId: string, isCordoned: boolean): Promise<NodeView>;
  /**
   * Cordons it, and readies it to go: resolves at once, while what it runs goes on to its end.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  drain(nameOrId: string): Promise<NodeView>;
  /**
   * Retires its identity, which never comes back: what it ran is given up.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  removeNode(nameOrId: string): Promise<NodeView>;
  /** The word that lets another machine join. */
  joinToken(): string;
}
