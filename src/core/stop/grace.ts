import { formatDuration } from "../duration.ts";

/** The program has one grace, and the processes that it kept have another. */
export function longestStopMs(killGraceMs: number): number {
  return 2 * killGraceMs;
}

export function graceRanOut(killGraceMs: number): string {
  return `Killed when its --kill-grace of ${formatDuration(killGraceMs)} ran out.`;
}
