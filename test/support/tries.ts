import type { TaskId } from "../../src/core/ids.ts";
import { murmur3 } from "../../src/core/reconcile/murmur.ts";
import { createDigestTrie, type DigestTrie } from "../../src/core/reconcile/trie.ts";

/** Spread as evenly as hashes are. */
export function idOf(n: number): TaskId {
  const hex = (murmur3([n], 0) >>> 0).toString(16).padStart(8, "0");
  return `${hex}-0000-8000-8000-${n.toString(16).padStart(12, "0")}` as TaskId;
}

export function trieOf(from: number, to: number): DigestTrie {
  const trie = createDigestTrie();
  for (let n = from; n < to; n += 1) trie.put(idOf(n), { high: murmur3([n], 1), low: n });
  return trie;
}
