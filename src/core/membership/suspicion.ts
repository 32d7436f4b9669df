import { withKnown } from "./known.ts";
import { isAlive } from "./precedence.ts";
import type { Known, Membership, MembershipStep } from "./state.ts";

/** Independent confirmations that reduce a suspicion to its minimum timeout (Lifeguard's K). */
const confirmationsMax = 2;
/** The first node to suspect, plus those that confirm. */
export const suspectersMax = 1 + confirmationsMax;
/** Minimum suspicion timeout in a small cluster. It scales with log N, as gossip time does. */
const suspicionMsMin = 4_000;
/** An unconfirmed suspicion lasts this many times the minimum. */
const unconfirmedFactor = 6;
/** After a restart, how long members of the address book have to appear before they are dead. */
const restartGraceMs = 30_000;

/** Declares dead the members that did not refute a suspicion in time. */
export function endSuspicions(state: Membership, now: number): MembershipStep {
  let next = state;
  for (const one of suspects(state)) {
    if (suspicionEnd(one, state.aliveCount) + state.graceMs > now) continue;
    next = withKnown(next, { ...one, status: "dead", since: isAlive(one) ? now : one.since });
  }
  return [next, []];
}

export function prolongSuspicions(state: Membership, byMs: number): Membership {
  let next = state;
  for (const one of suspects(state)) {
    if (one.suspicion === undefined) continue;
    const since = one.suspicion.since + byMs;
    next = withKnown(next, { ...one, suspicion: { ...one.suspicion, since } });
  }
  return next;
}

/** The earliest suspicion deadline; infinity if there is none. */
export function nextSuspicionEnd(state: Membership): number {
  return Math.min(
    ...suspects(state).map((one) => suspicionEnd(one, state.aliveCount) + state.graceMs),
  );
}

function suspects({ known, suspected }: Membership): readonly Known[] {
  return suspected.map((id) => known.get(id)).filter((one) => one !== undefined);
}

function suspicionEnd({ status, suspicion }: Known, size: number): number {
  if (suspicion !== undefined && status === "unheard") return suspicion.since + restartGraceMs;
  if (suspicion === undefined || status !== "suspect") return Number.POSITIVE_INFINITY;
  return suspicion.since + suspicionMs(size, suspicion.by.length - 1);
}

/**
 * The suspicion timeout. It is long while only one node suspects the member, because that node may
 * be the slow one, and shrinks with each confirmation.
 * @see Dadgar, Phillips, Currey, "Lifeguard", 2018: Local Health Aware Suspicion
 */
function suspicionMs(size: number, confirmations: number): number {
  const shortestMs = suspicionMsMin * Math.max(1, Math.log10(size));
  // Do not wait for more confirmations than there are other members.
  const possible = Math.min(confirmationsMax, size - 2);
  if (confirmations >= possible) return shortestMs;
  const share = Math.log(confirmations + 1) / Math.log(possible + 1);
  return shortestMs * (unconfirmedFactor - (unconfirmedFactor - 1) * share);
}
