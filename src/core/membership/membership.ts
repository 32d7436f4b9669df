import { sameData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { withContact, connectedPeers } from "./contact.ts";
import { deriveEffects } from "./effects.ts";
import { isListDue, memberList, updatesOf, sendUpdates } from "./gossip.ts";
import { nextIndirectProbeEnd, reportUnheard } from "./indirect-probe.ts";
import { placeholderMember, type Member } from "./member.ts";
import { adopt, renewSelf, ownMember } from "./merge-update.ts";
import {
  answerMs,
  requestIndirectProbes,
  nextAsk,
  periodEnd,
  periodMs,
  pingNext,
  renewStale,
} from "./ping.ts";
import { isAlive } from "./precedence.ts";
import { pingSoon } from "./probe-order.ts";
import { briefSearch, endSearch, restore, resumeSearch, searchBriefly } from "./restore.ts";
import type { Membership, MembershipEffect, MembershipInput, MembershipStep } from "./state.ts";
import { endSuspicions, nextSuspicionEnd, prolongSuspicions } from "./suspicion.ts";
import { takeMessage } from "./take-message.ts";
import { asRemoved } from "./temporary.ts";

export interface MembershipStart {
  /** This node, at incarnation 0. */
  readonly member: Member;
  /** Random for each process start. */
  readonly nonce: string;
  /** A random integer for each process start. */
  readonly seed: number;
}

/** The initial state, with only this node. `now` is monotonic milliseconds, as in every step. */
export function startMembership({ member, nonce, seed }: MembershipStart, now: number): Membership {
  const empty: Membership = {
    self: member.id,
    nonce,
    seed,
    known: new Map(),
    aliveCount: 0,
    suspected: [],
    digest: 0,
    contacts: new Map(),
    gossipQueue: new Map(),
    probeOrder: [],
    period: { number: 0, endsAt: now + periodMs },
    indirectProbes: new Map(),
    searchEndsAt: Number.POSITIVE_INFINITY,
    nextSearchAt: now + briefSearch.pauseMs,
    localHealth: 0,
    graceMs: 0,
  };
  return adopt(empty, { member, status: "alive" }, now);
}

/**
 * The membership state machine: SWIM with Lifeguard over a full mesh of control streams
 * (docs/protocol.md). Each member probes one other member per second. A target that fails both the
 * direct and the indirect probes is suspected, and is declared dead unless it refutes in time.
 * Assertions are totally ordered (`compareAssertions`), so connected nodes converge.
 */
export function stepMembership(
  state: Membership,
  input: MembershipInput,
  now: number,
): MembershipStep {
  if (state.end !== undefined) return [state, []];
  if (input.kind === "restore") return restore(state, input.rumours, now);
  const [next, effects] = handleInput(state, input, now);
  const [settled, consequences] = deriveEffects(state, next, input.kind === "message");
  return [settled, [...effects, ...consequences]];
}

/** When the next `tick` is due, in monotonic milliseconds; undefined once membership has ended. */
export function nextTickAt(state: Membership): number | undefined {
  if (state.end !== undefined) return undefined;
  const endsAt = periodEnd(state);
  return Math.min(endsAt, nextAsk(state), nextIndirectProbeEnd(state), nextSuspicionEnd(state));
}

type StepInput = Exclude<MembershipInput, { kind: "restore" }>;

function handleInput(state: Membership, input: StepInput, now: number): MembershipStep {
  switch (input.kind) {
    case "connected":
      return sendHello(state, input.peer);
    case "disconnected":
      return resumeSearch(loseStream(state, input.peer, input.isRefused, now), now);
    case "message":
      return takeMessage(state, input.from, input.message, input.vitals, now);
    case "tick":
      return tick(state, input.graceMs ?? 0, now);
    case "describe": {
      const own = ownMember(state);
      const isNew = !sameData({ ...own, ...input.facts }, own);
      return [isNew ? renewSelf(state, input.facts, now) : state, []];
    }
    case "vitals":
      // Every message carries them, so empty gossip is enough.
      return [state, connectedPeers(state).flatMap((to) => sendUpdates(to, [[]]))];
    case "retire":
      return [setStatus(state, input.id, "retired", now), []];
    case "leave":
      return [setStatus(state, state.self, "left", now), []];
  }
}

function sendHello(state: Membership, to: NodeId): MembershipStep {
  const { nonce } = state;
  const isListed = isListDue(state, to);
  const [rumours = [], ...more] = isListed ? memberList(state, to) : updatesOf(state, [to]);
  const message = { kind: "hello", nonce, member: ownMember(state), rumours } as const;
  return [
    withContact(state, to, { isConnected: true, isListed, missed: 0 }),
    [{ kind: "send", to, message }, ...sendUpdates(to, more)],
  ];
}

/** A refused connection proves that the boot that held the stream is dead, but not a later one. */
function loseStream(state: Membership, peer: NodeId, isRefused: boolean, now: number): Membership {
  const lost = withContact(state, peer, { isConnected: false, missed: 0 });
  const known = state.known.get(peer);
  if (!isAlive(known)) return lost;
  const isOver = isRefused && known?.member.boot === state.contacts.get(peer)?.life?.boot;
  return isOver ? setStatus(lost, peer, "dead", now) : pingSoon(lost, peer);
}

/** Sets a status that this node knows first-hand, without a probe. */
function setStatus(
  state: Membership,
  id: NodeId,
  status: "dead" | "left" | "retired",
  now: number,
): Membership {
  const member =
    state.known.get(id)?.member ?? (status === "retired" ? placeholderMember(id) : undefined);
  if (member === undefined) return state;
  const next = adopt(
    state,
    { member: status === "retired" ? asRemoved(member) : member, status },
    now,
  );
  return id === state.self && status !== "dead" ? { ...next, end: status } : next;
}

function tick(state: Membership, graceMs: number, now: number): MembershipStep {
  const { endsAt, ping } = state.period;
  const lateMs = now - Math.max(endsAt, ping?.failsAt ?? endsAt);
  // If this process was stalled (stopped or swapped out), do not count that time against peers.
  let next = lateMs > answerMs ? compensateForStall(state, lateMs) : state;
  if (graceMs !== next.graceMs) next = { ...next, graceMs };
  const effects: MembershipEffect[] = [];
  for (const act of [
    pingNext,
    requestIndirectProbes,
    reportUnheard,
    endSuspicions,
    renewStale,
    endSearch,
    searchBriefly,
  ]) {
    const [after, wanted] = act(next, now);
    next = after;
    effects.push(...wanted);
  }
  return [next, effects];
}

/**
 * Discards the current probe and extends every suspicion by the stall plus a margin, because
 * messages that arrived during the stall have not been read yet.
 */
function compensateForStall(state: Membership, lateMs: number): Membership {
  const { number, endsAt } = state.period;
  return prolongSuspicions({ ...state, period: { number, endsAt } }, lateMs + answerMs);
}
