import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { MemberUpdate } from "./messages.ts";
import { compareAssertions } from "./precedence.ts";
import type { Membership, MembershipEffect } from "./state.ts";

/** An update is piggybacked on this many times log N messages. Same value as in memberlist. */
const retransmitFactor = 4;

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

/** Sends the updates for these members to every connected peer. */
export function broadcastUpdates(
  state: Membership,
  ids: readonly NodeId[],
): readonly MembershipEffect[] {
  const lists = updatesOf(state, ids);
  if (lists.length === 0) return [];
  const peers = [...state.contacts].filter(([, { isConnected }]) => isConnected);
  return peers.flatMap(([to]) => sendUpdates(to, lists));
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
  return { ...state, gossipQueue };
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
