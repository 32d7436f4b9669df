import { Type } from "typebox";
import { Compile } from "typebox/compile";

import { hexOf, type Hash } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";

/** The cluster that a node belongs to. */
export interface Cluster {
  /** 32 hexadecimal digits, computed from the secret: {@link clusterOf}. */
  readonly id: string;
  /** 32 random bytes: whoever has them is a member, and runs commands on all others. */
  readonly secret: Uint8Array;
}

/** What a node keeps of its cluster from one start to the next. */
export interface KeptCluster extends Cluster {
  /** Multiaddrs of the nodes that it was told to join. */
  readonly seeds: readonly string[];
}

/**
 * The cluster of a secret. Its id may be shown to anybody: it says nothing of 32 random bytes, and
 * whoever has them knows it, so that no node need be told.
 */
export function clusterOf(hash: Hash, secret: Uint8Array): Cluster {
  const named = Uint8Array.of(...new TextEncoder().encode("blanket/cluster\0"), ...secret);
  return { id: hexOf(hash(named).subarray(0, 16)), secret };
}

/** A secret as people keep it, 64 hexadecimal digits; undefined where it is none. */
export function parseSecret(text: string): Uint8Array | undefined {
  const digits = text.trim();
  if (!/^[0-9a-f]{64}$/i.test(digits)) return undefined;
  return Uint8Array.from({ length: 32 }, (_byte, index) =>
    Number.parseInt(digits.slice(2 * index, 2 * index + 2), 16),
  );
}

const shape = Compile(
  Type.Object({
    id: Type.String(),
    secret: Type.String(),
    seeds: Type.Array(Type.String(), { maxItems: limits.seedsMax }),
  }),
);

/** The text of `cluster.json`. */
export function formatClusterFile({ id, secret, seeds }: KeptCluster): string {
  return `${JSON.stringify({ id, secret: hexOf(secret), seeds }, undefined, 2)}\n`;
}

/** What `cluster.json` says; undefined where it is damaged: the id must be that of the secret. */
export function parseClusterFile(hash: Hash, text: string): KeptCluster | undefined {
  let content: unknown;
  try {
    content = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (!shape.Check(content)) return undefined;
  const secret = parseSecret(content.secret);
  if (secret === undefined) return undefined;
  const cluster = clusterOf(hash, secret);
  return cluster.id === content.id ? { ...cluster, seeds: content.seeds } : undefined;
}
