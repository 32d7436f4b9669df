import type { NodeId } from "../ids.ts";
import { isConnected, withContact } from "./contact.ts";
import { gossip } from "./gossip.ts";
import type { Member } from "./member.ts";
import { adopt, adjustLocalHealth } from "./merge-update.ts";
import { isAlive } from "./precedence.ts";
import { shuffleProbeOrder } from "./probe-order.ts";
import { directProbeMs, indirectProbeMs } from "./round-trip.ts";
import { shuffled } from "./shuffled.ts";
import type { Contact, Membership, MembershipEffect, MembershipStep, Ping } from "./state.ts";

/** SWIM's protocol period. A node sends one probe per period, whatever the cluster size. */
export const periodMs = 1_000;
/** Minimum timeout of a direct probe, after which indirect probes start. */
export const answerMs = 500;
/** The number of members asked to probe indirectly (SWIM's k). */
const helpersMax = 3;
/** Consecutive missed pings that mark a stream as stale. A stale stream can block a reconnect. */
const missedMax = 2;
/** The local health after two consecutive probes (1 s and 2 s) with no ack and no nack. */
const partitionedStrain = 2;

/**
 * If the protocol period is over, evaluates its probe and starts the next period with a new one.
 * @see Das, Gupta, Motivala, "SWIM", 2002
 */
export function pingNext(state: Membership, now: number): MembershipStep {
  if (now < periodEnd(state)) return [state, []];
  const evaluated = evaluateProbe(state, now);
  const number = state.period.number + 1;
  const [target, ...probeOrder] = shuffleProbeOrder(evaluated);
  const endsAt = now + periodMs * (1 + evaluated.localHealth);
  if (target === undefined) return [{ ...evaluated, probeOrder, period: { number, endsAt } }, []];
  const ping = startProbe(evaluated, target, now);
  const period = { number, endsAt, ping, previous: state.period.ping };
  if (!isConnected(evaluated, target)) return [{ ...evaluated, probeOrder, period }, []];
  const [next, rumours] = gossip(evaluated, target, []);
  const message = { kind: "ping", number, rumours, digest: next.digest } as const;
  return [{ ...next, probeOrder, period }, [{ kind: "send", to: target, message }]];
}

/** Only an unanswered probe prolongs its period, so distant members are probed as often as any. */
export function periodEnd(state: Membership): number {
  const { endsAt, ping } = state.period;
  return ping === undefined || isAcked(state, ping) ? endsAt : Math.max(endsAt, ping.failsAt);
}

function startProbe(state: Membership, target: NodeId, now: number): Ping {
  const timeoutMs = Math.max(answerMs * (1 + state.localHealth), directProbeMs(state, target));
  const askAt = isConnected(state, target) ? now + timeoutMs + state.graceMs / 2 : now;
  const failsAt = askAt + indirectProbeMs(state, [target]);
  return { target, sentAt: now, askAt, failsAt, isHelped: false, isHeard: false };
}

/** Requests indirect probes (SWIM's ping-req) once the direct probe has timed out. */
export function requestIndirectProbes(state: Membership, now: number): MembershipStep {
  const { number, ping } = state.period;
  if (ping === undefined || now < nextAsk(state)) return [state, []];
  const { target } = ping;
  const helpers = [...state.contacts.keys()].filter(
    (id) => id !== target && isConnected(state, id) && isAlive(state.known.get(id)),
  );
  const asked = shuffled(helpers, state.seed - number).slice(0, helpersMax);
  const failsAt = now + indirectProbeMs(state, [target, ...asked]) + state.graceMs / 2;
  const message = { kind: "ping-for", number, target } as const;
  return [
    { ...state, period: { ...state.period, ping: { ...ping, askAt: undefined, failsAt } } },
    asked.map((to) => ({ kind: "send", to, message })),
  ];
}

/** When indirect probes are due; infinity if none are needed. */
export function nextAsk(state: Membership): number {
  const { ping } = state.period;
  if (ping?.askAt === undefined || isAcked(state, ping)) return Number.POSITIVE_INFINITY;
  return ping.askAt;
}

/**
 * Reconnects to peers that no longer respond on their current stream. A restarted peer may be
 * refused until the old connection is closed.
 */
export function renewStale(state: Membership): MembershipStep {
  const stale: Member[] = [];
  state.contacts.forEach((contact, id) => {
    const known = contact.isConnected && contact.missed > 0 ? state.known.get(id) : undefined;
    // A new handshake costs more than a lagging node can spare.
    if (known === undefined || (state.graceMs > 0 && isAlive(known))) return;
    if (contact.missed >= (isAlive(known) ? missedMax : 1)) stale.push(known.member);
  });
  if (stale.length === 0) return [state, []];
  let next = state;
  const effects: MembershipEffect[] = [];
  for (const { id, addresses } of stale) {
    next = withContact(next, id, { isConnected: false, missed: 0 });
    effects.push({ kind: "abandon", id }, { kind: "seek", id, addresses });
  }
  return [next, effects];
}

/** Applies the result of the last period's probe to its target and to local health. */
function evaluateProbe(state: Membership, now: number): Membership {
  const { ping } = state.period;
  if (ping === undefined) return state;
  if (isPartitioned(state, ping)) return adjustLocalHealth(suspectAll(state, now), 1);
  const counted = countMissed(state, ping);
  if (isAcked(state, ping)) return adjustLocalHealth(counted, -1);
  const suspected = suspect(counted, ping.target, now);
  return ping.isHelped ? suspected : adjustLocalHealth(suspected, 1);
}

/** Whether this node looks partitioned: poor local health, and no message since the ping. */
function isPartitioned({ contacts, localHealth }: Membership, { sentAt }: Ping): boolean {
  if (localHealth < partitionedStrain) return false;
  return [...contacts.values()].every((contact) => !isHeardSince(contact, sentAt));
}

/** A partitioned node suspects all members and marks all streams stale, without probing each. */
function suspectAll(state: Membership, now: number): Membership {
  const contacts = new Map(
    [...state.contacts].map(([id, contact]) => [id, { ...contact, missed: missedMax }]),
  );
  let next: Membership = { ...state, contacts };
  for (const id of state.known.keys()) next = suspect(next, id, now);
  return next;
}

function suspect(state: Membership, id: NodeId, now: number): Membership {
  const known = state.known.get(id);
  if (id === state.self || known === undefined || !isAlive(known)) return state;
  return adopt(state, { member: known.member, status: "suspect" }, now, [state.self]);
}

/** Counts direct misses only: a successful indirect probe does not show that the stream works. */
function countMissed(state: Membership, { target, sentAt }: Ping): Membership {
  const contact = state.contacts.get(target);
  if (contact?.isConnected !== true || isHeardSince(contact, sentAt)) return state;
  return withContact(state, target, { missed: contact.missed + 1 });
}

/** Any message from the target since the ping counts as an ack. */
function isAcked({ contacts }: Membership, { target, sentAt, isHeard }: Ping): boolean {
  return isHeard || isHeardSince(contacts.get(target), sentAt);
}

function isHeardSince(contact: Contact | undefined, time: number): boolean {
  return contact?.lastHeardAt !== undefined && contact.lastHeardAt >= time;
}
