import type { NodeId } from "../ids.ts";
import type { Member, Vitals } from "./member.ts";
import type { MemberMessage, MemberUpdate } from "./messages.ts";
import type { MemberAssertion } from "./precedence.ts";

/** The fields that a node may change about itself while it runs. */
export type MemberFacts = Omit<Member, "id" | "boot" | "incarnation" | "version">;

export type MembershipInput =
  /** Network events, delivered in order for each peer. */
  | { readonly kind: "connected"; readonly peer: NodeId }
  | { readonly kind: "disconnected"; readonly peer: NodeId; readonly isRefused: boolean }
  | {
      readonly kind: "message";
      readonly from: NodeId;
      readonly message: MemberMessage;
      readonly vitals: Vitals;
    }
  /** Due at `nextTickAt`. An extra tick is harmless. */
  | { readonly kind: "tick"; readonly graceMs?: number }
  /** This node's current description. It is gossiped only if it has changed. */
  | { readonly kind: "describe"; readonly facts: MemberFacts }
  /** This node's vitals cannot wait for the next probes. */
  | { readonly kind: "vitals" }
  /** An operator removes a member permanently. */
  | { readonly kind: "retire"; readonly id: NodeId }
  /** Leaves the cluster gracefully. All later inputs are ignored. */
  | { readonly kind: "leave" }
  /** The address book, read before the network starts. */
  | { readonly kind: "restore"; readonly rumours: readonly MemberUpdate[] };

/** Why this identity is no longer valid. The node must stop, and needs a new one to rejoin. */
export type DisownedReason =
  /** An operator removed it. */
  | "retired"
  /** Peers know a higher boot number, so its disk was rolled back or copied. */
  | "rolled-back"
  /** Another process has the same identity and boot number. */
  | "cloned";

/** Actions for the engine to perform, in order. */
export type MembershipEffect =
  /** Dropped if no stream is open. The engine adds this node's vitals. */
  | { readonly kind: "send"; readonly to: NodeId; readonly message: MemberMessage }
  /** Keep a stream open, redialling indefinitely. New addresses replace earlier ones. */
  | { readonly kind: "seek"; readonly id: NodeId; readonly addresses: readonly string[] }
  /** Disconnect and stop dialling. Followed by `seek`, it forces a reconnect. */
  | { readonly kind: "abandon"; readonly id: NodeId }
  /** The member's description or status changed. Used by the address book and watchers. */
  | { readonly kind: "changed"; readonly id: NodeId }
  | { readonly kind: "disowned"; readonly reason: DisownedReason };

/** This node's entry for a member, merged from gossip. */
export interface Known extends MemberAssertion {
  /** When `isAlive` last changed for the member, in monotonic milliseconds. */
  readonly since: number;
  /** Set if it failed probes: when this node learned of that, and which nodes suspect it. */
  readonly suspicion?: { readonly since: number; readonly by: readonly NodeId[] };
  /** Size of its description as JSON. */
  readonly bytes: number;
}

/** The state of this node's direct connection to a peer. */
export interface Contact {
  readonly isConnected: boolean;
  /** This node's hello on this stream carried the member list. */
  readonly isListed?: boolean;
  /** Consecutive pings that the peer did not acknowledge directly. */
  readonly missed: number;
  /** The peer's process, from its last hello. */
  readonly life?: { readonly boot: number; readonly nonce: string };
  /** When its last message arrived, in monotonic milliseconds. `vitals` came with it. */
  readonly lastHeardAt?: number;
  readonly vitals?: Vitals;
  readonly rttMs?: number;
  /** The round trip without outliers, on which probe timeouts are based. */
  readonly usualRttMs?: number;
  /** The digest of its member list, from its last probe. */
  readonly digest?: number;
}

/** The probe of one protocol period and its result. */
export interface Ping {
  readonly target: NodeId;
  readonly sentAt: number;
  /** When to request indirect probes; undefined once they have been requested. */
  readonly askAt: number | undefined;
  /** Without an ack, the period lasts at least until then. */
  readonly failsAt: number;
  /** An indirect prober sent an ack or a nack, so this node is not the partitioned one. */
  readonly isHelped: boolean;
  /** An indirect probe reached the target. */
  readonly isHeard: boolean;
}

/** A probe on behalf of another node. */
export interface IndirectProbe {
  readonly target: NodeId;
  readonly number: number;
  readonly endsAt: number;
}

/** Opaque to callers: change it with `stepMembership` and read it with `seenMembers`. */
export interface Membership {
  readonly self: NodeId;
  readonly nonce: string;
  /** Seeds every random choice. */
  readonly seed: number;
  /** Why this node is no longer a member. */
  readonly end?: "left" | DisownedReason;
  /** Includes this node. */
  readonly known: ReadonlyMap<NodeId, Known>;
  /** The number of live members in `known`, including suspects. */
  readonly aliveCount: number;
  /** The members in `known` that are declared dead unless they are heard from in time. */
  readonly suspected: readonly NodeId[];
  /** The XOR of a hash of each entry in `known`. Equal on nodes that agree about all members. */
  readonly digest: number;
  readonly contacts: ReadonlyMap<NodeId, Contact>;
  /** Remaining retransmits of each member's update, least recently sent first. */
  readonly gossipQueue: ReadonlyMap<NodeId, number>;
  /** The remaining probe targets of this round. */
  readonly probeOrder: readonly NodeId[];
  /** The current protocol period. Probes are numbered from 1. */
  readonly period: {
    readonly number: number;
    readonly endsAt: number;
    readonly ping?: Ping;
    /** The probe of the period before, whose pong may still arrive over a slow link. */
    readonly previous?: Ping | undefined;
  };
  /** Keyed by the requesting node. */
  readonly indirectProbes: ReadonlyMap<NodeId, IndirectProbe>;
  /** When to stop dialling members that have left; infinity afterwards. */
  readonly searchEndsAt: number;
  /** When to dial some of them again. */
  readonly nextSearchAt: number;
  /**
   * The local health multiplier; 0 is healthy. Probe timeouts are scaled by `1 + strain`.
   * @see Dadgar, Phillips, Currey, "Lifeguard", 2018: Local Health Multiplier
   */
  readonly localHealth: number;
  /** The extra time that probes and suspects get, because this node lagged at the last tick. */
  readonly graceMs: number;
}

export type MembershipStep = readonly [state: Membership, effects: readonly MembershipEffect[]];
