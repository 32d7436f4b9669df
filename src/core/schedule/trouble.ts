// Whether a schedule's ticks start. @see docs/schedules-reference.md#when-a-tick-does-not-start

import { formatDuration } from "../duration.ts";
import { isAlive } from "../membership/precedence.ts";
import type { SeenMember } from "../membership/view.ts";
import { sleepsAdvice } from "../register/no-quorum.ts";
import { quorum } from "../register/value.ts";
import { rfc3339 } from "../rfc3339.ts";

export const troubleCauses = [
  "quorum",
  "clock",
  "waiting",
  "overlap",
  "refused",
  "missed",
  "overdue",
  "file-gone",
] as const;

/** Why a schedule's ticks do not start. */
export interface Trouble {
  readonly cause: (typeof troubleCauses)[number];
  readonly reason: string;
  /** Sentences that say what to do, the most harmless remedy first. */
  readonly advice?: readonly string[];
  /** The first tick that it affects. */
  readonly tick: number;
  /** The tick is late only by this node's clock, which may be the one that is wrong. */
  readonly isDisputed?: true;
}

/** How long a tick may wait before that is reported. */
export const startGraceMs = 30_000;
/** A tick that was neither run nor recorded for this long is trouble, whatever the cause. */
export const overdueAfterMs = 60_000;
/** After an interruption, a node gets this long to find its peers and to catch up. */
export const settleMs = 30_000;

interface OverdueFacts {
  /** This node's name, and its own clock. */
  readonly node: string;
  readonly now: number;
  /** The time up to which the schedule's voters handle ticks. */
  readonly dueUntil: number;
  readonly voters: readonly string[];
}

export function overdueTrouble(
  tick: number,
  { node, now, dueUntil, voters }: OverdueFacts,
): Trouble {
  const overdue = `its tick of ${rfc3339(tick)} is overdue`;
  if (tick + startGraceMs <= dueUntil) {
    const reason = `${overdue}, and was neither run nor skipped; read the node log on ${voters.join(", ")}`;
    return { cause: "overdue", tick, reason };
  }
  const offset = formatDuration(Math.round((now - dueUntil) / 1_000) * 1_000);
  const reason = `${overdue}: the clock of ${node} is ${offset} ahead of the one that the schedule follows; sync all clocks with NTP`;
  return { cause: "overdue", tick, reason, isDisputed: true };
}

/**
 * What to do about a schedule whose voters have no quorum. A node that itself `sleeps` does not
 * suggest that setting, because some machine has to stay on.
 */
export function quorumAdvice(voters: readonly SeenMember[], sleeps: boolean): readonly string[] {
  const needed = quorum(voters.length);
  const remaining = voters.filter(({ status }) => status !== "retired");
  if (remaining.length < needed)
    return ["Another node takes it over once all members are running. Start those that are off."];
  const absent = remaining.filter((seen) => !isAlive(seen));
  const names = absent.map(({ member }) => member.name);
  const lacking = needed - remaining.filter(isAlive).length;
  const some = lacking === 1 ? names.join(" or ") : `${lacking} of ${names.join(", ")}`;
  const maySleep = !sleeps && absent.some(({ member }) => member.sleeps !== true);
  const mayRun = absent.filter(({ evidence }) => evidence === "unanswered").length >= needed;
  return [
    `Start ${some} to restore its quorum.`,
    mayRun && "If only the network is down, it may still run there.",
    maySleep && sleepsAdvice,
    "Only if a machine is gone for good, remove it with `blanket recover NODE...`.",
  ].filter((sentence) => sentence !== false);
}

/** A run that keeps ticks from starting is hung once it is older than this. */
export function hungAfterMs(successDurationsMs: readonly number[]): number {
  return Math.max(45_000, 1.5 * Math.max(...successDurationsMs));
}

/** `id` is the run's short id. */
export function hungRunAdvice(id: string): readonly string[] {
  return [
    `If \`blanket logs ${id}\` shows that it hangs, stop it with \`blanket cancel ${id}\`.`,
    "To stop such runs automatically, give the schedule a timeout.",
  ];
}

/** What one node has seen of a schedule, and whom it must tell. */
export interface Watch {
  readonly to: readonly string[];
  /** The latest trouble. It stays when that is over, so that a short one is still reported. */
  readonly alarm?: Trouble & {
    readonly since: number;
    /** When the schedule had last worked. All trouble after that time is one message. */
    readonly workedAt: number;
  };
  /** The time of the latest success, unless there is trouble or no recovery is to be sent. */
  readonly recoveredAt?: number;
}
