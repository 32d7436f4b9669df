import { isAlive } from "./precedence.ts";
import type { Known, Membership, MembershipStep } from "./state.ts";

/** Confirmations by others after which a suspicion lasts no longer than it must. */
const confirmationsMax = 2;
/** Who says it first, and who confirms it. */
export const suspectersMax = 1 + confirmationsMax;
/** In a small cluster; the time that a rumour takes to reach all grows with log N. */
const leastMs = 4_000;
/** How many times that long a suspicion lasts that nobody confirms. */
const patience = 6;
/** A cluster that was started anew has so long to find itself before the missing ones are dead. */
const reunionMs = 30_000;

/** Members that did not refute a suspicion in time are dead. */
export function endSuspicions(state: Membership, now: number): MembershipStep {
  const size = countAlive(state);
  const ended = [...state.known.values()].filter((known) => suspicionEnd(known, size) <= now);
  if (ended.length === 0) return [state, []];
  const known = new Map(state.known);
  for (const one of ended) {
    known.set(one.member.id, { ...one, status: "dead", since: isAlive(one) ? now : one.since });
  }
  return [{ ...state, known }, []];
}

/** Gives every suspect that much more time. */
export function prolongSuspicions(state: Membership, byMs: number): Membership {
  const known = new Map(state.known);
  for (const [id, one] of known) {
    if (one.suspicion === undefined) continue;
    const since = one.suspicion.since + byMs;
    known.set(id, { ...one, suspicion: { ...one.suspicion, since } });
  }
  return { ...state, known };
}

/** When the next suspicion ends; infinity where there is none. */
export function nextSuspicionEnd(state: Membership): number {
  const size = countAlive(state);
  let next = Number.POSITIVE_INFINITY;
  for (const known of state.known.values()) next = Math.min(next, suspicionEnd(known, size));
  return next;
}

/** Members that count as alive, this one among them. */
export function countAlive({ known }: Membership): number {
  let count = 0;
  for (const one of known.values()) if (isAlive(one)) count += 1;
  return count;
}

function suspicionEnd({ status, suspicion }: Known, size: number): number {
  if (suspicion !== undefined && status === "unheard") return suspicion.since + reunionMs;
  if (suspicion === undefined || status !== "suspect") return Number.POSITIVE_INFINITY;
  return suspicion.since + suspicionMs(size, suspicion.by.length - 1);
}

/**
 * How long a suspicion lasts in a cluster of that size: long while only one node has it, who may
 * be the slow one itself; less with each node that confirms it.
 * @see Dadgar, Phillips, Currey, "Lifeguard", 2018: Local Health Aware Suspicion
 */
function suspicionMs(size: number, confirmations: number): number {
  const shortestMs = leastMs * Math.max(1, Math.log10(size));
  // Where there is nobody else to ask, waiting for confirmations would be in vain.
  const possible = Math.min(confirmationsMax, size - 2);
  if (confirmations >= possible) return shortestMs;
  const share = Math.log(confirmations + 1) / Math.log(possible + 1);
  return shortestMs * (patience - (patience - 1) * share);
}
