import { targetRoundTripMs } from "../../../core/peer/bulk-window.ts";
import type { Clock } from "../../../ports/clock.ts";
import type { ControlStream } from "../control-stream.ts";

/** Measures one link for its send window. */
export interface LinkMeter {
  readonly clock: Clock;
  /** Call before a transfer starts and whenever bulk data passes. */
  touch(): void;
  /** Resolves to the round trip, or to undefined if there is no reply. */
  ping(): Promise<number | undefined>;
  targetMs(): number;
}

/** When bulk data last passed on any link of this node, in monotonic milliseconds. */
export interface Activity {
  at: number;
}

/** After this long without bulk data, queues have emptied and a measured rate is out of date. */
export const quietMs = 2_000;

export function createLinkMeter(
  clock: Clock,
  activity: Activity,
  control: () => ControlStream | undefined,
): LinkMeter {
  let baseMs = control()?.roundTripMs();

  async function ping(): Promise<number | undefined> {
    const roundTripMs = await control()?.ping();
    if (roundTripMs !== undefined) baseMs = Math.min(baseMs ?? roundTripMs, roundTripMs);
    return roundTripMs;
  }

  return {
    clock,
    ping,
    touch() {
      const now = clock.monotonic();
      // The route may have become longer. Only a quiet node can tell: transfers that share its
      // uplink would take each other's queues for distance, and each would add more.
      if (now - activity.at >= quietMs) void ping().then((ms) => (baseMs = ms ?? baseMs));
      activity.at = now;
    },
    targetMs: () => targetRoundTripMs(baseMs ?? 0),
  };
}
