import { createHash } from "node:crypto";

import type { PeerDiscovery, Startable } from "@libp2p/interface";
import type { MulticastDNSComponents } from "@libp2p/mdns";

/**
 * Finds members on the local network by multicast DNS. The service name is derived from the active
 * cluster secret and does not reveal it.
 */
export interface LocalDiscovery {
  readonly create: (components: MulticastDNSComponents) => PeerDiscovery;
  /** Moves to the service name of the active secret, if that has changed. */
  refresh(): void;
}

/** The parts of the pinned version's class that its interface omits. */
type Mdns = PeerDiscovery & Startable & { serviceTag: string; isStarted(): boolean };

export async function localDiscovery(
  activeSecret: () => string,
  onFound: (peer: string, addresses: readonly string[]) => void,
): Promise<LocalDiscovery> {
  const { mdns } = await import("@libp2p/mdns");
  let discovery: Mdns | undefined;

  function serviceTag(): string {
    const hash = createHash("sha256").update("blanket/mdns\0").update(activeSecret(), "hex");
    return `_blanket-${hash.digest("hex").slice(0, 16)}._udp.local`;
  }

  /** The periodic query keeps the name with which it was started. */
  async function restart(running: Mdns): Promise<void> {
    await running.stop();
    await running.start();
  }

  return {
    create(components) {
      discovery = mdns({ serviceTag: serviceTag() })(components) as Mdns;
      discovery.addEventListener("peer", ({ detail }) => {
        onFound(detail.id.toString(), detail.multiaddrs.map(String));
      });
      return discovery;
    },
    refresh() {
      if (discovery === undefined || discovery.serviceTag === serviceTag()) return;
      discovery.serviceTag = serviceTag();
      if (discovery.isStarted()) void restart(discovery);
    },
  };
}
