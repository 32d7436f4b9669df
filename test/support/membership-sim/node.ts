import type { NodeId } from "../../../src/core/ids.ts";
import type { MemberUpdate } from "../../../src/core/membership/messages.ts";
import type { DisownedReason, Membership } from "../../../src/core/membership/state.ts";

/** One machine of the simulation with the process on it. */
export interface SimNode {
  readonly id: NodeId;
  boot: number;
  /** Undefined while no process runs. */
  state: Membership | undefined;
  /** The machine itself has no power: nobody refuses connections either. */
  isDark: boolean;
  /** Stopped (SIGSTOP): what comes waits in `inbox`. */
  isPaused: boolean;
  inbox: (() => void)[];
  /** When its timer goes off. */
  wakesAt: number;
  /** On disk. */
  book: Map<NodeId, MemberUpdate>;
  /** Peers that are dialled while there is no stream. */
  sought: Set<NodeId>;
  /** This end of streams: number of the connection. */
  streams: Map<NodeId, number>;
  /** Peers whose lost stream the machine was not told of yet. */
  lost: Set<NodeId>;
  disowned: DisownedReason | undefined;
}

export function createNode(id: NodeId): SimNode {
  return { id, boot: 0, isDark: false, book: new Map(), disowned: undefined, ...nothingRuns() };
}

/** What a process takes with it. */
export function nothingRuns() {
  return {
    state: undefined,
    isPaused: false,
    inbox: [],
    wakesAt: Number.POSITIVE_INFINITY,
    sought: new Set<NodeId>(),
    streams: new Map<NodeId, number>(),
    lost: new Set<NodeId>(),
  };
}
