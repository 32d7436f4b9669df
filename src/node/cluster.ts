import { getRandomValues } from "node:crypto";

import { schemaVersion } from "../adapters/store-level/schema-version.ts";
import {
  clusterOf,
  keyringIn,
  withJoinToken,
  withSeeds,
  type KeptCluster,
} from "../contract/config/cluster.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { formatJoinToken } from "../contract/config/join-token.ts";
import {
  isLoopbackAddress,
  peerAddressOf,
  reachableAddresses,
} from "../contract/config/peer-address.ts";
import { sameData } from "../core/compare.ts";
import { BlanketError } from "../core/errors.ts";
import type { NodeAddresses } from "../core/gang/hosts.ts";
import { hexOf } from "../core/ids.ts";
import { limits } from "../core/limits.ts";
import { isLoopback } from "../core/membership/addresses.ts";
import type { TableName } from "../core/store/tables.ts";
import type { Log } from "../ports/log.ts";
import type { Store, StoreOperation } from "../ports/store.ts";
import {
  clusterFilePath,
  type ClusterHome,
  readClusterFile,
  writeClusterFile,
} from "./cluster-file.ts";
import { hasTasks } from "./has-tasks.ts";
import { sha256 } from "./sha256.ts";

/**
 * Chooses the node's cluster: the one to join, else the current one, else a new one. The result is
 * saved in `cluster.json`, so the next start needs no flags. A store that holds tasks cannot join
 * another cluster, but can rejoin its own if that file was lost.
 * @throws CLUSTER_FOREIGN, CONFIG_INVALID for addresses without a secret, STORE_UNREADABLE
 */
export async function claimCluster(
  { log }: { readonly log: Log },
  config: ClusterHome & Pick<NodeConfig, "join" | "secret">,
  store: Store,
): Promise<KeptCluster> {
  const { dataDirectory } = config;
  const kept = await readClusterFile(clusterFilePath(dataDirectory));
  const known = config.join.secret ?? config.secret ?? kept?.secret;
  const claimed = withSeeds(chooseCluster(log, config, kept), config.join.addresses);
  const [inside, lost] = await store.getMany("meta", ["cluster", "lostCluster"]);
  const before = inside === undefined || inside === kept?.joinedAs ? kept?.id : inside;
  const holdsTasks = before !== claimed.id && (await hasTasks(store));
  if (known !== undefined && holdsTasks && claimed.id !== lost) throw foreign(dataDirectory);
  // Write the store first, so the file never names a cluster that the store does not know.
  if (inside !== claimed.id) {
    await enterCluster({ log, store }, { before, now: claimed.id, lost, holdsTasks });
  }
  if (kept === undefined || !sameData(keyringIn(kept), keyringIn(claimed)))
    await writeClusterFile(config, claimed);
  return claimed;
}

function chooseCluster(
  log: Log,
  config: Pick<NodeConfig, "join" | "secret">,
  kept: KeptCluster | undefined,
): KeptCluster {
  const { addresses, rotated } = config.join;
  const secret = config.join.secret ?? config.secret;
  if (secret === undefined)
    return kept ?? { ...clusterOf(sha256, newSecret(addresses)), seeds: [] };
  const chosen = withJoinToken(sha256, kept, { secret, rotated });
  if (hexOf(chosen.secret) !== hexOf(secret)) {
    log.info("the configured join token or secret was rotated; using the one in cluster.json");
  }
  return chosen;
}

async function enterCluster(
  { log, store }: { readonly log: Log; readonly store: Store },
  cluster: {
    readonly before: string | number | undefined;
    readonly now: string;
    /** The cluster that the tasks came from, if its secret was lost earlier. */
    readonly lost: string | number | undefined;
    readonly holdsTasks: boolean;
  },
): Promise<void> {
  const { before, now, lost, holdsTasks } = cluster;
  const isChanged = before !== undefined && before !== now;
  if (isChanged) log.warn("this node is switching to another cluster", { before, now });
  const operations: StoreOperation[] = [{ kind: "put", table: "meta", key: "cluster", value: now }];
  // If tasks are kept, also keep their votes and the members that hold the other votes.
  if (isChanged && holdsTasks) {
    operations.push({ kind: "put", table: "meta", key: "lostCluster", value: lost ?? before });
  } else if (isChanged) operations.push(...(await formerCluster(store)));
  await store.write(operations);
}

/** True for tables that belong to the cluster. The others belong to the node. */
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
  summary: true,
  changed: true,
  hours: true,
};

/** Deletions that clear the previous cluster's data from a store without tasks. */
async function formerCluster(store: Store): Promise<readonly StoreOperation[]> {
  // Deleting `storeId` forces a new identity, because the old one's votes are being erased.
  const keys = ["synced", "keysSealed", "name", "storeId", "lostCluster", "isolation"];
  const deletions: StoreOperation[] = keys.map((key) => {
    return { kind: "delete", table: "meta", key };
  });
  for (const table of Object.keys(isOfCluster) as TableName[]) {
    if (!isOfCluster[table]) continue;
    for await (const { key } of store.scan(table)) deletions.push({ kind: "delete", table, key });
  }
  return [...deletions, { kind: "put", table: "meta", key: "schema", value: schemaVersion }];
}

/** `own` has the multiaddrs of this node. */
export function joinToken(
  { id, secret, keyring }: Omit<KeptCluster, "seeds">,
  own: readonly string[],
  others: readonly NodeAddresses[] = [],
): string {
  const generation = keyring?.active.generation ?? 0;
  const rotated = generation === 0 ? {} : { rotated: { cluster: id, generation } };
  return formatJoinToken(sha256, { secret, addresses: seedsOf(own, others), ...rotated });
}

/** This node's addresses, then the best one of each other member, then their second best. */
function seedsOf(own: readonly string[], others: readonly NodeAddresses[]): readonly string[] {
  const first = reachableAddresses(own).slice(0, limits.peerAddressesMax);
  const isLocal = first.every(isLoopbackAddress);
  const all = [own, ...others.map(({ announced }) => announced)].flat();
  const ranked = others.flatMap(({ announced, connected = "" }) => {
    const isConnected = (address: string): boolean => peerAddressOf(address).host === connected;
    return reachableAddresses(announced)
      .filter((each) => !isLoopbackAddress(each) || (isLocal && isLoopback(connected)))
      // An address that several machines have, such as a container bridge's, leads to none.
      .filter((each) => all.indexOf(each) === all.lastIndexOf(each))
      .toSorted((a, b) => Number(isConnected(b)) - Number(isConnected(a)))
      .map((address, rank) => ({ address, rank }));
  });
  const rest = ranked.toSorted((a, b) => a.rank - b.rank).map(({ address }) => address);
  return [...first, ...rest].slice(0, limits.tokenAddressesMax);
}

/** Creates the secret of a new cluster. @throws CONFIG_INVALID if `--join` gave addresses */
function newSecret(addresses: readonly string[]): Uint8Array {
  if (addresses.length === 0) return getRandomValues(new Uint8Array(32));
  throw new BlanketError(
    "CONFIG_INVALID",
    "--join has an address but no cluster secret; use the join token that `blanket token` prints on that node, or pass the secret with --secret-file.",
    { setting: "--join" },
  );
}

function foreign(dataDirectory: string): BlanketError {
  return new BlanketError(
    "CLUSTER_FOREIGN",
    `${dataDirectory} holds tasks of another cluster; omit --join and the secret to stay in that cluster, or use a new --data directory to join this one.`,
    { dataDirectory },
  );
}
