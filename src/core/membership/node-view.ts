import type { Evidence } from "./evidence.ts";

/** What a node can be, as users see it. */
export const nodeStates = ["alive", "suspect", "dead", "left"] as const;

/** A member of the cluster as the node that is asked sees it. */
export interface NodeView {
  /** Peer id. */
  readonly id: string;
  readonly name: string;
  readonly state: (typeof nodeStates)[number];
  /** How that is known. */
  readonly evidence: Evidence;
  readonly syncing: boolean;
  readonly cordoned: boolean;
  /** Seconds for which its tasks have differed from those here. */
  readonly lag: number;
  /** When they were last the same, RFC 3339; null where they never were, and for itself. */
  readonly equalAt: string | null;
  /** Its news that did not come here, and were made up for. */
  readonly gaps: number;
  /** Its messages that were refused; for the node itself, handshakes refused to strangers. */
  readonly refused: number;
  readonly rttMs: number | null;
  /** How far its clock is ahead of this node's; null where that is not known. */
  readonly clockOffsetMs: number | null;
  readonly tags: readonly string[];
  /** The task types that it holds and that load: name to digest. */
  readonly types: Readonly<Record<string, string>>;
  /** Workers that take tasks, and how many of them are free. */
  readonly slots: { readonly total: number; readonly free: number };
  readonly addresses: readonly string[];
  readonly version: string;
  /** Starts of this node so far. */
  readonly boot: number;
  /** RFC 3339. */
  readonly lastSeenAt: string;
  /** Load averages of 1, 5 and 15 minutes. */
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
}
