import { isForgettable, joinTokens, type AccessToken } from "../../core/access/access-token.ts";
import { canonicalBytes } from "../../core/canonical.ts";
import { hexOf, type Hash } from "../../core/ids.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts } from "../base/ports.ts";

/** The access tokens of the cluster, as far as this node knows them: all of them in memory. */
export interface Tokens {
  get(id: string): AccessToken | undefined;
  /** In the order of their ids. */
  all(): readonly AccessToken[];
  /**
   * Joins these with what is known here; resolves once that is on disk. @throws STORE_UNAVAILABLE
   */
  merge(tokens: readonly AccessToken[]): Promise<void>;
  /** Drops those that have long expired. */
  forget(): Promise<void>;
  /** The same at all nodes that know the same; undefined where there are none. */
  digest(): string | undefined;
  /** Takes in one that was read from disk. */
  load(token: AccessToken): void;
  reset(): void;
}

export function createTokens({ store, clock, hash }: EnginePorts): Tokens {
  const tokens = new Map<string, AccessToken>();
  const queue = createKeyedQueue<"absorb">();
  let digest: string | undefined;

  const all = (): readonly AccessToken[] =>
    [...tokens.values()].toSorted((a, b) => (a.id < b.id ? -1 : 1));

  function keep(token: AccessToken): void {
    tokens.set(token.id, token);
    digest = undefined;
  }

  async function merge(told: readonly AccessToken[]): Promise<void> {
    const wanted = told.filter((token) => !isForgettable(token, clock.now()));
    const joined = wanted.map((token) => joinTokens(tokens.get(token.id) ?? token, token));
    const news = joined.filter((token) => token !== tokens.get(token.id));
    if (news.length === 0) return;
    await store.write(
      news.map((token) => ({ kind: "put", table: "token", key: token.id, value: token })),
    );
    for (const token of news) keep(token);
  }

  return {
    get: (id) => tokens.get(id),
    all,
    // One after the other: what is joined must be what is on disk, or a revocation could be lost.
    merge: (told) => queue.run("absorb", () => merge(told)),
    async forget() {
      const old = all().filter((token) => isForgettable(token, clock.now()));
      if (old.length === 0) return;
      await store.write(old.map(({ id }) => ({ kind: "delete", table: "token", key: id })));
      for (const { id } of old) tokens.delete(id);
      digest = undefined;
    },
    digest() {
      if (tokens.size === 0) return undefined;
      return (digest ??= digestOf(hash, all()));
    },
    load: keep,
    reset() {
      tokens.clear();
      digest = undefined;
    },
  };
}

/** All else of a token never changes. */
function digestOf(hash: Hash, tokens: readonly AccessToken[]): string {
  const known = tokens.map(({ id, revoked }) => (revoked ? `${id}-` : id));
  return hexOf(hash(canonicalBytes(known)).subarray(0, 8));
}
