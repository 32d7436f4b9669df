import type { Connection } from "@libp2p/interface";

import type { NodeId } from "../../../core/ids.ts";
import { afterGrace } from "../../../core/peer/lag.ts";
import type { Clock } from "../../../ports/clock.ts";
import type { Log } from "../../../ports/log.ts";
import type { Metrics } from "../../../ports/metrics.ts";
import type { Topic } from "./topic.ts";

interface WatchdogDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly topic: Pick<Topic, "attach" | "detach" | "hasStreams" | "subscribers">;
}

/**
 * Opens the gossip streams of each link, and reopens them if they break. Gossipsub never does that
 * itself while the connection is up, so the peer would receive nothing more.
 */
export interface Watchdog {
  /** Call when this connection starts to carry the link to the peer. */
  watch(peer: NodeId, connection: Connection): void;
  stop(): void;
}

/** Streams are reset when they are found broken twice in a row, because opening them takes time. */
const checkEveryMs = 2_500;
/** Lets both ends forget the old streams before new ones are opened. */
const reattachMs = 100;

interface Watched {
  readonly connection: Connection;
  wasBroken: boolean;
}

export function createWatchdog({ clock, log, metrics, topic }: WatchdogDeps): Watchdog {
  const watched = new Map<NodeId, Watched>();
  let cancel: (() => void) | undefined;

  async function attach(peer: NodeId, link: Watched): Promise<void> {
    try {
      const hasGossip = await topic.attach(link.connection);
      if (!hasGossip && watched.get(peer) === link) watched.delete(peer);
    } catch (error) {
      log.debug("failed to open the gossip streams", { peer, error });
    }
  }

  function check(): void {
    const subscribers = topic.subscribers();
    for (const [peer, link] of watched) {
      const isBroken = !subscribers.has(peer) || !topic.hasStreams(link.connection);
      if (link.connection.status !== "open") watched.delete(peer);
      else if (isBroken && link.wasBroken) reset(peer, link);
      else link.wasBroken = isBroken;
    }
    cancel = watched.size === 0 ? undefined : afterGrace(clock, checkEveryMs, check);
  }

  function reset(peer: NodeId, link: Watched): void {
    metrics.count("gossip_resets_total");
    log.debug("reopening the gossip streams", { peer });
    link.wasBroken = false;
    topic.detach(link.connection);
    clock.after(reattachMs, () => {
      if (watched.get(peer) === link) void attach(peer, link);
    });
  }

  return {
    watch(peer, connection) {
      if (watched.get(peer)?.connection === connection) return;
      const link = { connection, wasBroken: false };
      watched.set(peer, link);
      void attach(peer, link);
      cancel ??= afterGrace(clock, checkEveryMs, check);
    },
    stop() {
      watched.clear();
      cancel?.();
    },
  };
}
