/** The end of the wall time is kept for handing over the last results. */
const handoverMsMax = 60_000;

/** The part of a wall time in which tasks can run. */
export function usableMs(wallTimeMs: number): number {
  return wallTimeMs - Math.min(handoverMsMax, Math.ceil(wallTimeMs / 10));
}
