import { formatDuration } from "../core/duration.ts";
import type { TaskView } from "../core/task/task-view.ts";

type Timed = Pick<TaskView, "timeout" | "timeoutMax" | "isFileUnread">;

/** Stands for a setting that a submitted file may have. */
export const fileUnreadText = "unknown, because this node could not read its file";

export function timeoutText({ timeout, timeoutMax, isFileUnread }: Timed): string {
  if (isFileUnread) return fileUnreadText;
  if (timeout === 0) return "none";
  const text = formatDuration(timeout * 1_000);
  if (timeoutMax === undefined) return text;
  if (timeout === timeoutMax) return `${text}; only an admin can extend it`;
  return `${text}, of at most ${formatDuration(timeoutMax * 1_000)}`;
}

/** The limit that a batch system or a temporary node sets, whatever the timeout. Empty if none. */
export function wallTimeText(
  { job, nodeClosesAt }: Pick<TaskView, "job" | "nodeClosesAt">,
  now: number,
): string {
  if (job?.wallTime) return `${formatDuration(job.wallTime * 1_000)}, granted by the batch system`;
  if (nodeClosesAt === undefined) return "";
  const leftMs = Math.max(0, Math.round((Date.parse(nodeClosesAt) - now) / 1_000) * 1_000);
  return `${formatDuration(leftMs)} left on its temporary node`;
}
