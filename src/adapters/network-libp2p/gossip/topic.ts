import type { Connection } from "@libp2p/interface";

import type { NodeId } from "../../../core/ids.ts";

/** Links in the mesh of a topic, for each node. A frame reaches a node about once on each. */
export const meshDegree = { min: 3, target: 4, max: 6 } as const;

/** The cluster's gossipsub topic. */
export interface Topic {
  /** The connected peers that have subscribed. */
  subscribers(): ReadonlySet<NodeId>;
  /** Sends to the mesh, or to all subscribers. Returns the peers that it was sent to. */
  publish(data: Uint8Array, to: "mesh" | "all"): Promise<readonly NodeId[]>;
  /** Opens the gossip streams. Returns false if the peer's version has no gossipsub. */
  attach(connection: Connection): Promise<boolean>;
  /** Whether a gossip stream is open in each direction. */
  hasStreams(connection: Connection): boolean;
  /** Resets the gossip streams, which makes both ends forget each other's subscription. */
  detach(connection: Connection): void;
}

/** Why a gossip message was dropped before its content was read. */
export type Dropped = "duplicate" | "foreign" | "oversized";

export interface TopicListener {
  /** The first copy of a message has arrived from a peer. Returns whether to pass it on. */
  message(via: NodeId, data: Uint8Array): boolean;
  dropped(why: Dropped): void;
}
