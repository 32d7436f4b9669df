import { usableMs } from "../allocation/wall-time.ts";
import { formatDuration } from "../duration.ts";
import type { Outcome } from "../register/value.ts";
import type { Member, Temporary } from "./member.ts";
import type { SeenMember } from "./view.ts";

// The rules for temporary nodes (docs/protocol.md#temporary-nodes).

/** The settings of `blanket node --temporary`. */
export interface TemporarySettings {
  /** How long the node may run. Absent if there is no limit. */
  readonly wallTimeMs?: number;
  readonly idleTimeoutMs: number;
  /** The time between TERM and KILL for its tasks, once the node is asked to stop. */
  readonly graceMs?: number;
}

export const idleTimeoutMsDefault = 120_000;
export const idleTimeoutMsMin = 1_000;
export const wallTimeMsMin = 10_000;
/** A batch system sends KILL soon after TERM: Slurm after 30 s, and a cancelled task after 10 s. */
export const graceMsDefault = 4_000;

/**
 * How an attempt ends once its node is stopping its tasks, for the reason `why`. A failure counts
 * too, because a batch system also sends its TERM straight to the tasks.
 */
export function interrupted(outcome: Outcome, why: string): Outcome {
  if (outcome.kind === "success" || outcome.kind === "timedout") return outcome;
  const reason = `Its temporary node left, because ${why}.`;
  return { ...outcome, kind: "lost", reason, cause: "node-lost" };
}

export function temporaryFrom({ wallTimeMs }: TemporarySettings, startedAt: number): Temporary {
  if (wallTimeMs === undefined) return {};
  return {
    untimedUntil: startedAt + Math.ceil(wallTimeMs / 10),
    closesAt: startedAt + usableMs(wallTimeMs),
    endsAt: startedAt + wallTimeMs,
  };
}

/**
 * Why too little wall time is left for a task with this timeout (0 is none), as a phrase that
 * follows the node's name. Undefined if the node takes it.
 */
export function whyOutlasts(
  timeoutMs: number,
  temporary: Temporary | undefined,
  now: number,
): string | undefined {
  if (temporary?.closesAt === undefined) return undefined;
  const { closesAt, untimedUntil } = temporary;
  const isTaken = timeoutMs === 0 ? now <= (untimedUntil ?? 0) : now + timeoutMs <= closesAt;
  if (isTaken) return undefined;
  const left = `has ${formatDuration(closesAt - now)} of wall time left`;
  if (timeoutMs > 0) return `${left}, and the task's timeout is ${formatDuration(timeoutMs)}`;
  const rule = untimedUntil === undefined ? "" : " after the first tenth";
  return `${left}, and takes no task without a timeout${rule}; give it a --timeout that fits`;
}

/** Long enough for a network fault to pass, because removal loses the node's unsent results. */
const removeAfterMs = 5 * 60_000;

/**
 * The temporary members that will not return. A node that reaches at most half of the permanent
 * members may be the one that is cut off, so it waits for the end of their wall time.
 */
export function goneTemporaries(
  all: readonly SeenMember[],
  { now, monotonic }: { readonly now: number; readonly monotonic: number },
): readonly Member[] {
  const permanent = all.filter(({ member, status }) => {
    const isAsleep = status === "dead" && member.sleeps === true;
    return !member.temporary && !isAsleep && status !== "left" && status !== "retired";
  });
  const hasMajority =
    2 * permanent.filter(({ status }) => status !== "dead").length > permanent.length;
  return all
    .filter(({ member: { temporary }, status, statusSince }) => {
      if (temporary === undefined) return false;
      if (status !== "dead") return status === "left";
      const isOver = now >= (temporary.endsAt ?? Infinity);
      return isOver || (hasMajority && monotonic - statusSince >= removeAfterMs);
    })
    .map(({ member }) => member);
}

/** Every node keeps and gossips a removed member for ever, so a temporary one keeps little. */
export function asRemoved(member: Member): Member {
  const { id, boot, incarnation, name, version, temporary } = member;
  if (temporary === undefined) return member;
  const empty = { addresses: [], groups: [], types: {}, cordoned: false, syncing: false };
  const remains = temporary.hasWorked === true ? { hasWorked: true } : {};
  return { id, boot, incarnation, name, version, ...empty, temporary: remains };
}
