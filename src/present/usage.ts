import { bytesText } from "../core/bytes.ts";
import { quantityText } from "../core/resources/resources.ts";
import type { Usage } from "../core/resources/usage.ts";
import { isFinal } from "../core/task/state.ts";
import type { TaskView } from "../core/task/task-view.ts";
import type { TaskGpuView, TaskUsageView, UsageView } from "../core/task/usage-view.ts";
import { shortDuration } from "./times.ts";

/** As in top(1), 100% is one core. */
export function cpuPercent(cpus: number): string {
  return `${Math.round(cpus * 100)}%`;
}

/** `0.25`, `1.5` or `16`. */
export function coresText(cpus: number): string {
  return String(Number(cpus.toFixed(2)));
}

/** `1.2 of 2 cores`, or `1.2 cores` without a limit. */
export function cpuText(cpus: number, limit?: number): string {
  const unit = coresText(limit ?? cpus) === "1" ? "core" : "cores";
  return `${coresText(cpus)}${limit === undefined ? "" : ` of ${limit}`} ${unit}`;
}

/** `48 MB of 100 MB`, or `48 MB` without a limit. */
export function memoryText(bytes: number, limit?: number): string {
  return bytesText(bytes) + (limit === undefined ? "" : ` of ${quantityText("memory", limit)}`);
}

export function isNearLimit(bytes: number, limit: number | undefined): boolean {
  return limit !== undefined && bytes >= limit * 0.9;
}

/** A smaller peak means that the task ended before its first sample. */
const peakBytesMin = 500_000;

export function isPeakMeasured({ memoryBytesPeak }: Usage): boolean {
  return memoryBytesPeak >= peakBytesMin;
}

/** `5.4s CPU, 48 MB peak`. */
export function usageText(usage: Usage): string {
  const peak = isPeakMeasured(usage) ? `, ${bytesText(usage.memoryBytesPeak)} peak` : "";
  return `${shortDuration(usage.cpuMs)} CPU${peak}`;
}

/** A reading counts only for the attempt that the view shows, which may be newer or older. */
export function liveUsageOf(
  task: { readonly id: string; readonly attempt: number; readonly state: string },
  readings: readonly TaskUsageView[] | undefined,
): TaskUsageView | undefined {
  if (task.state !== "RUNNING") return undefined;
  return readings?.find(({ id, attempt }) => id === task.id && attempt === task.attempt);
}

/** The cards of the task's last attempt, with their figures while it runs. */
export function cardsOf(task: TaskView, usage: UsageView | undefined): readonly TaskGpuView[] {
  const { attempt, state, gpus = [] } = task;
  const live = (usage?.gpus ?? []).filter((gpu) => gpu.task === task.id && gpu.attempt === attempt);
  if (state === "RUNNING" && live.length > 0) return live;
  // A task that waits for another attempt holds no card.
  return state === "RUNNING" || isFinal(state)
    ? gpus.map((id) => ({ task: task.id, attempt, id }))
    : [];
}

/** `4.2 GB of 25 GB`, or as much of that as is known. */
export function gpuMemoryText(bytes: number | undefined, total: number | undefined): string {
  if (bytes === undefined) return total === undefined ? "" : `${bytesText(total)} in total`;
  return bytesText(bytes) + (total === undefined ? "" : ` of ${bytesText(total)}`);
}

export function idleText(idleMs: number): string {
  return `idle for ${shortDuration(idleMs)}`;
}

/** `0 (NVIDIA L40S), 87% load, 4.2 GB of 48 GB`. */
export function cardText({ id, model, load, memoryBytes, memoryBytesTotal }: TaskGpuView): string {
  const parts = [
    model ? `${id} (${model})` : id,
    load === undefined ? "" : `${load}% load`,
    gpuMemoryText(memoryBytes, memoryBytesTotal),
  ];
  return parts.filter(Boolean).join(", ");
}
