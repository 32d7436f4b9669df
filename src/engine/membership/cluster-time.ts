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
 * The median of this node's clock and the members' known clocks, in Unix milliseconds, so a few
 * wrong clocks do not affect it. With an even number of clocks it uses the earlier of the middle
 * two, so that all nodes choose the same one.
 */
export function clusterTime(clock: Clock, members: readonly SeenMember[]): number {
  const offsets = [0, ...members.flatMap((seen) => clockOffsetMs(clock, seen) ?? [])];
  const sorted = offsets.toSorted((a, b) => a - b);
  return clock.now() + (sorted[Math.floor((sorted.length - 1) / 2)] ?? 0);
}
