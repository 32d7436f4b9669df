import type { TaskId } from "../../core/ids.ts";

/** Maps a string to a set of task ids. */
export interface IdGroups {
  get(key: string): readonly TaskId[];
  add(key: string, id: TaskId): void;
  remove(key: string, id: TaskId): void;
}

export function createIdGroups(): IdGroups {
  // Most groups have one member, which is stored without a set to save memory.
  const groups = new Map<string, TaskId | Set<TaskId>>();
  return {
    get(key) {
      const group = groups.get(key) ?? [];
      return typeof group === "string" ? [group] : [...group];
    },
    add(key, id) {
      const group = groups.get(key);
      if (group === undefined) groups.set(key, id);
      else if (typeof group !== "string") group.add(id);
      else if (group !== id) groups.set(key, new Set([group, id]));
    },
    remove(key, id) {
      const group = groups.get(key);
      if (typeof group === "object") group.delete(id);
      if (typeof group === "object" ? group.size === 0 : group === id) groups.delete(key);
    },
  };
}
