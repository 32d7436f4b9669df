// How often a node reads its cards. Each call of `nvidia-smi` wakes them, and may take seconds.

export const gpuPace = {
  /** Between two readings, while somebody needs them. */
  pollMs: 5_000,
  /** A younger reading is shared, so any number of viewers cost the same. */
  sharedMs: 1_000,
  /** Longer than the time between two requests of an open web page. */
  viewerMs: 15_000,
  /** After this long without need, a node stops announcing the outside use that it last saw. */
  forgetMs: 60_000,
  /** An idle node checks a problem or a busy card this often: four calls an hour, in pairs. */
  idleRetryMs: 30 * 60_000,
} as const;

const pauseFactor = 2;
const pauseMsMax = 60_000;

/** The least pause after a reading that took this long. */
export function pauseAfter(tookMs: number): number {
  return Math.min(pauseFactor * tookMs, pauseMsMax);
}

/** How long the previous reading, which took `tookMs`, stays current once the next has begun. */
export function overdueAfter(tookMs: number): number {
  return 2 * (gpuPace.pollMs + tookMs);
}
