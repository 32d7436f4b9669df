import { limits } from "../../core/limits.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { UsageView } from "../../core/task/usage-view.ts";
import { api } from "./request.ts";
import { useLoader } from "./use-query.ts";

/**
 * The live usage of those tasks that are running. A changing list does not restart the loop, so a
 * busy cluster causes no more requests than an idle one.
 */
export function useUsage(tasks: readonly TaskView[]): UsageView | undefined {
  const ids = tasks
    .flatMap(({ id, state, group }) => (state === "RUNNING" && group === null ? id : []))
    .slice(0, limits.usageTasksMax)
    .join();
  const { data, error } = useLoader(
    ids === "" ? undefined : "usage",
    (signal) => api("GET /usage", { ids }, undefined, { signal }),
    { everyMs: 1_500 },
  );
  return error === undefined ? data : undefined;
}
