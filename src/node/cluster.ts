import { getRandomValues } from "node:crypto";
import { join } from "node:path";

import { clusterOf, type Cluster, type KeptCluster } from "../contract/config/cluster.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { formatJoinToken } from "../contract/config/join-token.ts";
import { reachableAddresses } from "../contract/config/peer-address.ts";
import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import type { TableName } from "../core/stored-tables.ts";
import type { Log } from "../ports/log.ts";
import type { Store, StoreOperation } from "../ports/store.ts";
import { readClusterFile, writeClusterFile } from "./cluster-file.ts";
import { hasTasks } from "./has-tasks.ts";
import { sha256 } from "./sha256.ts";

/**
 * The cluster of a data directory: the one that is to be joined, else the one that it is in, else a
 * new one. It stands in `cluster.json`, so that the next start needs no flags. A store that holds
 * tasks stays in its cluster; where that file was lost, it can go back there.
 * @throws CLUSTER_FOREIGN, CONFIG_INVALID for addresses without a secret, STORE_UNREADABLE
 */
export async function claimCluster(
  { log }: { readonly log: Log },
  config: Pick<NodeConfig, "dataDirectory" | "join" | "secret">,
  store: Store,
): Promise<KeptCluster> {
  const { dataDirectory } = config;
  const path = join(dataDirectory, "cluster.json");
  const kept = await readClusterFile(path);
  const known = config.join.secret ?? config.secret ?? kept?.secret;
  const claimed = withSeeds(
    clusterOf(sha256, known ?? newSecret(config.join.addresses)),
    config.join.addresses,
    kept,
  );
  const [inside, lost] = await store.getMany("meta", ["cluster", "lostCluster"]);
  const before = inside ?? kept?.id;
  const holdsTasks = before !== claimed.id && (await hasTasks(store));
  if (known !== undefined && holdsTasks && claimed.id !== lost) throw foreign(dataDirectory);
  // The store first: a file that names a cluster is never beside a store that knows of none.
  if (inside !== claimed.id) {
    await enterCluster({ log, store }, { before, now: claimed.id, lost, holdsTasks });
  }
  if (kept?.id !== claimed.id) await writeClusterFile(path, claimed);
  return claimed;
}

async function enterCluster(
  { log, store }: { readonly log: Log; readonly store: Store },
  cluster: {
    readonly before: string | number | undefined;
    readonly now: string;
    /** The one that the tasks are from, where its secret was lost before. */
    readonly lost: string | number | undefined;
    readonly holdsTasks: boolean;
  },
): Promise<void> {
  const { before, now, lost, holdsTasks } = cluster;
  const isChanged = before !== undefined && before !== now;
  if (isChanged) log.warn("this node changes its cluster", { before, now });
  const operations: StoreOperation[] = [{ kind: "put", table: "meta", key: "cluster", value: now }];
  // Tasks that come along need the votes on them, and the members who have the others.
  if (isChanged && holdsTasks) {
    operations.push({ kind: "put", table: "meta", key: "lostCluster", value: lost ?? before });
  } else if (isChanged) operations.push(...(await formerCluster(store)));
  await store.write(operations);
}

/** Which tables are a cluster's; the others are the node's own, wherever it is. */
const isOfCluster: Readonly<Record<TableName, boolean>> = {
  meta: false,
  task: true,
  register: true,
  journal: false,
  gone: true,
  worker: false,
  draft: true,
  pending: true,
  member: true,
  token: true,
};

/** What a store without tasks still knows of the cluster that it leaves. */
async function formerCluster(store: Store): Promise<readonly StoreOperation[]> {
  // Without `storeId` the node has a new identity: the old one has voted there, and forgets it.
  const keys = ["synced", "keysSealed", "name", "storeId", "lostCluster"];
  const deletions: StoreOperation[] = keys.map((key) => {
    return { kind: "delete", table: "meta", key };
  });
  for (const table of Object.keys(isOfCluster) as TableName[]) {
    if (!isOfCluster[table]) continue;
    for await (const { key } of store.scan(table)) deletions.push({ kind: "delete", table, key });
  }
  return deletions;
}

/** Seeds from before count on where it is the same cluster. */
function withSeeds(
  cluster: Cluster,
  addresses: readonly string[],
  kept: KeptCluster | undefined,
): KeptCluster {
  const more = kept?.id === cluster.id ? kept.seeds : [];
  return { ...cluster, seeds: [...new Set([...addresses, ...more])].slice(0, limits.seedsMax) };
}

/** The word that lets other machines join; `addresses` are multiaddrs of members. */
export function joinToken({ secret }: Cluster, addresses: readonly string[]): string {
  return formatJoinToken(sha256, { secret, addresses: reachableAddresses(addresses) });
}

/** For a cluster of its own. @throws CONFIG_INVALID where others were to be joined */
function newSecret(addresses: readonly string[]): Uint8Array {
  if (addresses.length === 0) return getRandomValues(new Uint8Array(32));
  throw new BlanketError(
    "CONFIG_INVALID",
    "--join names a node and no secret; use the token that `blanket token` prints there, or give the secret with --secret-file.",
    { setting: "--join" },
  );
}

function foreign(dataDirectory: string): BlanketError {
  return new BlanketError(
    "CLUSTER_FOREIGN",
    `${dataDirectory} holds tasks of another cluster; leave out --join and the secret to go on there, or name a new directory with --data to join.`,
    { dataDirectory },
  );
}
