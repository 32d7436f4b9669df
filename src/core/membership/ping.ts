import type { NodeId } from "../ids.ts";
import { isConnected, withContact } from "./contact.ts";
import { gossip } from "./gossip.ts";
import { adopt, adjustLocalHealth } from "./merge-update.ts";
import { isAlive } from "./precedence.ts";
import { shuffleProbeOrder } from "./probe-order.ts";
import { shuffled } from "./shuffled.ts";
import type { Contact, Membership, MembershipEffect, MembershipStep, Ping } from "./state.ts";

/** One ping in each, whatever the size of the cluster. */
export const periodMs = 1_000;
/** How long an answer may take before others are asked whether they hear the target. */
export const answerMs = 500;
/** How many others. */
const helpersMax = 3;
/** Pings in a row after which a stream is taken for a stale one: its peer can't come back by it. */
const missedMax = 2;
/** Reached by two pings in a row, of 1 and 2 s, that neither the target nor a helper answers. */
const strainOfCutOff = 2;

/**
 * Ends the period where it is over, and starts the next one with a ping to the next in line.
 * @see Das, Gupta, Motivala, "SWIM", 2002
 */
export function pingNext(state: Membership, now: number): MembershipStep {
  if (now < state.period.endsAt) return [state, []];
  const judged = judge(state, now);
  const number = state.period.number + 1;
  const [target, ...probeOrder] = shuffleProbeOrder(judged);
  const endsAt = now + periodMs * (1 + judged.strain);
  if (target === undefined) return [{ ...judged, probeOrder, period: { number, endsAt } }, []];
  const hasStream = isConnected(judged, target);
  const askAt = hasStream ? now + answerMs * (1 + judged.strain) : now;
  const ping = { target, sentAt: now, askAt, isHelped: false, isHeard: false, told: [] };
  if (!hasStream) return [{ ...judged, probeOrder, period: { number, endsAt, ping } }, []];
  const [next, rumours] = gossip(judged, target, inTurn(judged, target, number));
  const told = rumours.flatMap(({ member }) => judged.known.get(member.id) ?? []);
  return [
    { ...next, probeOrder, period: { number, endsAt, ping: { ...ping, told } } },
    [{ kind: "send", to: target, message: { kind: "ping", number, rumours } }],
  ];
}

/** Asks others to ping who has not answered. */
export function askForHelp(state: Membership, now: number): MembershipStep {
  const { number, ping } = state.period;
  if (ping === undefined || now < nextAsk(state)) return [state, []];
  const { target } = ping;
  const helpers = [...state.contacts.keys()].filter(
    (id) => id !== target && isConnected(state, id) && isAlive(state.known.get(id)),
  );
  const asked = shuffled(helpers, state.seed - number).slice(0, helpersMax);
  const message = { kind: "ping-for", number, target } as const;
  return [
    { ...state, period: { ...state.period, ping: { ...ping, askAt: undefined } } },
    asked.map((to) => ({ kind: "send", to, message })),
  ];
}

/** When others are to be asked; infinity where they need not be. */
export function nextAsk(state: Membership): number {
  const { ping } = state.period;
  if (ping?.askAt === undefined || isAnswered(state, ping)) return Number.POSITIVE_INFINITY;
  return ping.askAt;
}

/**
 * Asks for a new connection where the peer no longer answers by the one there is. Until the old one
 * is closed, a restarted peer may be refused.
 */
export function renewStale(state: Membership): MembershipStep {
  const stale = [...state.known.values()].flatMap((known) => {
    const contact = state.contacts.get(known.member.id);
    const isStale = (contact?.missed ?? 0) >= (isAlive(known) ? missedMax : 1);
    return contact?.isConnected === true && isStale ? [known.member] : [];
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

/**
 * Each ping tells of one member beside the news, unless the target has answered one that said the
 * same: in time all hear all, whatever was lost.
 */
function inTurn({ known, contacts }: Membership, target: NodeId, number: number) {
  const [id, next] = [...known][number % known.size] ?? [];
  const isConfirmed = id === undefined || contacts.get(target)?.confirmed?.get(id) === next;
  return isConfirmed ? [] : [id];
}

/** What the ping of the period that is over says of its target, and of this node. */
function judge(state: Membership, now: number): Membership {
  const { ping } = state.period;
  if (ping === undefined) return state;
  if (isCutOff(state, ping)) return adjustLocalHealth(suspectAll(state, now), 1);
  const counted = countMissed(state, ping);
  if (isAnswered(state, ping)) return adjustLocalHealth(counted, -1);
  const suspected = suspect(counted, ping.target, now);
  return ping.isHelped ? suspected : adjustLocalHealth(suspected, 1);
}

/** Whether nobody at all was heard since the ping, and little before it. */
function isCutOff({ contacts, strain }: Membership, { sentAt }: Ping): boolean {
  const isSilent = [...contacts.values()].every((contact) => !isHeardSince(contact, sentAt));
  return strain >= strainOfCutOff && isSilent;
}

/** Whoever is cut off need not ask one after the other, neither for members nor for streams. */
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

/** That others hear the target does not help a stream that it does not answer by. */
function countMissed(state: Membership, { target, sentAt }: Ping): Membership {
  const contact = state.contacts.get(target);
  if (contact?.isConnected !== true || isHeardSince(contact, sentAt)) return state;
  return withContact(state, target, { missed: contact.missed + 1 });
}

/** Whatever the target has sent since proves as much as a pong. */
function isAnswered({ contacts }: Membership, { target, sentAt, isHeard }: Ping): boolean {
  return isHeard || isHeardSince(contacts.get(target), sentAt);
}

function isHeardSince(contact: Contact | undefined, time: number): boolean {
  return contact?.lastHeardAt !== undefined && contact.lastHeardAt >= time;
}
