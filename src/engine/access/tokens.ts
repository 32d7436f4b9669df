import { isForgettable, joinTokens, type AccessToken } from "../../core/access/access-token.ts";
import { impliedRevocations } from "../../core/access/sign-in-link.ts";
import { canonicalText } from "../../core/canonical.ts";
import type { Hash } from "../../core/ids.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts } from "../base/ports.ts";

/** This node's copy of the cluster's access tokens, all held in memory. */
export interface Tokens {
  get(id: string): AccessToken | undefined;
  /** Sorted by id. */
  all(): readonly AccessToken[];
  /** In no particular order. */
  where(matches: (token: AccessToken) => boolean): readonly AccessToken[];
  /**
   * Also revokes the tokens from the links of revoked tokens, whichever this node learns first.
   * Resolves once the result is on disk. @throws STORE_UNAVAILABLE
   */
  merge(tokens: readonly AccessToken[]): Promise<void>;
  /** Deletes tokens that expired more than a day ago, both at `time` and by this node's clock. */
  forget(time: number): Promise<void>;
  /** Equal on nodes that have the same tokens. Undefined if there are none. */
  digest(): string | undefined;
  /** Restores a token that was read from disk. */
  load(token: AccessToken): void;
  reset(): void;
}

export function createTokens({ store, clock, hash }: EnginePorts): Tokens {
  const tokens = new Map<string, AccessToken>();
  const queue = createKeyedQueue<"merge">();
  let digest: string | undefined;

  const all = (): readonly AccessToken[] =>
    [...tokens.values()].toSorted((a, b) => (a.id < b.id ? -1 : 1));

  function remember(token: AccessToken): void {
    tokens.set(token.id, token);
    digest = undefined;
  }

  async function merge(received: readonly AccessToken[]): Promise<void> {
    // A token that is kept must learn of its revocation, because this clock may be wrong.
    const wanted = received.filter(
      (token) => tokens.has(token.id) || !isForgettable(token, clock.now()),
    );
    const next = new Map(tokens);
    for (const token of wanted) next.set(token.id, joinTokens(next.get(token.id) ?? token, token));
    for (const token of impliedRevocations([...next.values()])) next.set(token.id, token);
    const changed = [...next.values()].filter((token) => token !== tokens.get(token.id));
    if (changed.length === 0) return;
    await store.write(
      changed.map((token) => ({ kind: "put", table: "token", key: token.id, value: token })),
    );
    for (const token of changed) remember(token);
  }

  return {
    get: (id) => tokens.get(id),
    all,
    where: (matches) => [...tokens.values()].filter(matches),
    // Serialized: each merge must start from the stored state, or it could undo a revocation.
    merge: (received) => queue.run("merge", () => merge(received)),
    async forget(time) {
      const now = Math.min(time, clock.now());
      const expired = all().filter((token) => isForgettable(token, now));
      if (expired.length === 0) return;
      await store.write(expired.map(({ id }) => ({ kind: "delete", table: "token", key: id })));
      for (const { id } of expired) tokens.delete(id);
      digest = undefined;
    },
    digest() {
      if (tokens.size === 0) return undefined;
      return (digest ??= digestOf(hash, all()));
    },
    load: remember,
    reset() {
      tokens.clear();
      digest = undefined;
    },
  };
}

/** Covers only the id and the revoked flag, so that it is the same in every release. */
function digestOf(hash: Hash, tokens: readonly AccessToken[]): string {
  const known = tokens.map(({ id, revoked }) => (revoked ? `${id}-` : id));
  return hash(canonicalText(known)).slice(0, 16);
}
