import { quorum } from "../../../src/core/register/value.ts";
import type { ExpectedBlob, StoredBlob } from "../../../src/ports/files.ts";
import { type Cluster, holderOf } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";

/**
 * A new task's uploads are on a quorum of its voters (I8). Any epoch counts, because a keyed task
 * can move before it is acknowledged. A voter that has lost its disk or its key may have had them.
 */
export function uploadsFault(
  cluster: Cluster,
  machine: Machine,
  id: string,
  hashes: readonly string[],
): string | undefined {
  const chain = machine.disk().get("task", id)?.chain ?? [];
  const isOnQuorum = (sha256: string): boolean =>
    chain.some(({ voters }) => {
      const holders = voters
        .map((voter) => holderOf(cluster, voter))
        .filter((voter) => voter === undefined || voter.files().blobs().includes(sha256));
      return holders.length >= quorum(voters.length);
    });
  const lacked = hashes.find((sha256) => !isOnQuorum(sha256));
  return lacked && `no majority of its voters has its upload ${lacked} (I8)`;
}

/** A transfer that reaches its end has the right bytes, however often it was resumed. */
export function transferFault(expected: ExpectedBlob, blob: StoredBlob): string | undefined {
  if (blob.sha256 === expected.sha256) return undefined;
  return `it began at byte ${expected.offset}, and has the hash ${blob.sha256}`;
}
