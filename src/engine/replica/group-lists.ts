import type { TaskId } from "../../core/ids.ts";
import { createSortedList, type SortedList } from "../../core/sorted-list.ts";
import { comparePositions, type TaskPosition } from "../../core/task/filter.ts";

interface Listed extends TaskPosition {
  readonly bucket: string;
  readonly details: { readonly member?: { readonly group: TaskId } } | undefined;
}

/**
 * Lists each group's members, and each bucket's other rows, so that neither listing has to skip the
 * rows of the other. A bucket gets that second list only with its first member.
 */
export interface GroupLists<Row extends Listed> {
  /** Undefined if the bucket has never had a member. */
  topLevel(bucket: string): readonly Row[] | undefined;
  membersOf(group: TaskId): readonly Row[];
  ids(): readonly TaskId[];
  /** `bucket` is the new row's bucket, without that row. */
  replace(old: Row | undefined, row: Row, bucket: readonly Row[]): void;
  remove(row: Row): void;
  /** Adds all rows at startup. */
  load(rows: readonly Row[]): void;
  clear(): void;
}

export function createGroupLists<Row extends Listed>(): GroupLists<Row> {
  const topLevel = new Map<string, SortedList<Row>>();
  const members = new Map<TaskId, SortedList<Row>>();
  const groupOf = (row: Row): TaskId | undefined => row.details?.member?.group;

  function listOf<Key>(lists: Map<Key, SortedList<Row>>, key: Key): SortedList<Row> {
    const list = lists.get(key) ?? createSortedList<Row>(comparePositions);
    lists.set(key, list);
    return list;
  }

  function remove(row: Row): void {
    const group = groupOf(row);
    if (group === undefined) return void topLevel.get(row.bucket)?.remove(row);
    const list = members.get(group);
    list?.remove(row);
    if (list?.items.length === 0) members.delete(group);
  }

  return {
    topLevel: (bucket) => topLevel.get(bucket)?.items,
    membersOf: (group) => members.get(group)?.items ?? [],
    ids: () => [...members.keys()],
    remove,
    replace(old, row, bucket) {
      if (old !== undefined) remove(old);
      const group = groupOf(row);
      if (group === undefined) return topLevel.get(row.bucket)?.insert(row);
      if (!topLevel.has(row.bucket)) listOf(topLevel, row.bucket).insertAll(bucket);
      listOf(members, group).insert(row);
    },
    load(rows) {
      const byGroup = Map.groupBy(rows, groupOf);
      for (const [group, found] of byGroup) {
        if (group === undefined) continue;
        listOf(members, group).insertAll(found);
        for (const { bucket } of found) listOf(topLevel, bucket);
      }
      for (const [bucket, found] of Map.groupBy(
        byGroup.get(undefined) ?? [],
        (row) => row.bucket,
      )) {
        topLevel.get(bucket)?.insertAll(found);
      }
    },
    clear() {
      topLevel.clear();
      members.clear();
    },
  };
}
