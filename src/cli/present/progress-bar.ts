import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "./width.ts";

const barWidth = 20;

/** How far a task says it is, on one line; undefined where it has not told, or does not run. */
export function progressBar({ state, progress, progressNote }: TaskView): string | undefined {
  if (state !== "RUNNING" || (progress === 0 && progressNote === null)) return undefined;
  return bar(progress, harmless(progressNote ?? ""));
}

/** How much there is of how much; there may be more than was known before. */
export function shareBar(done: number, total: number, note: string): string {
  return bar(done < total ? (done / total) * 100 : 100, note);
}

function bar(percent: number, note: string): string {
  const done = "#".repeat(Math.floor((percent / 100) * barWidth));
  const share = `${Math.floor(percent)} %`.padStart(5);
  return `[${done.padEnd(barWidth, "-")}] ${share}  ${note}`.trimEnd();
}
