import { randomBytes } from "node:crypto";
import { chmod, rm, stat } from "node:fs/promises";
import { join } from "node:path";

import { syncPath } from "../../archive/sync-path.ts";
import { peerIdText } from "../../config/node-id.ts";
import { assert, BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Log } from "../../ports/log.ts";
import { readIfThere, unusable, writeSynced } from "./data-file.ts";
import { publicKeyIn } from "./key-file.ts";

export interface Identity {
  readonly nodeId: NodeId;
  /** Also stored in the database, to detect a key and a database that do not belong together. */
  readonly storeId: string;
  /** True if the identity was created by this call. */
  readonly minted: boolean;
  /** Path of the private key, in libp2p's protobuf format. */
  readonly keyPath: string;
}

type Deps = { readonly log: Log };
type Place = { readonly dataDirectory: string };

/**
 * Loads the identity from a data directory. Creates one if there is none, or if a crash left only
 * one of its two files.
 * @throws STORE_UNREADABLE if a file exists but is invalid
 */
export async function loadIdentity({ log }: Deps, { dataDirectory }: Place): Promise<Identity> {
  const { keyPath, storeIdPath } = pathsIn(dataDirectory);
  const key = await readIfThere(keyPath);
  const stored = await readIfThere(storeIdPath);
  if (key === undefined || stored === undefined) return mintIdentity({ log }, { dataDirectory });
  const publicKey = publicKeyIn(key);
  if (publicKey === undefined) throw notWhatItShouldBe(keyPath, "a valid node key");
  const storeId = stored.toString("latin1").trim();
  if (!/^[0-9a-f]{32}$/.test(storeId)) throw notWhatItShouldBe(storeIdPath, "a valid store id");
  await closeToOthers(log, keyPath);
  return { nodeId: peerIdText(publicKey) as NodeId, storeId, minted: false, keyPath };
}

/**
 * Replaces the identity. The store id is deleted first and written last. Without it the identity
 * counts as absent, so a crash cannot pair a new key with an old database.
 * @throws STORE_UNREADABLE if the files cannot be written
 */
export async function mintIdentity({ log }: Deps, { dataDirectory }: Place): Promise<Identity> {
  const { keyPath, storeIdPath } = pathsIn(dataDirectory);
  // Imported lazily: loading takes 35 ms and is needed only for a new identity.
  const { generateKeyPair, privateKeyToProtobuf } = await import("@libp2p/crypto/keys");
  const { peerIdFromPrivateKey } = await import("@libp2p/peer-id");
  const privateKey = await generateKeyPair("Ed25519");
  const nodeId = peerIdText(privateKey.publicKey.raw) as NodeId;
  assert(
    nodeId === peerIdFromPrivateKey(privateKey).toString(),
    "the computed node id differs from libp2p's peer id",
  );
  const storeId = randomBytes(16).toString("hex");
  try {
    await rm(storeIdPath, { force: true });
    await syncPath(dataDirectory);
    await writeSynced(keyPath, privateKeyToProtobuf(privateKey));
    await syncPath(dataDirectory);
    await writeSynced(storeIdPath, Buffer.from(`${storeId}\n`));
    await syncPath(dataDirectory);
  } catch (error) {
    throw unusable(dataDirectory, "written", error);
  }
  log.info("created a new node identity", { node: nodeId });
  return { nodeId, storeId, minted: true, keyPath };
}

/** Makes the next `loadIdentity` create a new identity. @throws STORE_UNREADABLE */
export async function discardIdentity({ dataDirectory }: Place): Promise<void> {
  const { storeIdPath } = pathsIn(dataDirectory);
  try {
    await rm(storeIdPath, { force: true });
    await syncPath(dataDirectory);
  } catch (error) {
    throw unusable(storeIdPath, "deleted", error);
  }
}

function pathsIn(dataDirectory: string) {
  return { keyPath: join(dataDirectory, "node.key"), storeIdPath: join(dataDirectory, "store.id") };
}

async function closeToOthers(log: Log, keyPath: string): Promise<void> {
  try {
    const { mode } = await stat(keyPath);
    if ((mode & 0o077) === 0) return;
    await chmod(keyPath, 0o600);
    log.warn("the node key was accessible to other users; changed its mode to 0600", {
      path: keyPath,
    });
  } catch (error) {
    throw unusable(keyPath, "made private", error);
  }
}

function notWhatItShouldBe(path: string, what: string): BlanketError {
  return new BlanketError(
    "STORE_UNREADABLE",
    `${path} does not contain ${what}; restore the file, or delete it to give the node a new identity.`,
    { path },
  );
}
