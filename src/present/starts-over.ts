import { checkpointAdvice, losesLongRun } from "../core/task/starts-over.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { shortDuration } from "./times.ts";

/** Says why the `retry` of `original` starts over, if that loses a long run. */
export function lostWorkText(original: TaskView, retry: TaskView): string | undefined {
  const { state, checkpoint, pack, attempts } = original;
  const last = attempts.at(-1);
  if (state === "SUCCESS" || checkpoint !== null || pack || !last?.finishedAt) return undefined;
  const ranMs = Date.parse(last.finishedAt) - Date.parse(last.startedAt);
  if (!losesLongRun(original, ranMs)) return undefined;
  const loss = `ran for ${shortDuration(ranMs)} and saved no checkpoint`;
  const hasPaths = [original, retry].some((task) => task.checkpointPaths.length > 0);
  return hasPaths ? loss : `${loss}; ${checkpointAdvice}`;
}
