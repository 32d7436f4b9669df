import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import { connectedPeers } from "./contact.ts";
import type { MemberUpdate } from "./messages.ts";
import { compareAssertions, isAlive } from "./precedence.ts";
import { sampleOf, scatteredText } from "./shuffled.ts";
import type { Membership, MembershipEffect } from "./state.ts";

/** An update is piggybacked on this many times log N messages. Same value as in memberlist. */
const retransmitFactor = 4;
/** A joining node learns of every member at once, and need not pass all of that on. */
const gossipQueueMax = 64;
/** The peers that get an update which many nodes send, or which is one of many. */
const sampledPeers = 16;
/** Up to this many live members, every hello carries the member list. */
const alwaysListedMax = 32;
/** In a larger cluster, the average number of peers whose hello does. */
const listedPeers = 4;

/** The current updates for these members, split into batches that each fit in one message. */
export function updatesOf(
  state: Membership,
  ids: Iterable<NodeId>,
): readonly (readonly MemberUpdate[])[] {
  const lists: MemberUpdate[][] = [];
  let bytesLeft = 0;
  for (const id of ids) {
    const known = state.known.get(id);
    if (known === undefined || known.status === "unheard") continue;
    const { member, status, suspicion, bytes } = known;
    const update = { status, member, ...(suspicion === undefined ? {} : { by: suspicion.by }) };
    if (lists.length === 0 || bytes > bytesLeft) {
      lists.push([]);
      bytesLeft = limits.memberUpdatesBytesMax;
    }
    lists.at(-1)?.push(update);
    bytesLeft -= bytes;
  }
  return lists;
}

/**
 * Sends the updates for these members to every connected peer, or to a sample where that would cost
 * N² in all: every node detects a death by itself, and a partitioned node suspects every member.
 */
export function broadcastUpdates(
  state: Membership,
  ids: readonly NodeId[],
): readonly MembershipEffect[] {
  if (ids.length === 0) return [];
  const isForAll = (id: NodeId): boolean =>
    id === state.self || (ids.length <= sampledPeers && state.known.get(id)?.status !== "dead");
  const peers = connectedPeers(state);
  const sample = new Set(sampleOf(peers, sampledPeers, state.seed + state.period.number));
  const [all, urgent] = [updatesOf(state, ids), updatesOf(state, ids.filter(isForAll))];
  return peers.flatMap((to) => sendUpdates(to, sample.has(to) ? all : urgent));
}

/**
 * Whether an update from a peer is sent on. A proven death is, if the peer told only a sample: some
 * nodes cannot see the refused connection themselves.
 */
export function isForwarded(before: Membership, after: Membership, id: NodeId): boolean {
  const known = after.known.get(id);
  const isProven = known?.status === "dead" && known.suspicion === undefined;
  return isProven && isAlive(before.known.get(id)) && after.aliveCount > sampledPeers + 1;
}

/** The member list for a peer, in batches. */
export function memberList(state: Membership, to: NodeId): readonly (readonly MemberUpdate[])[] {
  // The peer's own entry goes first: it may need to refute it, or to stop because of it.
  const others = new Set([to, ...state.known.keys()]);
  others.delete(state.self);
  return updatesOf(state, others);
}

/**
 * Whether the hello to this peer carries the member list. In a large cluster only a few do, because
 * a node that starts would otherwise send and receive N lists of N members.
 */
export function isListDue({ aliveCount, seed }: Membership, to: NodeId): boolean {
  if (aliveCount <= alwaysListedMax) return true;
  return scatteredText(to, seed) % aliveCount < listedPeers;
}

/** Sends one `rumours` (gossip) message per batch. */
export function sendUpdates(
  to: NodeId,
  lists: readonly (readonly MemberUpdate[])[],
): readonly MembershipEffect[] {
  return lists.map((rumours) => ({ kind: "send", to, message: { kind: "rumours", rumours } }));
}

/**
 * Selects the updates to piggyback on a ping or pong: first any that the receiver must refute, then
 * `more`, then the gossip queue.
 */
export function gossip(
  state: Membership,
  to: NodeId,
  more: readonly NodeId[],
): readonly [Membership, readonly MemberUpdate[]] {
  const refutable = state.known.get(to)?.status === "alive" ? [] : [to];
  const ids = new Set([...refutable, ...more, ...state.gossipQueue.keys()]);
  const rumours = updatesOf(state, ids)[0] ?? [];
  return [{ ...state, gossipQueue: gossipQueueAfter(state.gossipQueue, rumours) }, rumours];
}

/** Queues these members for gossip, with a retransmit count that suits the cluster size. */
export function enqueueGossip(state: Membership, ids: readonly NodeId[]): Membership {
  const retransmits = retransmitFactor * Math.ceil(Math.log10(state.aliveCount + 1));
  const gossipQueue = new Map(state.gossipQueue);
  for (const id of ids) gossipQueue.set(id, retransmits);
  if (gossipQueue.size <= gossipQueueMax) return { ...state, gossipQueue };
  return { ...state, gossipQueue: new Map([...gossipQueue].slice(-gossipQueueMax)) };
}

/** The one member whose turn it is to be piggybacked in probe `number`. */
export function inRotation({ known }: Membership, number: number): readonly NodeId[] {
  const index = number % known.size;
  return [...known.keys()].slice(index, index + 1);
}

/** The members for which this node has newer state than the given updates. */
export function outdated(state: Membership, rumours: readonly MemberUpdate[]): readonly NodeId[] {
  return rumours.flatMap((update) => {
    const known = state.known.get(update.member.id);
    return known !== undefined && compareAssertions(known, update) > 0 ? [update.member.id] : [];
  });
}

/** Moves each sent update to the back of the queue, or drops it after its last retransmit. */
function gossipQueueAfter(
  queue: ReadonlyMap<NodeId, number>,
  sent: readonly MemberUpdate[],
): ReadonlyMap<NodeId, number> {
  if (queue.size === 0) return queue;
  const next = new Map(queue);
  for (const { member } of sent) {
    const left = queue.get(member.id);
    next.delete(member.id);
    if (left !== undefined && left > 1) next.set(member.id, left - 1);
  }
  return next;
}
