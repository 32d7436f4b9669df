import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { countsText, taskDetail } from "./task-detail.ts";

const barWidth = 20;

/**
 * Returns undefined if the task is not a group, and is not running or has not reported progress.
 */
export function progressBar(task: TaskView): string | undefined {
  const { state, progress, progressNote, group } = task;
  if (group && group.total > 0) {
    const { total, running, waiting } = group;
    const note =
      state === "RUNNING" ? countsText(group) : `${state}: ${taskDetail(task, Date.now())}`;
    return shareBar(total - running - waiting, total, harmless(note));
  }
  if (state !== "RUNNING" || (progress === 0 && progressNote === null)) return undefined;
  return bar(progress, harmless(progressNote ?? ""));
}

/** `total` is an estimate, so `done` may exceed it. */
export function shareBar(done: number, total: number, note: string): string {
  return bar(done < total ? (done / total) * 100 : 100, note);
}

function bar(percent: number, note: string): string {
  const done = "#".repeat(Math.floor((percent / 100) * barWidth));
  const share = `${Math.floor(percent)} %`.padStart(5);
  return `[${done.padEnd(barWidth, "-")}] ${share}  ${note}`.trimEnd();
}
