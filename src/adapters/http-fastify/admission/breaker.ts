import { graceMs, lagOf } from "../../../core/peer/lag.ts";
import type { Clock } from "../../../ports/clock.ts";

/**
 * A circuit breaker for submissions. In a larger cluster, most of a node's load comes from its
 * peers, so its own backlog stays short however far behind it is.
 * @see docs/protocol.md#overload
 */
export interface Breaker {
  isOpen(): boolean;
  /** Times the storing of a single task, until the result is called. */
  begin(): () => void;
}

const behind = { peers: 4, lagMs: 300, storeMs: 1_000 };

export function createBreaker(clock: Clock, peerCount: () => number): Breaker {
  /** Oldest first. */
  const storing = new Set<{ readonly since: number }>();
  /** When the last submission ended, if it was slow. */
  let slowAt: number | undefined;
  const isOverdue = (since: number) => clock.monotonic() - since > behind.storeMs;
  return {
    isOpen() {
      const lagMs = lagOf(clock);
      if (lagMs <= behind.lagMs || peerCount() < behind.peers) return false;
      const [oldest] = storing;
      if (slowAt === undefined) return oldest !== undefined && isOverdue(oldest.since);
      // A lagging node reads many requests in one turn, and only one of them may try again.
      return oldest !== undefined || clock.monotonic() - slowAt < graceMs(lagMs);
    },
    begin() {
      const request = { since: clock.monotonic() };
      storing.add(request);
      return () => {
        storing.delete(request);
        slowAt = isOverdue(request.since) ? clock.monotonic() : undefined;
      };
    },
  };
}
