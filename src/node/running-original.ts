import { findTwin } from "../adapters/network-libp2p/find-twin.ts";
import { keyringIn, type KeptCluster } from "../contract/config/cluster.ts";
import { peerAddressOf, showPeerAddress } from "../contract/config/peer-address.ts";
import { validSecrets } from "../core/access/keyring.ts";
import { BlanketError } from "../core/errors.ts";
import type { NodeId } from "../core/ids.ts";
import type { Clock } from "../ports/clock.ts";
import type { Store } from "../ports/store.ts";

interface Starting {
  readonly dataDirectory: string;
  readonly nodeId: NodeId;
  readonly privateKey: Uint8Array;
  readonly cluster: KeptCluster;
}

/**
 * Refuses to start a copy of a data directory while the original runs at the addresses that the
 * copy remembers. It must run before the keeper and the network start: the copy would run the same
 * tasks, and its higher boot number would make the peers reject the original.
 * @throws IDENTITY_OVER
 */
export async function assertNoRunningOriginal(
  { clock, store }: { readonly clock: Clock; readonly store: Store },
  { dataDirectory, nodeId, privateKey, cluster }: Starting,
): Promise<void> {
  const own = (await store.get("member", nodeId))?.member;
  if (own === undefined) return;
  const secrets = validSecrets(keyringIn(cluster));
  const twin = await findTwin(clock, { privateKey, secrets, addresses: own.addresses });
  if (twin === undefined) return;
  // The next start gets a new identity, and checks that its name is free.
  await store.write([
    { kind: "put", table: "meta", key: "corrupted", value: 1 },
    { kind: "delete", table: "meta", key: "name" },
  ]);
  const address = showPeerAddress(peerAddressOf(twin));
  throw new BlanketError(
    "IDENTITY_OVER",
    `${dataDirectory} is a copy of the data directory of ${own.name}, which is running at ${address} with the same key; start the copy again with another --name to join with a new identity.`,
    { dataDirectory, address },
  );
}
