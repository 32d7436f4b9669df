import { Type } from "typebox";
import { Compile } from "typebox/compile";

import {
  keyringOf,
  newestGeneration,
  withJoinSecret,
  type Keyring,
} from "../../core/access/keyring.ts";
import { orUndefined } from "../../core/errors.ts";
import { hexOf, type Hash } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { keyring as keyringSchema } from "../records/keyring-schema.ts";
import type { JoinToken } from "./join-token.ts";

/** The cluster that a node belongs to. */
export interface Cluster {
  /** 32 hexadecimal digits, derived from the founding secret: {@link clusterOf}. */
  readonly id: string;
  /** The active secret: 32 random bytes. Anyone who has them can run commands on every member. */
  readonly secret: Uint8Array;
}

/** The contents of `cluster.json`. */
export interface KeptCluster extends Cluster {
  /** Multiaddrs of the nodes that it was told to join. */
  readonly seeds: readonly string[];
  /** Absent until the first rotation. */
  readonly keyring?: Keyring;
  /** The id that the node derived from a rotated secret, before a member sent it the real one. */
  readonly joinedAs?: string;
}

/** The cluster that a secret founds. The id is public: it reveals nothing about the secret. */
export function clusterOf(hash: Hash, secret: Uint8Array): Cluster {
  const named = Uint8Array.of(...new TextEncoder().encode("blanket/cluster\0"), ...secret);
  return { id: hash(named).slice(0, 32), secret };
}

export function keyringIn({ id, secret, keyring }: KeptCluster): Keyring {
  return keyring ?? keyringOf(id, { generation: 0, secret: hexOf(secret) });
}

export function withKeyring(cluster: KeptCluster, keyring: Keyring): KeptCluster {
  if (newestGeneration(keyring) === 0) return cluster;
  const joinedAs = keyring.cluster === cluster.id ? {} : { joinedAs: cluster.id };
  const secret = bytesOf(keyring.active.secret);
  return { ...cluster, ...joinedAs, id: keyring.cluster, secret, keyring };
}

/**
 * Returns the saved cluster, with its seeds, if the token's secret is or was one of its secrets.
 */
export function withJoinToken(
  hash: Hash,
  kept: KeptCluster | undefined,
  { secret, rotated }: { readonly secret: Uint8Array; readonly rotated?: JoinToken["rotated"] },
): KeptCluster {
  const id = rotated?.cluster ?? clusterOf(hash, secret).id;
  const given = { generation: rotated?.generation ?? 0, secret: hexOf(secret) };
  const isKnown = (cluster: KeptCluster): boolean =>
    [cluster.id, cluster.joinedAs].includes(id) ||
    keyringIn(cluster).secrets.some((each) => each.secret === given.secret);
  return kept !== undefined && isKnown(kept)
    ? withKeyring(kept, withJoinSecret(keyringIn(kept), given))
    : withKeyring({ id, secret, seeds: [] }, keyringOf(id, given));
}

/** Puts these addresses before the saved ones. */
export function withSeeds(cluster: KeptCluster, addresses: readonly string[]): KeptCluster {
  const seeds = [...new Set([...addresses, ...cluster.seeds])].slice(0, limits.seedsMax);
  return { ...cluster, seeds };
}

/** Parses 64 hexadecimal digits; undefined for anything else. */
export function parseSecret(text: string): Uint8Array | undefined {
  const digits = text.trim();
  return /^[0-9a-f]{64}$/i.test(digits) ? bytesOf(digits) : undefined;
}

function bytesOf(digits: string): Uint8Array {
  return Uint8Array.from({ length: 32 }, (_byte, index) =>
    Number.parseInt(digits.slice(2 * index, 2 * index + 2), 16),
  );
}

const shape = Compile(
  Type.Object({
    id: Type.String(),
    secret: Type.String(),
    seeds: Type.Array(Type.String(), { maxItems: limits.seedsMax }),
    keyring: Type.Optional(keyringSchema),
    joinedAs: Type.Optional(Type.String()),
  }),
);

/** The text of `cluster.json`. */
export function formatClusterFile({ id, secret, seeds, keyring, joinedAs }: KeptCluster): string {
  const content = { id, secret: hexOf(secret), seeds, keyring, joinedAs };
  return `${JSON.stringify(content, undefined, 2)}\n`;
}

/** Returns undefined if the file is damaged: the id and the secret must belong together. */
export function parseClusterFile(hash: Hash, text: string): KeptCluster | undefined {
  const content = orUndefined((): unknown => JSON.parse(text));
  if (!shape.Check(content)) return undefined;
  const { id, keyring } = content;
  const secret = parseSecret(content.secret);
  if (secret === undefined) return undefined;
  const isIntact =
    keyring === undefined
      ? clusterOf(hash, secret).id === id
      : keyring.cluster === id && keyring.active.secret === hexOf(secret);
  // The stored seeds may include the rotation line of a join token, which is no address.
  const seeds = content.seeds.filter((seed) => seed.startsWith("/"));
  return isIntact ? { ...content, secret, seeds } : undefined;
}
