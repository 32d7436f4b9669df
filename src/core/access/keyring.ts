// The cluster secrets that a node knows (docs/protocol.md#rotating-the-secret). A keyring only
// grows: merging is commutative, associative and idempotent, so concurrent rotations converge.

import { limits } from "../limits.ts";

export interface ClusterSecret {
  /** 0 for the secret that founded the cluster. Each rotation takes a higher number. */
  readonly generation: number;
  /** 64 hexadecimal digits. */
  readonly secret: string;
}

export interface Keyring {
  /** The cluster's id, which rotations do not change. */
  readonly cluster: string;
  /** Used for inbound handshakes, join tokens and encryption. */
  readonly active: ClusterSecret;
  /** The oldest secret that is valid in a handshake. Never newer than `active`. */
  readonly oldestValid: ClusterSecret;
  /** Newest first. Those older than `oldestValid` are kept only to decrypt stored values. */
  readonly secrets: readonly ClusterSecret[];
}

export function keyringOf(cluster: string, secret: ClusterSecret): Keyring {
  return { cluster, active: secret, oldestValid: secret, secrets: [secret] };
}

/** Concurrent rotations can take the same generation. The secret breaks the tie. */
function compareSecrets(a: ClusterSecret, b: ClusterSecret): number {
  return a.generation - b.generation || Number(a.secret > b.secret) - Number(a.secret < b.secret);
}

function newer(a: ClusterSecret, b: ClusterSecret): ClusterSecret {
  return compareSecrets(a, b) >= 0 ? a : b;
}

/**
 * A node that was given a rotated secret without a join token takes it for a founding secret. The
 * merge corrects its generation and its cluster id.
 */
export function mergeKeyrings(a: Keyring, b: Keyring): Keyring {
  const order = compareSecrets(a.active, b.active) || (a.cluster > b.cluster ? 1 : -1);
  const { cluster, active } = order > 0 ? a : b;
  const secrets = [...a.secrets, ...b.secrets]
    .toSorted((x, y) => compareSecrets(y, x))
    .filter(({ secret }, at, all) => all.findIndex((other) => other.secret === secret) === at)
    .filter(({ secret }, at) => at < limits.clusterSecretsMax || secret === active.secret);
  return { cluster, active, oldestValid: newer(a.oldestValid, b.oldestValid), secrets };
}

/** Step 1 of a rotation: the node can dial a member that has switched to `next`. */
export function withStored(ring: Keyring, next: ClusterSecret): Keyring {
  return mergeKeyrings(ring, { ...ring, secrets: [next] });
}

/** Step 2: only nodes that have `next` can dial this one. */
export function withActive(ring: Keyring, next: ClusterSecret): Keyring {
  return mergeKeyrings(ring, { ...ring, active: next, secrets: [next] });
}

/** Step 3: no older secret is valid. */
export function withOlderRevoked(ring: Keyring, next: ClusterSecret): Keyring {
  return mergeKeyrings(ring, keyringOf(ring.cluster, next));
}

/**
 * Applies the join token with which a member was started. An outdated token changes nothing, since
 * it often stays in a unit file. An unknown one replaces the node's secrets, even newer ones: those
 * come from a rotation on the other side of a partition.
 */
export function withJoinSecret(ring: Keyring, given: ClusterSecret): Keyring {
  const known = ring.secrets.find(({ secret }) => secret === given.secret);
  if (known !== undefined) {
    return compareSecrets(known, ring.active) > 0 ? withOlderRevoked(ring, known) : ring;
  }
  const isFull = ring.secrets.length >= limits.clusterSecretsMax;
  const isForgotten = isFull && ring.secrets.every((each) => compareSecrets(given, each) < 0);
  if (given.generation === 0 || isForgotten) return ring;
  const former = ring.secrets.map((each) =>
    compareSecrets(each, given) > 0 ? { ...each, generation: 0 } : each,
  );
  const joined = keyringOf(ring.cluster, given);
  return mergeKeyrings(joined, { ...joined, secrets: former });
}

/** The secrets for handshakes, the active one first. There are several only during a rotation. */
export function validSecrets(ring: Keyring): readonly string[] {
  const valid = ring.secrets.filter((each) => compareSecrets(each, ring.oldestValid) >= 0);
  return knownSecrets({ ...ring, secrets: valid });
}

/** All secrets, the active one first. */
export function knownSecrets({ active, secrets }: Keyring): readonly string[] {
  return [...new Set([active, ...secrets].map(({ secret }) => secret))];
}

export function newestGeneration({ secrets }: Keyring): number {
  return secrets[0]?.generation ?? 0;
}
