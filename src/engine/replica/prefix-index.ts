import type { TaskId } from "../../core/ids.ts";

export interface PrefixIndex {
  add(id: TaskId): void;
  remove(id: TaskId): void;
  /** Up to `limit` ids that start with `prefix`. */
  find(prefix: string, limit: number): readonly TaskId[];
  clear(): void;
}

/** 4,096 buckets, which hold about 25 ids each at 100,000 tasks. */
const bucketDigits = 3;

export function createPrefixIndex(): PrefixIndex {
  const buckets = new Map<string, TaskId[]>();
  return {
    add(id) {
      const key = id.slice(0, bucketDigits);
      const ids = buckets.get(key);
      if (ids === undefined) buckets.set(key, [id]);
      else ids.push(id);
    },
    remove(id) {
      const ids = buckets.get(id.slice(0, bucketDigits)) ?? [];
      const index = ids.indexOf(id);
      if (index >= 0) ids.splice(index, 1);
    },
    find(prefix, limit) {
      const found: TaskId[] = [];
      for (const ids of candidates(buckets, prefix)) {
        for (const id of ids) {
          if (id.startsWith(prefix)) found.push(id);
          if (found.length >= limit) return found;
        }
      }
      return found;
    },
    clear: () => buckets.clear(),
  };
}

function* candidates(
  buckets: ReadonlyMap<string, readonly TaskId[]>,
  prefix: string,
): Generator<readonly TaskId[]> {
  if (prefix.length >= bucketDigits) {
    yield buckets.get(prefix.slice(0, bucketDigits)) ?? [];
    return;
  }
  for (const [key, ids] of buckets) if (key.startsWith(prefix)) yield ids;
}
