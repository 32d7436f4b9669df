import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { Rumour } from "./messages.ts";
import { compareClaims } from "./precedence.ts";
import type { Membership, MembershipEffect } from "./state.ts";
import { countAlive } from "./suspicion.ts";

/** Times log N that what is new rides on pings and pongs; the value that memberlist has. */
const tellingsFactor = 4;

/** What is known of these members, in as many lists as messages are needed to carry them. */
export function rumoursOf(
  state: Membership,
  ids: Iterable<NodeId>,
): readonly (readonly Rumour[])[] {
  const lists: Rumour[][] = [];
  let room = 0;
  for (const id of ids) {
    const known = state.known.get(id);
    if (known === undefined || known.status === "unheard") continue;
    const { member, status, doubt, bytes } = known;
    const rumour = { status, member, ...(doubt === undefined ? {} : { by: doubt.by }) };
    if (lists.length === 0 || bytes > room) {
      lists.push([]);
      room = limits.rumoursBytesMax;
    }
    lists.at(-1)?.push(rumour);
    room -= bytes;
  }
  return lists;
}

/** Sends that to everybody with an open stream. */
export function tellAll(state: Membership, ids: readonly NodeId[]): readonly MembershipEffect[] {
  const lists = rumoursOf(state, ids);
  if (lists.length === 0) return [];
  const peers = [...state.contacts].filter(([, { isConnected }]) => isConnected);
  return peers.flatMap(([to]) => tell(to, lists));
}

/** Sends these lists to one peer. */
export function tell(
  to: NodeId,
  lists: readonly (readonly Rumour[])[],
): readonly MembershipEffect[] {
  return lists.map((rumours) => ({ kind: "send", to, message: { kind: "rumours", rumours } }));
}

/** What rides on a ping or pong: first what the receiver must refute, then `more`, then news. */
export function gossip(
  state: Membership,
  to: NodeId,
  more: readonly NodeId[],
): readonly [Membership, readonly Rumour[]] {
  const refutable = state.known.get(to)?.status === "alive" ? [] : [to];
  const ids = new Set([...refutable, ...more, ...state.news.keys()]);
  const rumours = rumoursOf(state, ids)[0] ?? [];
  return [{ ...state, news: newsAfter(state.news, rumours) }, rumours];
}

/** News with these members in it, to be told as often as a cluster of this size needs. */
export function withNews(state: Membership, ids: readonly NodeId[]): Membership {
  const tellings = tellingsFactor * Math.ceil(Math.log10(countAlive(state) + 1));
  const news = new Map(state.news);
  for (const id of ids) news.set(id, tellings);
  return { ...state, news };
}

/** Members of whom this node knows better. */
export function outdated(state: Membership, rumours: readonly Rumour[]): readonly NodeId[] {
  return rumours.flatMap((rumour) => {
    const known = state.known.get(rumour.member.id);
    return known !== undefined && compareClaims(known, rumour) > 0 ? [rumour.member.id] : [];
  });
}

/** What was told goes to the end, until it has been told often enough. */
function newsAfter(
  news: ReadonlyMap<NodeId, number>,
  told: readonly Rumour[],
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
