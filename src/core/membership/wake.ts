// Wake-on-LAN for machines that sleep. See docs/protocol.md#waking-a-machine.

import { backoffMs } from "../backoff.ts";
import { formatDuration } from "../duration.ts";
import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import { parseTime } from "../parse-time.ts";
import { rfc3339 } from "../rfc3339.ts";
import type { Wake, WiredInterface } from "./member.ts";
import { isAlive } from "./precedence.ts";
import type { SeenMember } from "./view.ts";

/** How long a task waits for a busy machine before it wakes another. */
export const wakeAfterMs = 30_000;
/** How long a machine has to come up and take a task. */
export const wakeMsMax = 5 * 60_000;
/** When a try sends its packets. A machine that is still shutting down misses the first ones. */
export const packetsAtMs = [0, 10_000, 30_000, 60_000, 120_000] as const;

/** A machine that never answers gets 9 tries on the first day, and 6 on each later one. */
const pauseMs = { first: 15 * 60_000, max: 4 * 3_600_000 };

export const notTried: Wake = { number: 0, state: "ready", failures: 0, until: 0 };

/** The newest try to wake one machine, among those that live nodes announce. */
export interface WakeStatus {
  readonly wake: Wake;
  /** The node that makes that try, or the next one. */
  readonly sender: NodeId;
}

/** Undefined if no live node is on the machine's subnet. */
export function wakeStatus(all: readonly SeenMember[], machine: NodeId): WakeStatus | undefined {
  const senders = all
    .flatMap((seen) => {
      const { id, wakes, sleeps = false } = seen.member;
      const wake = wakes?.[machine];
      return wake && isAlive(seen) ? { sender: id, wake, sleeps } : [];
    })
    .toSorted((a, b) => Number(a.sleeps) - Number(b.sleeps) || (a.sender < b.sender ? -1 : 1));
  const newest = Math.max(...senders.map(({ wake }) => wake.number));
  const index = senders.findIndex(({ wake }) => wake.number === newest);
  const last = senders[index];
  if (last === undefined) return undefined;
  // Two sites can use the same private subnet, so the next node tries if this one was not heard.
  const next = last.wake.state === "no-answer" ? senders[(index + 1) % senders.length] : undefined;
  return { wake: last.wake, sender: (next ?? last).sender };
}

export function isWaking({ state, until }: Wake, now: number): boolean {
  return state === "waking" && now < until;
}

/** Whether a failed try still keeps tasks with this digest of their needs from causing another. */
export function isPausedFor(wake: Wake, needs: string, now: number): boolean {
  return isPaused(wake, now) && (wake.declined?.includes(needs) ?? true);
}

export function isPaused({ state, until }: Wake, now: number): boolean {
  return (state === "no-answer" || state === "took-nothing") && now < until;
}

export function begunWake({ number, failures }: Wake, now: number): Wake {
  return { number: number + 1, state: "waking", failures, until: now + wakeMsMax };
}

export function succeededWake({ number }: Wake): Wake {
  return { ...notTried, number };
}

/** `declined` has the needs of the tasks that the machine left waiting, if it came up at all. */
export function failedWake(wake: Wake, now: number, declined?: readonly string[]): Wake {
  return {
    number: wake.number,
    state: declined ? "took-nothing" : "no-answer",
    failures: wake.failures + 1,
    until: now + backoffMs(pauseMs, wake.failures),
    ...(declined && declined.length <= limits.wakeDeclinedMax && { declined }),
  };
}

export const wakeStates = ["ready", "waking", "no-answer", "took-nothing", "no-sender"] as const;

/** How the cluster can wake a machine, and what became of the last try. */
export interface WakeView {
  /** Empty if it has found no wired interface. */
  readonly interfaces: readonly WiredInterface[];
  readonly state: (typeof wakeStates)[number];
  /** The name of the node that sends the packets. */
  readonly sender: string | null;
  /** The end of the pause after a failed try, in RFC 3339. */
  readonly pausedUntil: string | null;
}

/** Undefined for a member without the setting `wake_on_lan`. `now` is cluster time. */
export function wakeView(
  all: readonly SeenMember[],
  machine: NodeId,
  now: number,
): WakeView | undefined {
  const memberOf = (id: NodeId) => all.find(({ member }) => member.id === id)?.member;
  const interfaces = memberOf(machine)?.wakeOnLan;
  if (interfaces === undefined) return undefined;
  const status = wakeStatus(all, machine);
  if (status === undefined)
    return { interfaces, state: "no-sender", sender: null, pausedUntil: null };
  const { wake, sender } = status;
  // Only a try that succeeds shows that the machine answers again.
  const isCurrent = wake.state === "no-answer" || isWaking(wake, now) || isPaused(wake, now);
  return {
    interfaces,
    state: isCurrent ? wake.state : "ready",
    sender: memberOf(sender)?.name ?? null,
    pausedUntil: isPaused(wake, now) ? rfc3339(wake.until) : null,
  };
}

const phrases: Readonly<Record<WakeView["state"], string>> = {
  ready: `is woken once a task has waited ${wakeAfterMs / 1_000}s for it`,
  waking: "is being woken",
  "no-answer": "did not answer Wake-on-LAN",
  "took-nothing": "was woken, but took no task",
  "no-sender": "cannot be woken, because no live node is on its subnet",
};

/** A phrase that follows the machine's name. */
export function describeWake({ state, pausedUntil }: WakeView, now: number): string {
  if (pausedUntil === null) return phrases[state];
  const minutes = Math.max(1, Math.ceil(((parseTime(pausedUntil) ?? now) - now) / 60_000));
  return `${phrases[state]}, and is left alone for ${formatDuration(minutes * 60_000)}`;
}
