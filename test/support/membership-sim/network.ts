import type { NodeId } from "../../../src/core/ids.ts";
import type { MemberMessage } from "../../../src/core/membership/messages.ts";
import type { MembershipInput } from "../../../src/core/membership/state.ts";
import type { Chance } from "../chance.ts";
import { someVitals } from "../lone-member.ts";
import type { Timeline } from "../timeline.ts";
import type { SimNode } from "./node.ts";

/** What lies between nodes, and how bad it is. */
export interface Surroundings {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  /** Share of messages that are lost. */
  loss: number;
  /** Milliseconds that a message takes at most. */
  delayMs: number;
  /** Further milliseconds that a message takes, such as for distance and retransmissions. */
  transitMs?: (from: NodeId, to: NodeId) => number;
  /** Side of a partition that a node is on; 0 where nothing is said. */
  sides: ReadonlyMap<NodeId, number>;
  /** Messages so far. */
  sent: number;
  /** Gives an input to the machine of a node, now or when it goes on. */
  feed(node: SimNode, input: MembershipInput): void;
}

export interface Network {
  /** Dials it until there is a stream, and again whenever it is lost. */
  seek(node: SimNode, peer: NodeId): void;
  /** Closes what is open and dials no more. */
  abandon(node: SimNode, peer: NodeId): void;
  send(node: SimNode, to: NodeId, message: MemberMessage): void;
  /** The node's process is gone; whoever is reached by the kernel's reset knows. */
  breakStreams(node: SimNode): void;
}

/** Between two attempts to dial. */
const redialMs = 5_000;

/**
 * Streams as `ports/network.ts` promises them, with the traps of the real one: an end may stay open
 * long after the other is gone, and whoever has one refuses to be dialled by a greater id.
 */
export function createNetwork(surroundings: Surroundings): Network {
  const { timeline, chance, nodes } = surroundings;
  /** When the last message of a stream arrives, so that none overtakes it. */
  const lastArrivals = new Map<string, number>();
  let connections = 0;

  function reaches(a: NodeId, b: NodeId): boolean {
    const { sides } = surroundings;
    return (sides.get(a) ?? 0) === (sides.get(b) ?? 0);
  }

  /** Does it later, unless the process that it is for has ended by then. */
  function later(node: SimNode, delay: number, act: () => void): void {
    const { boot } = node;
    timeline.after(delay, () => {
      if (node.state !== undefined && node.boot === boot) act();
    });
  }

  function dial(node: SimNode, peer: NodeId): void {
    const target = nodes.get(peer);
    if (target === undefined || !node.sought.has(peer) || node.streams.has(peer)) return;
    const isSilent = !reaches(node.id, peer) || target.isDark || target.isPaused || node.isPaused;
    if (!isSilent && target.state === undefined) tellLoss(node, peer, true);
    else if (!isSilent && !(target.streams.has(node.id) && peer < node.id)) {
      connect(node, target);
      return;
    }
    tellLoss(node, peer, false);
    later(node, redialMs * (0.5 + chance.float()), () => dial(node, peer));
  }

  function connect(node: SimNode, target: SimNode): void {
    connections += 1;
    for (const [end, other] of [
      [node, target],
      [target, node],
    ] as const) {
      if (end.streams.has(other.id)) end.lost.add(other.id);
      tellLoss(end, other.id, false);
      end.streams.set(other.id, connections);
    }
    surroundings.feed(node, { kind: "connected", peer: target.id });
    surroundings.feed(target, { kind: "connected", peer: node.id });
  }

  function tellLoss(node: SimNode, peer: NodeId, isRefused: boolean): void {
    if (node.lost.delete(peer)) {
      surroundings.feed(node, { kind: "disconnected", peer, isRefused });
    }
  }

  /** This end is closed; half of the nodes dial before they tell, the others tell at once. */
  function lose(node: SimNode, peer: NodeId): void {
    node.streams.delete(peer);
    node.lost.add(peer);
    if (node.id > peer) tellLoss(node, peer, false);
    later(node, 1 + chance.float() * 20, () => dial(node, peer));
  }

  /** Closes the other end, if the word of it gets there. */
  function closeOther(node: SimNode, peer: NodeId, connection: number): void {
    const other = nodes.get(peer);
    if (other === undefined || !reaches(node.id, peer)) return;
    later(other, 1 + chance.float() * 5, () => {
      if (other.streams.get(node.id) === connection) lose(other, node.id);
    });
  }

  return {
    seek(node, peer) {
      node.sought.add(peer);
      later(node, 1 + chance.float() * 20, () => dial(node, peer));
    },
    abandon(node, peer) {
      node.sought.delete(peer);
      const connection = node.streams.get(peer);
      if (connection === undefined) return;
      node.streams.delete(peer);
      node.lost.add(peer);
      tellLoss(node, peer, false);
      closeOther(node, peer, connection);
    },
    send(node, to, message) {
      const target = nodes.get(to);
      const connection = node.streams.get(to);
      if (target === undefined || connection === undefined) return;
      surroundings.sent += 1;
      if (chance.holds(surroundings.loss)) return;
      const stream = `${connection}/${to}`;
      const transitMs = surroundings.transitMs?.(node.id, to) ?? 0.2;
      const soonest = timeline.now() + transitMs + chance.float() * surroundings.delayMs;
      const arrival = Math.max(soonest, lastArrivals.get(stream) ?? 0);
      lastArrivals.set(stream, arrival);
      later(target, arrival - timeline.now(), () => {
        if (target.streams.get(node.id) !== connection || !reaches(node.id, to)) return;
        surroundings.feed(target, { kind: "message", from: node.id, message, vitals: someVitals });
      });
    },
    breakStreams(node) {
      for (const [peer, connection] of node.streams) {
        if (!node.isDark) closeOther(node, peer, connection);
      }
    },
  };
}
