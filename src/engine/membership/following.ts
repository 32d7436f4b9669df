import type { NodeId } from "../../core/ids.ts";
import { involvedNodes, standsAlone } from "../../core/peer/audience.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Clock } from "../../ports/clock.ts";

interface FollowingDeps {
  readonly self: NodeId;
  readonly clock: Clock;
  /** Sends this node's vitals to all peers. */
  tellPeers(): void;
}

/** Whether this node needs every change at once, because a client waits here. */
export interface Following {
  /** A client waits for this task, or for all events. Call the result once it has stopped. */
  begin(record?: TaskRecord): () => void;
  /** A client reads this task, and may be polling. Returns whether a batch may hold newer data. */
  touch(record: TaskRecord): boolean;
  isOn(): boolean;
}

/** A client that has waited often waits again, and each new start costs a message to every peer. */
const lingerMs = 10_000;

export function createFollowing({ self, clock, tellPeers }: FollowingDeps): Following {
  const waits = new Set<() => void>();
  let endedAt = Number.NEGATIVE_INFINITY;
  const isOn = (): boolean => waits.size > 0 || clock.monotonic() - endedAt < lingerMs;
  function begin(record?: TaskRecord): () => void {
    const end = (): void => {
      if (waits.delete(end)) endedAt = clock.monotonic();
    };
    // These changes come at once anyway.
    if (record && (!standsAlone(record) || involvedNodes(record).includes(self))) return end;
    const wasOn = isOn();
    waits.add(end);
    if (!wasOn) tellPeers();
    return end;
  }
  return {
    begin,
    touch(record) {
      const wasOn = isOn();
      begin(record)();
      return isOn() && !wasOn;
    },
    isOn,
  };
}
