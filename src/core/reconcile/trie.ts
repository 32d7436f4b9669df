import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Branch } from "../peer/rpc.ts";
import { digestText, type Digest } from "./digest.ts";

/**
 * The digests of the task records on this node's disk, as a trie over the hexadecimal digits of
 * their ids: each branch has a count and the XOR of all digests below it. Two nodes find what they
 * know differently by walking down where those differ. What is put in must be on disk, or nodes
 * would call themselves equal that are not (PROTOCOL F19, F20).
 * @see DeCandia et al., "Dynamo", 2007, section 4.7; XOR, which can be undone, in place of hashes
 * over hashes makes a change cost the same however many tasks there are
 */
export interface DigestTrie {
  /** Replaces the task's digest where there is one. */
  put(id: TaskId, digest: Digest): void;
  /** Whether it was there. */
  remove(id: TaskId): boolean;
  digestOf(id: TaskId): Digest | undefined;
  /** Stands for all that is in the trie: sixteen hexadecimal digits. */
  root(): string;
  /**
   * What is below a prefix of task ids: the tasks, in no order, where there are few
   * (`limits.branchTasksMax`), else the sixteen branches of {@link prefixesBelow}.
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

/** The tasks whose ids begin with the same digits. */
interface Drawer extends Sum {
  readonly tasks: Map<TaskId, Digest>;
}

/**
 * Only the root, which goes with every ping, and this level of the trie are kept. Sums between them
 * are added up from up to 256 drawers, and those below from the tasks of one: 24 where there are
 * 100,000.
 */
const drawerDigits = 3;

/** A trie without tasks. */
export function createDigestTrie(): DigestTrie {
  const drawers = Array<Drawer | undefined>(16 ** drawerDigits).fill(undefined);
  let root: Sum = { count: 0, high: 0, low: 0 };

  function change(drawer: Drawer, count: number, digest: Digest): void {
    add(drawer, count, digest);
    add(root, count, digest);
  }

  function drawersBelow(prefix: string): readonly Drawer[] {
    const start = prefix.slice(0, drawerDigits);
    const first = Number.parseInt(start.padEnd(drawerDigits, "0"), 16);
    const last = Number.parseInt(start.padEnd(drawerDigits, "f"), 16);
    const found: Drawer[] = [];
    for (let place = first; place <= last; place += 1) {
      const drawer = drawers[place];
      if (drawer !== undefined) found.push(drawer);
    }
    return found;
  }

  function tasksBelow(prefix: string): readonly (readonly [TaskId, Digest])[] {
    const tasks = drawersBelow(prefix).flatMap((drawer) => [...drawer.tasks]);
    return tasks.filter(([id]) => id.startsWith(prefix));
  }

  function sumBelow(prefix: string): Sum {
    if (prefix === "") return root;
    const sum = { count: 0, high: 0, low: 0 };
    if (prefix.length <= drawerDigits) {
      for (const drawer of drawersBelow(prefix)) add(sum, drawer.count, drawer);
    } else {
      for (const [, digest] of tasksBelow(prefix)) add(sum, 1, digest);
    }
    return sum;
  }

  return {
    put(id, digest) {
      const drawer = (drawers[drawerOf(id)] ??= { count: 0, high: 0, low: 0, tasks: new Map() });
      const former = drawer.tasks.get(id);
      if (former !== undefined) change(drawer, -1, former);
      change(drawer, 1, digest);
      drawer.tasks.set(id, digest);
    },
    remove(id) {
      const drawer = drawers[drawerOf(id)];
      const digest = drawer?.tasks.get(id);
      if (drawer === undefined || digest === undefined) return false;
      change(drawer, -1, digest);
      return drawer.tasks.delete(id);
    },
    digestOf: (id) => drawers[drawerOf(id)]?.tasks.get(id),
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
      drawers.fill(undefined);
      root = { count: 0, high: 0, low: 0 };
    },
  };
}

/** The sixteen prefixes that are a digit longer. An id's dashes come with the digit after them. */
export function prefixesBelow(prefix: string): readonly string[] {
  const start = [8, 13, 18, 23].includes(prefix.length) ? `${prefix}-` : prefix;
  return Array.from({ length: 16 }, (_, digit) => start + digit.toString(16));
}

function drawerOf(id: TaskId): number {
  return Number.parseInt(id.slice(0, drawerDigits), 16);
}

/** XOR is its own inverse: a digest is taken out as it was put in, with a count of -1. */
function add(sum: Sum, count: number, { high, low }: Digest): void {
  sum.count += count;
  sum.high ^= high;
  sum.low ^= low;
}
