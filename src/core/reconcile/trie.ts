import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Branch } from "../peer/rpc.ts";
import { digestText, type Digest } from "./digest.ts";
import { createIdTable, type IdTable, withRoom } from "./id-table.ts";

/**
 * A Merkle trie of the task records on this node's disk, keyed by the hexadecimal digits of their
 * ids. Each branch has a count and the XOR of all digests below it, and anti-entropy descends into
 * the branches that differ. XOR is reversible, so unlike a hash of hashes it makes updates O(1).
 *
 * Insert only records that are on disk, or two nodes could appear to be in sync when they are not.
 * @see DeCandia et al., "Dynamo", 2007, section 4.7
 */
export interface DigestTrie {
  /** Inserts or replaces the task's digest. */
  put(id: TaskId, digest: Digest): void;
  /** A faster `put` for an id that is absent. */
  putNew(id: TaskId, digest: Digest): void;
  /** Returns whether the task was present. */
  remove(id: TaskId): boolean;
  digestOf(id: TaskId): Digest | undefined;
  /** The Merkle root, as sixteen hexadecimal digits. */
  root(): string;
  /**
   * The subtree at an id prefix: its tasks, unordered, if there are at most
   * `limits.branchTasksMax`, and otherwise the sixteen children of {@link prefixesBelow}.
   */
  branch(prefix: string): Branch;
  size(): number;
  clear(): void;
}

interface Sum {
  count: number;
  high: number;
  low: number;
}

interface State {
  readonly ids: IdTable;
  /** Two words for each slot of `ids`. */
  digests: Int32Array;
  /** By the first `bucketDigits` digits of the ids. */
  readonly buckets: (Sum | undefined)[];
  readonly root: Sum;
}

/**
 * Only the root, which is sent with every ping, and this level are stored. Levels in between are
 * computed from up to 256 buckets, and lower levels from the tasks below them (about 15 in the next
 * level if there are 1,000,000 tasks).
 */
const bucketDigits = 3;

export function createDigestTrie(): DigestTrie {
  let state = emptyState();
  return {
    put(id, digest) {
      const slot = state.ids.find(id);
      if (slot >= 0) change(state, id, -1, digestAt(state, slot));
      set(state, slot < 0 ? state.ids.add(id) : slot, id, digest);
    },
    putNew: (id, digest) => set(state, state.ids.add(id), id, digest),
    remove(id) {
      const slot = state.ids.find(id);
      if (slot < 0) return false;
      change(state, id, -1, digestAt(state, slot));
      state.ids.remove(slot);
      return true;
    },
    digestOf(id) {
      const slot = state.ids.find(id);
      return slot < 0 ? undefined : digestAt(state, slot);
    },
    root: () => digestText(state.root),
    branch: (prefix) => branch(state, prefix),
    size: () => state.root.count,
    clear() {
      state = emptyState();
    },
  };
}

function emptyState(): State {
  return {
    ids: createIdTable(),
    digests: new Int32Array(0),
    buckets: Array.from<Sum | undefined>({ length: 16 ** bucketDigits }),
    root: { count: 0, high: 0, low: 0 },
  };
}

function set(state: State, slot: number, id: TaskId, digest: Digest): void {
  change(state, id, 1, digest);
  state.digests = withRoom(state.digests, slot * 2 + 2);
  state.digests[slot * 2] = digest.high;
  state.digests[slot * 2 + 1] = digest.low;
}

function digestAt({ digests }: State, slot: number): Digest {
  return { high: digests[slot * 2] ?? 0, low: digests[slot * 2 + 1] ?? 0 };
}

function change({ buckets, root }: State, id: TaskId, count: number, digest: Digest): void {
  add((buckets[bucketOf(id)] ??= { count: 0, high: 0, low: 0 }), count, digest);
  add(root, count, digest);
}

function branch(state: State, prefix: string): Branch {
  if (sumBelow(state, prefix).count <= limits.branchTasksMax) {
    const tasks = [...state.ids.withPrefix(prefix)].map(
      (slot) => [state.ids.idAt(slot), digestText(digestAt(state, slot))] as const,
    );
    return { kind: "tasks", prefix, tasks };
  }
  const sums = prefixesBelow(prefix).map((child) => sumBelow(state, child));
  const children = sums.map((sum) => [sum.count, digestText(sum)] as const);
  return { kind: "children", prefix, children };
}

function sumBelow(state: State, prefix: string): Sum {
  if (prefix === "") return state.root;
  const sum = { count: 0, high: 0, low: 0 };
  if (prefix.length > bucketDigits) {
    for (const slot of state.ids.withPrefix(prefix)) add(sum, 1, digestAt(state, slot));
    return sum;
  }
  const last = bucketOf(prefix.padEnd(bucketDigits, "f"));
  for (let place = bucketOf(prefix.padEnd(bucketDigits, "0")); place <= last; place += 1) {
    const bucket = state.buckets[place];
    if (bucket !== undefined) add(sum, bucket.count, bucket);
  }
  return sum;
}

/** The sixteen prefixes that are one digit longer. A dash in an id goes with the next digit. */
export function prefixesBelow(prefix: string): readonly string[] {
  const start = [8, 13, 18, 23].includes(prefix.length) ? `${prefix}-` : prefix;
  return Array.from({ length: 16 }, (_, digit) => start + digit.toString(16));
}

function bucketOf(id: string): number {
  return Number.parseInt(id.slice(0, bucketDigits), 16);
}

/** XOR is its own inverse, so adding a digest again with a count of -1 removes it. */
function add(sum: Sum, count: number, { high, low }: Digest): void {
  sum.count += count;
  sum.high ^= high;
  sum.low ^= low;
}
