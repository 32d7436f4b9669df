import type { TaskView } from "../../../core/task/task-view.ts";

type Run = Pick<TaskView, "scheduledAt" | "createdAt">;

const tickMs = (run: Run): number => Date.parse(run.scheduledAt ?? run.createdAt);

/** The newest tick first. A retry or a backfill is created long after its tick. */
export function byTick(a: Run, b: Run): number {
  return tickMs(b) - tickMs(a) || Date.parse(b.createdAt) - Date.parse(a.createdAt);
}

const [second, minute, hour, day] = [1_000, 60_000, 3_600_000, 86_400_000];
const halves = [
  ...[1, 10, 100].flatMap((unit) => [1, 2, 3, 5].map((each) => each * unit)),
  ...[second, minute].flatMap((unit) => [1, 2, 3, 5, 10, 15, 20, 30].map((each) => each * unit)),
  ...[1, 2, 3, 6, 12].map((each) => each * hour),
];

/** The top of the chart. `shortDuration` shows both it and its half without rounding. */
export function scaleTop(longestMs: number): number {
  const half = halves.find((each) => 2 * each >= longestMs);
  return 2 * (half ?? Math.ceil(longestMs / (2 * day)) * day);
}
