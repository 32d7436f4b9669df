import type { EventRing } from "./ring.ts";

/** The reader has seen everything that one node knew when it emitted the event with this number. */
export interface HeardFrom {
  /** A suffix of the node's id. */
  readonly node: string;
  /** The node's boot number. Event numbers restart with each boot. */
  readonly boot: number;
  readonly number: number;
}

/**
 * A reader's cursor, which can be resumed on any node that it lists. The first entry is the node
 * that sent the last event; the rest are peers with which that node was up to date.
 */
export type EventPosition = readonly HeardFrom[];

/**
 * The number of the event to resume from. A number outside the ring signals a gap: either the
 * reader has fallen too far behind, or its cursor has no valid entry for this node's current boot.
 */
export function resumeAt(
  ring: EventRing,
  self: Pick<HeardFrom, "node" | "boot">,
  position: EventPosition,
): number {
  const own = position.find(({ node, boot }) => node === self.node && boot === self.boot);
  return own === undefined || own.number >= ring.next() ? ring.first() - 1 : own.number + 1;
}
