import { logLossText } from "../../../../core/log/loss.ts";
import type { TaskView } from "../../../../core/task/task-view.ts";
import { useQuery } from "../../../api/use-query.ts";
import { useItem } from "../attempt.tsx";

const everyMs = 30_000;

/** A sentence for each part of an attempt's output that its logs lack. */
export function useLogLosses(task: TaskView, attempt: number): readonly string[] {
  const item = useItem();
  const hasLog = task.group === null && !task.private && task.attempts.length > 0 && attempt > 0;
  const params = hasLog ? { id: task.id, item, attempt } : undefined;
  const { data = [] } = useQuery("GET /task/:id/log/losses", params, {
    on: (event) => event.event === "task:ended" && event.id === task.id,
    everyMs,
  });
  // The pages say by themselves that only the end of a log is available.
  const lost = data.filter(({ cause }) => cause !== "tail-only");
  return lost.map(logLossText).map((text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`);
}
