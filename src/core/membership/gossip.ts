import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { MemberUpdate } from "./messages.ts";
import { compareAssertions } from "./precedence.ts";
import type { Membership, MembershipEffect } from "./state.ts";
import { countAlive } from "./suspicion.ts";

/** Times log N that what is new rides on pings and pongs; the value that memberlist has. */
const retransmitFactor = 4;

/** What is known of these members, in as many lists as messages are needed to carry them. */
export function updatesOf(
  state: Membership,
  ids: Iterable<NodeId>,
): readonly (readonly MemberUpdate[])[] {
  const lists: MemberUpdate[][] = [];
  let room = 0;
  for (const id of ids) {
    const known = state.known.get(id);
    if (known === undefined || known.status === "unheard") continue;
    const { member, status, suspicion, bytes } = known;
    const update = { status, member, ...(suspicion === undefined ? {} : { by: suspicion.by }) };
    if (lists.length === 0 || bytes > room) {
      lists.push([]);
      room = limits.memberUpdatesBytesMax;
    }
    lists.at(-1)?.push(update);
    room -= bytes;
  }
  return lists;
}

/** Sends that to everybody with an open stream. */
export function broadcastUpdates(
  state: Membership,
  ids: readonly NodeId[],
): readonly MembershipEffect[] {
  const lists = updatesOf(state, ids);
  if (lists.length === 0) return [];
  const peers = [...state.contacts].filter(([, { isConnected }]) => isConnected);
  return peers.flatMap(([to]) => sendUpdates(to, lists));
}

/** Sends these lists to one peer. */
export function sendUpdates(
  to: NodeId,
  lists: readonly (readonly MemberUpdate[])[],
): readonly MembershipEffect[] {
  return lists.map((rumours) => ({ kind: "send", to, message: { kind: "rumours", rumours } }));
}

/** What rides on a ping or pong: first what the receiver must refute, then `more`, then news. */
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

/** News with these members in it, to be told as often as a cluster of this size needs. */
export function enqueueGossip(state: Membership, ids: readonly NodeId[]): Membership {
  const retransmits = retransmitFactor * Math.ceil(Math.log10(countAlive(state) + 1));
  const gossipQueue = new Map(state.gossipQueue);
  for (const id of ids) gossipQueue.set(id, retransmits);
  return { ...state, gossipQueue };
}

/** Members of whom this node knows better. */
export function outdated(state: Membership, rumours: readonly MemberUpdate[]): readonly NodeId[] {
  return rumours.flatMap((update) => {
    const known = state.known.get(update.member.id);
    return known !== undefined && compareAssertions(known, update) > 0 ? [update.member.id] : [];
  });
}

/** What was told goes to the end, until it has been told often enough. */
function gossipQueueAfter(
  news: ReadonlyMap<NodeId, number>,
  told: readonly MemberUpdate[],
): ReadonlyMap<NodeId, number> {
  if (news.size === 0) return news;
  const next = new Map(news);
  for (const { member } of told) {
    const left = news.get(member.id);
    next.delete(member.id);
    if (left !== undefined && left > 1) next.set(member.id, left - 1);
  }
  return next;
}
