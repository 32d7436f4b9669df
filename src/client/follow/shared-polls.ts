import { setTimeout as sleep } from "node:timers/promises";

import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { TaskQuery } from "../task-query.ts";
import type { WaitSource } from "./wait.ts";

const gatherMs = 100;
/** Gathering delays each poll, which pays only with many tasks. */
const sharedMin = 10;
/** Keeps the URL under the 8 KiB that proxies usually allow. */
const idsEachMax = 100;

export interface ListSource extends Pick<WaitSource, "task"> {
  tasks(query: TaskQuery): Promise<readonly TaskView[]>;
}

interface Batch {
  readonly ids: string[];
  readonly listed: Promise<readonly TaskView[]>;
}

/**
 * Like `source.task`, but the repeated polls of `count` tasks share requests. A task that has ended
 * or is missing from the list is asked for by itself, so errors and results stay the same.
 */
export function sharedPolls(source: ListSource, count: number): WaitSource["task"] {
  if (count < sharedMin) return (id) => source.task(id);
  const seen = new Set<string>();
  let open: Batch | undefined;

  async function list(ids: readonly string[]): Promise<readonly TaskView[]> {
    await sleep(gatherMs);
    if (open?.ids === ids) open = undefined;
    return source.tasks({ ids }).catch(() => []);
  }

  async function listed(id: string): Promise<TaskView | undefined> {
    if (open === undefined || open.ids.length === idsEachMax) {
      const ids: string[] = [];
      open = { ids, listed: list(ids) };
    }
    open.ids.push(id);
    return (await open.listed).find((task) => task.id === id);
  }

  return async (id) => {
    const found = seen.has(id) ? await listed(id) : undefined;
    const task = found && !isFinal(found.state) ? found : await source.task(id);
    seen.add(task.id);
    return task;
  };
}
