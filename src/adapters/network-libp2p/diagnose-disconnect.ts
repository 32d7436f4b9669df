import type { Connection } from "@libp2p/interface";

import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";
import { isDirect, remoteHostOf } from "./relay/circuit-address.ts";
import { probeTcp } from "./tcp-probe.ts";

interface Deps {
  readonly clock: Clock;
  /** Whether there is a link again. */
  readonly isBack: () => boolean;
  /** Called once. `isThere` means that the peer may be redialled at once. */
  readonly lost: (isThere: boolean) => void;
  /** The peer's process is gone. */
  readonly dead: () => void;
}

/**
 * The addresses at which this node has seen the process behind a connection accept connections.
 * Only a refusal at one of these proves that the process is gone: a firewall or NAT may refuse
 * every connection to a running node.
 */
export interface KnownListeners {
  /** Checks, once each, the addresses that an inbound peer announces for the host it came from. */
  verify(connection: Connection | undefined, addresses: readonly string[]): void;
  behind(connection: Connection): Promise<readonly string[]>;
}

export function createKnownListeners(): KnownListeners {
  const probes = new WeakMap<Connection, Map<string, Promise<readonly string[]>>>();
  return {
    verify(connection, addresses) {
      if (!isDirect(connection) || connection.direction === "outbound") return;
      const probed = probes.get(connection) ?? new Map<string, Promise<readonly string[]>>();
      probes.set(connection, probed);
      const host = remoteHostOf(connection);
      for (const address of addresses) {
        if (address.split("/")[2] !== host || probed.has(address)) continue;
        probed.set(address, ifOpen(address));
      }
    },
    async behind(connection) {
      if (!isDirect(connection)) return [];
      if (connection.direction === "outbound") return [String(connection.remoteAddr)];
      const probed = probes.get(connection);
      return probed === undefined ? [] : (await Promise.all(probed.values())).flat();
    },
  };
}

async function ifOpen(address: string): Promise<readonly string[]> {
  return (await probeTcp([address])) === "open" ? [address] : [];
}

/** An exiting process closes its connections before its listener, so the probe is repeated. */
const againAfterMs = [50, 100, 200, 400, 800];

/**
 * Finds out what happened to the node behind a lost connection. A killed node refuses connections
 * at its `listeners`, and is then known to be dead.
 */
export async function diagnoseDisconnect(
  { clock, isBack, lost, dead }: Deps,
  listeners: Promise<readonly string[]>,
): Promise<void> {
  const places = await listeners;
  let probed = await probeTcp(places);
  if (isBack()) return;
  lost(probed === "open");
  for (const delayMs of againAfterMs) {
    if (probed !== "open") break;
    await sleep(clock, delayMs);
    if (isBack()) return;
    probed = await probeTcp(places);
  }
  if (probed === "refused" && !isBack()) dead();
}
