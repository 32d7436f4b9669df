import type { IsolationRisk } from "../../core/membership/isolation.ts";
import type { NodeView, Rotation } from "../../core/membership/node-view.ts";
import type {
  Recovery,
  EvacuationProgress,
  Removal,
  RemovalPreview,
} from "../../core/membership/removal.ts";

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
   * Starts to wake the machine, unless it is on or being woken. Returns the node's id.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL, NODE_AWAY
   */
  wake(nameOrId: string): Promise<string>;
  /**
   * Marks the nodes as leaving. They then move their votes and files in the background.
   * @throws NODE_UNKNOWN, NODE_AWAY, TRANSITION_ILLEGAL, FEATURE_UNSUPPORTED
   */
  evacuate(namesOrIds: readonly string[]): Promise<readonly NodeView[]>;
  /** @throws NODE_UNKNOWN, NODE_AWAY, TRANSITION_ILLEGAL, FEATURE_UNSUPPORTED */
  evacuationProgress(nameOrId: string): Promise<EvacuationProgress>;
  /** Without nodes, reports the tasks that have no quorum already. @throws NODE_UNKNOWN */
  previewRemoval(namesOrIds: readonly string[]): Promise<RemovalPreview>;
  /**
   * Permanently removes the node's identity, gives up the attempts that it was running, and waits
   * for a limited time until its votes have moved.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  removeNode(nameOrId: string): Promise<Removal>;
  /**
   * Removes the nodes, and lets the tasks that are stranded without them continue. Repeat it while
   * `remaining` is above 0.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL, NODE_AWAY, FEATURE_UNSUPPORTED
   */
  recover(namesOrIds: readonly string[], isDryRun?: boolean): Promise<Recovery>;
  /** The token with which another machine can join the cluster. */
  joinToken(): string;
  /**
   * Gives all live members a new cluster secret and revokes the older ones. Safe to repeat.
   * @throws FEATURE_UNSUPPORTED, NODE_AWAY, NODE_SYNCING
   */
  rotateSecret(): Promise<Rotation>;
  listIsolationRisks(): Promise<readonly IsolationRisk[]>;
  /** Admits nodes without accounts. Returns false if nothing changed. @throws TASK_UNDECIDED */
  liftIsolation(): Promise<boolean>;
}
