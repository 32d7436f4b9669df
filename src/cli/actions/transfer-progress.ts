import { shareBar } from "../present/progress-bar.ts";
import type { Progress } from "../terminal/progress.ts";
import { taskCount } from "./task-ids.ts";

/** Shows how many tasks have been transferred, and the total if it is known. */
export function reportTransferProgress(
  progress: Progress,
  done: number,
  total: number | undefined,
): void {
  if (total === undefined) progress.tell(taskCount(done));
  else progress.tell(shareBar(done, total, `${done} of ${taskCount(total)}`));
}
