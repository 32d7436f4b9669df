import { chmod, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { unusable, writeSynced } from "../adapters/identity-libp2p/data-file.ts";
import { syncPath } from "../archive/sync-path.ts";
import {
  formatClusterFile,
  keyringIn,
  parseClusterFile,
  withKeyring,
  type KeptCluster,
} from "../contract/config/cluster.ts";
import { BlanketError, errnoOf } from "../core/errors.ts";
import type { KeyringStore } from "../ports/keyring.ts";
import { sha256 } from "./sha256.ts";

export interface ClusterHome {
  readonly dataDirectory: string;
  /** Nothing is written: the node never restarts, and a kill would leave the secret behind. */
  readonly isTemporary?: boolean;
}

export function clusterFilePath(dataDirectory: string): string {
  return join(dataDirectory, "cluster.json");
}

/** The KeyringStore port on `cluster.json`, starting from the cluster that the node has claimed. */
export function createKeyringFile(home: ClusterHome, claimed: KeptCluster): KeyringStore {
  let kept = claimed;
  return {
    read: () => keyringIn(kept),
    async write(keyring) {
      const next = withKeyring(kept, keyring);
      await writeClusterFile(home, next);
      kept = next;
    },
  };
}

/** Returns undefined if `cluster.json` does not exist. @throws STORE_UNREADABLE */
export async function readClusterFile(path: string): Promise<KeptCluster | undefined> {
  let text: string;
  try {
    text = await readFile(path, "utf8");
    // A file restored from a backup may be readable by other users.
    await chmod(path, 0o600);
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return undefined;
    throw unusable(path, "read", error);
  }
  const kept = parseClusterFile(sha256, text);
  if (kept !== undefined) return kept;
  throw new BlanketError(
    "STORE_UNREADABLE",
    `${path} is not a valid cluster file; restore it, or delete it and join the cluster again.`,
    { path },
  );
}

/** Writes atomically, with mode 0600. @throws STORE_UNREADABLE */
export async function writeClusterFile(home: ClusterHome, cluster: KeptCluster): Promise<void> {
  if (home.isTemporary) return;
  const path = clusterFilePath(home.dataDirectory);
  try {
    await writeSynced(path, formatClusterFile(cluster));
    await syncPath(dirname(path));
  } catch (error) {
    throw unusable(path, "written", error);
  }
}
