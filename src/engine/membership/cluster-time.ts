import type { NodeId } from "../../core/ids.ts";
import { majorityOffset, medianOffset } from "../../core/membership/clocks.ts";
import { isAlive } from "../../core/membership/precedence.ts";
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

/** The offsets of the other members that this node has heard since it started, unless removed. */
function peerOffsets(clock: Clock, members: readonly SeenMember[]): readonly number[] {
  return members
    .filter(({ status }) => status !== "retired")
    .flatMap((seen) => clockOffsetMs(clock, seen) ?? []);
}

/**
 * The median of this node's clock and the members' known clocks, in Unix milliseconds, so a few
 * wrong clocks do not affect it. Absent members count.
 */
export function clusterTime(clock: Clock, members: readonly SeenMember[]): number {
  return clock.now() + medianOffset([0, ...peerOffsets(clock, members)]);
}

/**
 * The time on which most live members agree, or else that of the schedule's voters. Absent members
 * do not count, because nothing would correct their clocks.
 */
export function scheduleTime(
  clock: Clock,
  members: readonly SeenMember[],
  voters: () => readonly NodeId[],
): number {
  const offsetMs = majorityOffset([0, ...peerOffsets(clock, members.filter(isAlive))]);
  return offsetMs === undefined ? votersTime(clock, members, voters()) : clock.now() + offsetMs;
}

/** The median clock of the live voters, or this node's if it knows none. */
export function votersTime(
  clock: Clock,
  members: readonly SeenMember[],
  voters: readonly NodeId[],
): number {
  const offsetsMs = members
    .filter((seen) => isAlive(seen) && voters.includes(seen.member.id))
    .flatMap((seen) => (seen.evidence === "self" ? 0 : (clockOffsetMs(clock, seen) ?? [])));
  return clock.now() + medianOffset(offsetsMs);
}

/** Long enough to notice a wrong date, and short enough that a node left alone frees its disk. */
const unconfirmedMsMax = 24 * 3_600_000;

/** The time by which anything is deleted or given up for its age. */
export type ExpiryTime = () => number;

/**
 * Deletions spread to all nodes, so one node that starts with a future date could empty the
 * cluster. Until a member has heard a peer or has run for a day, its time is -Infinity, at which
 * nothing is old. After that it is cluster time.
 */
export function createExpiryTime(clock: Clock, all: () => readonly SeenMember[]): ExpiryTime {
  const startedAt = clock.monotonic();
  return () => {
    const members = all();
    const isUnconfirmed =
      clock.monotonic() - startedAt < unconfirmedMsMax &&
      hasPermanentPeer(members) &&
      peerOffsets(clock, members).length === 0;
    return isUnconfirmed ? -Infinity : clusterTime(clock, members);
  };
}

/**
 * A member that has shut down counts, because it is expected back. One with this node's name does
 * not: it is this machine before it lost its key.
 */
function hasPermanentPeer(members: readonly SeenMember[]): boolean {
  const ownName = members.find(({ evidence }) => evidence === "self")?.member.name;
  return members.some(
    ({ member, status }) => member.name !== ownName && status !== "retired" && !member.temporary,
  );
}
