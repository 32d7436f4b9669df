import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Branch } from "../peer/rpc.ts";
import { digestText, type Digest } from "./digest.ts";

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

/** The tasks whose ids share their first `bucketDigits` digits. */
interface Bucket extends Sum {
  readonly tasks: Map<TaskId, Digest>;
}

/**
 * Only the root, which is sent with every ping, and this level are stored. Levels in between are
 * computed from up to 256 buckets, and lower levels from the tasks of one bucket (about 24 if there
 * are 100,000 tasks).
 */
const bucketDigits = 3;

export function createDigestTrie(): DigestTrie {
  const buckets = Array<Bucket | undefined>(16 ** bucketDigits).fill(undefined);
  let root: Sum = { count: 0, high: 0, low: 0 };

  function change(bucket: Bucket, count: number, digest: Digest): void {
    add(bucket, count, digest);
    add(root, count, digest);
  }

  function bucketsBelow(prefix: string): readonly Bucket[] {
    const start = prefix.slice(0, bucketDigits);
    const first = Number.parseInt(start.padEnd(bucketDigits, "0"), 16);
    const last = Number.parseInt(start.padEnd(bucketDigits, "f"), 16);
    const found: Bucket[] = [];
    for (let place = first; place <= last; place += 1) {
      const bucket = buckets[place];
      if (bucket !== undefined) found.push(bucket);
    }
    return found;
  }

  function tasksBelow(prefix: string): readonly (readonly [TaskId, Digest])[] {
    const tasks = bucketsBelow(prefix).flatMap((bucket) => [...bucket.tasks]);
    return tasks.filter(([id]) => id.startsWith(prefix));
  }

  function sumBelow(prefix: string): Sum {
    if (prefix === "") return root;
    const sum = { count: 0, high: 0, low: 0 };
    if (prefix.length <= bucketDigits) {
      for (const bucket of bucketsBelow(prefix)) add(sum, bucket.count, bucket);
    } else {
      for (const [, digest] of tasksBelow(prefix)) add(sum, 1, digest);
    }
    return sum;
  }

  return {
    put(id, digest) {
      const bucket = (buckets[bucketOf(id)] ??= { count: 0, high: 0, low: 0, tasks: new Map() });
      const former = bucket.tasks.get(id);
      if (former !== undefined) change(bucket, -1, former);
      change(bucket, 1, digest);
      bucket.tasks.set(id, digest);
    },
    remove(id) {
      const bucket = buckets[bucketOf(id)];
      const digest = bucket?.tasks.get(id);
      if (bucket === undefined || digest === undefined) return false;
      change(bucket, -1, digest);
      return bucket.tasks.delete(id);
    },
    digestOf: (id) => buckets[bucketOf(id)]?.tasks.get(id),
    root: () => digestText(root),
    branch(prefix) {
      if (sumBelow(prefix).count <= limits.branchTasksMax) {
        const tasks = tasksBelow(prefix).map(([id, digest]) => [id, digestText(digest)] as const);
        return { kind: "tasks", prefix, tasks };
      }
      const sums = prefixesBelow(prefix).map(sumBelow);
      const children = sums.map((sum) => [sum.count, digestText(sum)] as const);
      return { kind: "children", prefix, children };
    },
    size: () => root.count,
    clear() {
      buckets.fill(undefined);
      root = { count: 0, high: 0, low: 0 };
    },
  };
}

/** The sixteen prefixes that are one digit longer. A dash in an id goes with the next digit. */
export function prefixesBelow(prefix: string): readonly string[] {
  const start = [8, 13, 18, 23].includes(prefix.length) ? `${prefix}-` : prefix;
  return Array.from({ length: 16 }, (_, digit) => start + digit.toString(16));
}

function bucketOf(id: TaskId): number {
  return Number.parseInt(id.slice(0, bucketDigits), 16);
}

/** XOR is its own inverse, so adding a digest again with a count of -1 removes it. */
function add(sum: Sum, count: number, { high, low }: Digest): void {
  sum.count += count;
  sum.high ^= high;
  sum.low ^= low;
}
