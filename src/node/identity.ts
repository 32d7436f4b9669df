import {
  loadIdentity,
  mintIdentity,
  type Identity,
} from "../adapters/identity-libp2p/identity-libp2p.ts";
import type { NodeId } from "../core/ids.ts";
import type { Log } from "../ports/log.ts";
import type { Store } from "../ports/store.ts";

/**
 * Loads the node's identity, or creates a new one if the database may be missing its votes: a node
 * that forgot a vote must never vote again. That is the case if the database is new, belongs to
 * another identity (a restored backup or a moved key file), has lost synced records, or has a
 * damaged store id or boot counter. History is kept, and open tasks whose only voter was the old
 * identity become HELD.
 */
export async function claimIdentity(
  deps: { readonly log: Log; readonly store: Store },
  dataDirectory: string,
): Promise<Identity> {
  const { store, log } = deps;
  const found = await loadIdentity({ log }, { dataDirectory });
  const [inside] = await store.getMany("meta", ["storeId", "boot"]);
  const { corrupted, damaged } = store.status();
  if (inside === found.storeId && !corrupted && damaged === 0) return found;
  await noteFormerId(store, found);
  const identity = found.minted ? found : await mintIdentity({ log }, { dataDirectory });
  if (!found.minted) {
    log.warn("the database is new, damaged or does not match the node key; using a new identity", {
      node: identity.nodeId,
      before: found.nodeId,
    });
  }
  await store.write([
    { kind: "put", table: "meta", key: "storeId", value: identity.storeId },
    { kind: "delete", table: "meta", key: "corrupted" },
    // The boot counter belongs to the old identity.
    { kind: "delete", table: "meta", key: "boot" },
  ]);
  return identity;
}

/** The identity that this one replaced, until the cluster has said whether it was removed. */
export async function readFormerId(store: Store): Promise<NodeId | undefined> {
  return (await store.get("meta", "formerId")) as NodeId | undefined;
}

/** A missing identity was discarded on purpose. An id that is still noted is the one peers know. */
async function noteFormerId(store: Store, { minted, nodeId }: Identity): Promise<void> {
  if (minted) return store.write([{ kind: "delete", table: "meta", key: "formerId" }]);
  const value = (await readFormerId(store)) ?? nodeId;
  await store.write([{ kind: "put", table: "meta", key: "formerId", value }]);
}
