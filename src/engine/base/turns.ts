import type { NodeId, TaskId } from "../../core/ids.ts";
import { timeoutFor } from "../../core/peer/round-trip.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { EngineOptions, EnginePorts } from "./ports.ts";

interface TurnsDeps {
  readonly ports: Pick<EnginePorts, "clock" | "hash">;
  readonly options: Pick<EngineOptions, "nodeId">;
  readonly members: { readonly rpc: { roundTripMs(nodes: readonly NodeId[]): number } };
}

/**
 * Lets several nodes take turns at the work on a record. The first by rendezvous rank acts at once,
 * and each later one only if the work is still undone after a delay. There is no election, and so
 * no gap when a node is lost.
 */
export interface Turns {
  /**
   * How much longer this node leaves the work to those of `nodes` that rank higher; 0 or less if it
   * is its turn. `lastActiveAt` is when the first was last seen doing other work (monotonic).
   */
  inMs(
    id: TaskId,
    nodes: readonly NodeId[],
    lastActiveAt?: (first: NodeId) => number | undefined,
  ): number;
  /** Starts the wait again. Call this when the record has changed, or has no more work. */
  forget(id: TaskId): void;
  clear(): void;
}

/** Each rank waits this much longer than the previous one, so that proposals rarely collide. */
const rankDelayMs = 300;
/** How long a node keeps waiting for a first-ranked node that is busy with other records. */
const patienceMsMax = 10_000;

export function createTurns({ ports, options, members }: TurnsDeps): Turns {
  const waitingSince = new Map<TaskId, number>();
  return {
    inMs(id, nodes, lastActiveAt) {
      if (nodes.length === 1) return 0;
      const order = rendezvousOrder(ports.hash, id, nodes);
      const [first] = order;
      const rank = order.indexOf(options.nodeId);
      if (rank <= 0 || first === undefined) return 0;
      const now = ports.clock.monotonic();
      const since = waitingSince.get(id) ?? now;
      waitingSince.set(id, since);
      const activeAt = Math.min(lastActiveAt?.(first) ?? since, since + patienceMsMax);
      // Taking over from a node that is only slow would double the load that makes it slow.
      const delayMs = timeoutFor("turn", rankDelayMs, members.rpc.roundTripMs(nodes));
      return Math.ceil(Math.max(since, activeAt) + rank * delayMs - now);
    },
    forget: (id) => void waitingSince.delete(id),
    clear: () => waitingSince.clear(),
  };
}
