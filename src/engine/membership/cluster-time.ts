import type { SeenMember } from "../../core/membership/view.ts";
import type { Clock } from "../../ports/clock.ts";

/** How far a member's wall clock is ahead of this node's, as of its last message. */
export function clockOffsetMs(
  clock: Clock,
  { vitals, lastHeardAt }: Pick<SeenMember, "vitals" | "lastHeardAt">,
): number | undefined {
  if (vitals === undefined || lastHeardAt === undefined) return undefined;
  return vitals.clock - (clock.now() - (clock.monotonic() - lastHeardAt));
}

/**
 * Unix milliseconds by the clock in the middle of this node's and those of the members that it has
 * heard: a few wrong ones don't move it. Of two in the middle it is the one that is behind, so that
 * all nodes tell the same.
 */
export function clusterTime(clock: Clock, members: readonly SeenMember[]): number {
  const offsets = [0, ...members.flatMap((seen) => clockOffsetMs(clock, seen) ?? [])];
  const sorted = offsets.toSorted((a, b) => a - b);
  return clock.now() + (sorted[Math.floor((sorted.length - 1) / 2)] ?? 0);
}
