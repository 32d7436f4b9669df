import { sameData } from "../compare.ts";
import type { NodeId } from "../ids.ts";
import { withContact } from "./contact.ts";
import { deriveEffects } from "./effects.ts";
import { updatesOf, sendUpdates } from "./gossip.ts";
import { nextIndirectProbeEnd, reportUnheard } from "./indirect-probe.ts";
import { strangerOf, type Member } from "./member.ts";
import { adopt, renewSelf, ownMember } from "./merge-update.ts";
import { answerMs, askForHelp, nextAsk, periodMs, pingNext, renewStale } from "./ping.ts";
import { isAlive } from "./precedence.ts";
import { pingSoon } from "./probe-order.ts";
import { endSearch, restore } from "./restore.ts";
import type { Membership, MembershipEffect, MembershipInput, MembershipStep } from "./state.ts";
import { endSuspicions, nextSuspicionEnd, prolongSuspicions } from "./suspicion.ts";
import { takeMessage } from "./take-message.ts";

/** What a membership starts from. */
export interface MembershipStart {
  /** This node, at incarnation 0. */
  readonly member: Member;
  /** Drawn at each start. */
  readonly nonce: string;
  /** A whole number drawn at each start. */
  readonly seed: number;
}

/** A node that knows nobody but itself. `now` is monotonic milliseconds, here and in each step. */
export function startMembership({ member, nonce, seed }: MembershipStart, now: number): Membership {
  const nobody: Membership = {
    self: member.id,
    nonce,
    seed,
    known: new Map(),
    contacts: new Map(),
    gossipQueue: new Map(),
    probeOrder: [],
    period: { number: 0, endsAt: now + periodMs },
    indirectProbes: new Map(),
    searchEndsAt: Number.POSITIVE_INFINITY,
    strain: 0,
  };
  return adopt(nobody, { member, status: "alive" }, now);
}

/**
 * Who is there (PROTOCOL section 9): SWIM with Lifeguard over a full mesh of control streams. Each
 * member pings one other a second; who answers neither it nor those it asks for help is suspected,
 * and dead unless it refutes that in time. All claims are ordered (`compareAssertions`), so that nodes
 * that hear of each other come to know the same.
 */
export function stepMembership(
  state: Membership,
  input: MembershipInput,
  now: number,
): MembershipStep {
  if (state.end !== undefined) return [state, []];
  if (input.kind === "restore") return restore(state, input.rumours, now);
  const [next, effects] = take(state, input, now);
  const [settled, consequences] = deriveEffects(state, next, input.kind === "message");
  return [settled, [...effects, ...consequences]];
}

/** When a `tick` is due, in monotonic milliseconds; undefined once this node is no member. */
export function nextTickAt(state: Membership): number | undefined {
  if (state.end !== undefined) return undefined;
  const { endsAt } = state.period;
  return Math.min(endsAt, nextAsk(state), nextIndirectProbeEnd(state), nextSuspicionEnd(state));
}

type Taken = Exclude<MembershipInput, { kind: "restore" }>;

function take(state: Membership, input: Taken, now: number): MembershipStep {
  switch (input.kind) {
    case "connected":
      return sayHello(state, input.peer);
    case "disconnected":
      return [loseStream(state, input.peer, input.isRefused, now), []];
    case "message":
      return takeMessage(state, input.from, input.message, input.vitals, now);
    case "tick":
      return tick(state, now);
    case "describe": {
      const own = ownMember(state);
      const isNew = !sameData({ ...own, ...input.facts }, own);
      return [isNew ? renewSelf(state, input.facts, now) : state, []];
    }
    case "retire":
      return [conclude(state, input.id, "retired", now), []];
    case "leave":
      return [conclude(state, state.self, "left", now), []];
  }
}

function sayHello(state: Membership, to: NodeId): MembershipStep {
  const { self, nonce, known } = state;
  // What the peer must refute, or may not survive, comes first.
  const others = new Set([to, ...known.keys()]);
  others.delete(self);
  const [rumours = [], ...more] = updatesOf(state, others);
  const message = { kind: "hello", nonce, member: ownMember(state), rumours } as const;
  return [
    withContact(state, to, { isConnected: true, missed: 0, confirmed: new Map() }),
    [{ kind: "send", to, message }, ...sendUpdates(to, more)],
  ];
}

/** A refused connection proves that the life which had the stream is over, but not a later one. */
function loseStream(state: Membership, peer: NodeId, isRefused: boolean, now: number): Membership {
  const lost = withContact(state, peer, { isConnected: false, missed: 0 });
  const known = state.known.get(peer);
  if (!isAlive(known)) return lost;
  const isOver = isRefused && known?.member.boot === state.contacts.get(peer)?.life?.boot;
  return isOver ? conclude(lost, peer, "dead", now) : pingSoon(lost, peer);
}

/** What this node knows by itself, and no ping has to show. */
function conclude(
  state: Membership,
  id: NodeId,
  status: "dead" | "left" | "retired",
  now: number,
): Membership {
  const member = state.known.get(id)?.member ?? (status === "retired" ? strangerOf(id) : undefined);
  if (member === undefined) return state;
  const next = adopt(state, { member, status }, now);
  return id === state.self && status !== "dead" ? { ...next, end: status } : next;
}

function tick(state: Membership, now: number): MembershipStep {
  const lateMs = now - state.period.endsAt;
  // Whoever was held up itself, stopped or swapped out, blames nobody for that time.
  let next = lateMs > answerMs ? excuse(state, lateMs) : state;
  const effects: MembershipEffect[] = [];
  for (const act of [pingNext, askForHelp, reportUnheard, endSuspicions, renewStale, endSearch]) {
    const [after, wanted] = act(next, now);
    next = after;
    effects.push(...wanted);
  }
  return [next, effects];
}

/**
 * Voids the ping under way, and gives suspects that time back and a little more: what they sent
 * meanwhile is yet to be read.
 */
function excuse(state: Membership, lateMs: number): Membership {
  const { number, endsAt } = state.period;
  return prolongSuspicions({ ...state, period: { number, endsAt } }, lateMs + answerMs);
}
