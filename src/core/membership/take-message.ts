import type { NodeId } from "../ids.ts";
import { withContact } from "./contact.ts";
import { gossip, inRotation, memberList, outdated, updatesOf, sendUpdates } from "./gossip.ts";
import { reportHeard, probeIndirectly } from "./indirect-probe.ts";
import type { Vitals } from "./member.ts";
import { mergeUpdate } from "./merge-update.ts";
import type { MemberMessage, MemberUpdate } from "./messages.ts";
import { measured } from "./round-trip.ts";
import type { Membership, MembershipStep } from "./state.ts";

type Hello = Extract<MemberMessage, { kind: "hello" }>;
type Probe = Extract<MemberMessage, { kind: "ping" | "pong" }>;

/** Handles a membership message. Any message also proves that its sender is alive. */
export function takeMessage(
  state: Membership,
  from: NodeId,
  message: MemberMessage,
  vitals: Vitals,
  now: number,
): MembershipStep {
  const digest = "digest" in message && { digest: message.digest };
  const heard = withContact(state, from, { lastHeardAt: now, vitals, missed: 0, ...digest });
  const [next, reports] = reportHeard(heard, from);
  const [handled, responses] = handleMessage(next, from, message, now);
  return [handled, [...reports, ...responses]];
}

function handleMessage(
  state: Membership,
  from: NodeId,
  message: MemberMessage,
  now: number,
): MembershipStep {
  switch (message.kind) {
    case "hello":
      return handleHello(state, from, message, now);
    case "ping":
      return answerPing(state, from, message, now);
    case "pong":
      return mergeAndCorrect(
        notePong(state, from, message.number, now),
        from,
        message.rumours,
        now,
      );
    case "rumours":
      return mergeAndCorrect(state, from, message.rumours, now);
    case "ping-for":
      return probeIndirectly(state, from, message, now);
    case "heard":
    case "unheard":
      return [noteIndirectResult(state, message), []];
    case "disowned":
      return [message.nonce === state.nonce ? { ...state, end: "cloned" } : state, []];
  }
}

/** While two member lists differ, each pong carries one more member, so lost gossip is repaired. */
function answerPing(state: Membership, from: NodeId, ping: Probe, now: number): MembershipStep {
  const { number, digest } = ping;
  const corrected = outdated(state, ping.rumours);
  const heard = mergeUpdates(state, ping.rumours, now);
  const repair = digest === undefined || digest === heard.digest ? [] : inRotation(heard, number);
  const [next, rumours] = gossip(heard, from, [...corrected, ...repair]);
  const message = { kind: "pong", number, rumours, digest: next.digest } as const;
  return [next, [{ kind: "send", to: from, message }]];
}

/**
 * Sends no corrections, because this node's own hello carries the peer's entry. A peer that has
 * just started and does not know this node gets the member list, if the hello lacked it.
 */
function handleHello(state: Membership, from: NodeId, hello: Hello, now: number): MembershipStep {
  const { nonce, member, rumours } = hello;
  const last = state.contacts.get(from)?.life;
  if (last?.boot === member.boot && last.nonce !== nonce) {
    return [state, [{ kind: "send", to: from, message: { kind: "disowned", nonce } }]];
  }
  const met = withContact(state, from, { life: { boot: member.boot, nonce } });
  const next = mergeUpdates(met, [{ status: "alive", member }, ...rumours], now);
  const isNewProcess = state.known.get(from)?.member.boot !== member.boot;
  const isStarting = isNewProcess && rumours[0]?.member.id !== state.self;
  const needsList = isStarting && state.contacts.get(from)?.isListed === false;
  return [next, needsList ? sendUpdates(from, memberList(next, from)) : []];
}

/** Merges the updates and replies to stale ones with newer state, so both sides converge. */
function mergeAndCorrect(
  state: Membership,
  from: NodeId,
  rumours: readonly MemberUpdate[],
  now: number,
): MembershipStep {
  const corrections = updatesOf(state, outdated(state, rumours));
  return [mergeUpdates(state, rumours, now), sendUpdates(from, corrections)];
}

function mergeUpdates(
  state: Membership,
  rumours: readonly MemberUpdate[],
  now: number,
): Membership {
  return rumours.reduce((next, update) => mergeUpdate(next, update, now), state);
}

function notePong(state: Membership, from: NodeId, number: number, now: number): Membership {
  const { period, contacts } = state;
  const ping = [period.ping, period.previous][period.number - number];
  if (ping?.target !== from) return state;
  return withContact(state, from, measured(contacts.get(from), now - ping.sentAt));
}

function noteIndirectResult(
  state: Membership,
  { kind, number, target }: Extract<MemberMessage, { target: NodeId }>,
): Membership {
  const { period } = state;
  if (period.ping?.target !== target || period.number !== number) return state;
  const isHeard = period.ping.isHeard || kind === "heard";
  return { ...state, period: { ...period, ping: { ...period.ping, isHelped: true, isHeard } } };
}
