import { useRef } from "preact/hooks";

import type { TaskView } from "../../../core/task/task-view.ts";
import { onTask, useLoader } from "../../api/use-query.ts";
import { useSetParameter } from "../../app/parameters.ts";
import type { Fold, RowWindow } from "./row-window.ts";
import { listTasks } from "./use-rows.ts";

/** An unfolded group shows this many members, and then a link to all of them. */
const membersMax = 20;

export interface Folds {
  /** Sorted by position. */
  readonly list: readonly Fold[];
  /** Undefined while they load. */
  membersOf(id: string): readonly TaskView[] | undefined;
  isOpen(id: string): boolean;
  toggle(id: string): void;
}

/** The unfolded groups of the list, with their members. */
export function useFolds(window: RowWindow | undefined, isHeld: boolean): Folds {
  const [open, toggle] = useSetParameter("open");
  // A held list remembers the groups that have left its window, or the rows below them would move.
  const known = useRef<readonly Fold[]>([]);
  const loadedAt = (id: string) => window?.rows.findIndex((row) => row.id === id) ?? -1;
  const loaded = open.filter((id) => loadedAt(id) >= 0);

  async function load(signal: AbortSignal) {
    const members = new Map<string, readonly TaskView[]>();
    for (const parent of loaded) {
      const page = { parent, retried: false, limit: membersMax };
      // The group may have been removed, which must not hide the members of the others.
      const tasks = await listTasks([], page, signal).catch(() => undefined);
      if (tasks !== undefined) members.set(parent, tasks);
    }
    return members;
  }
  const { data } = useLoader(loaded.length === 0 ? undefined : loaded.join(), load, {
    on: (event) => event.event === "task:progress" || loaded.some((id) => onTask(id)(event)),
    keepsPrevious: true,
  });

  known.current = open
    .flatMap((id) => {
      const last = known.current.find((fold) => fold.id === id);
      if (loadedAt(id) < 0) return isHeld && last ? last : [];
      const members = data?.get(id);
      const size = members === undefined ? (last?.size ?? 1) : members.length + 1;
      return { id, position: (window?.start ?? 0) + loadedAt(id), size };
    })
    .toSorted((a, b) => a.position - b.position);

  return {
    list: known.current,
    membersOf: (id) => data?.get(id),
    isOpen: (id) => open.includes(id),
    toggle,
  };
}
