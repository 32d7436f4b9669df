import type { NodeId } from "../ids.ts";
import type { Member, Vitals } from "./member.ts";
import type { MemberMessage, MemberUpdate } from "./messages.ts";
import type { MemberAssertion } from "./precedence.ts";

/** What a node may change about itself while it runs. */
export type MemberFacts = Omit<Member, "id" | "boot" | "incarnation" | "version">;

/** What the machine is stepped with. */
export type MembershipInput =
  /** As the network tells them: in order for one peer. */
  | { readonly kind: "connected"; readonly peer: NodeId }
  | { readonly kind: "disconnected"; readonly peer: NodeId; readonly isRefused: boolean }
  | {
      readonly kind: "message";
      readonly from: NodeId;
      readonly message: MemberMessage;
      readonly vitals: Vitals;
    }
  /** Due at `nextTickAt`; one too many does nothing. */
  | { readonly kind: "tick" }
  /** Facts of this node as they are now; told only where they differ. */
  | { readonly kind: "describe"; readonly facts: MemberFacts }
  /** An operator removes a member for good. */
  | { readonly kind: "retire"; readonly id: NodeId }
  /** Says goodbye; nothing is done after it. */
  | { readonly kind: "leave" }
  /** The address book, read before the network starts. */
  | { readonly kind: "restore"; readonly rumours: readonly MemberUpdate[] };

/** Why this identity may not go on: the node must stop, and mint a new one to come back. */
export type DisownedReason =
  /** An operator removed it. */
  | "retired"
  /** Others know a later start of it: its disk was rolled back, or copied. */
  | "rolled-back"
  /** Another process has its identity and boot number. */
  | "cloned";

/** What the machine wants done; the shell does it, in this order. */
export type MembershipEffect =
  /** Lost where no stream is open. The shell adds this node's vitals. */
  | { readonly kind: "send"; readonly to: NodeId; readonly message: MemberMessage }
  /** Dial it until there is a stream, and again for ever; later addresses replace earlier ones. */
  | { readonly kind: "seek"; readonly id: NodeId; readonly addresses: readonly string[] }
  /** Close what is open and dial no more. A `seek` right after it asks for a new connection. */
  | { readonly kind: "abandon"; readonly id: NodeId }
  /** Its description or status is new: for the address book, and whoever watches. */
  | { readonly kind: "changed"; readonly id: NodeId }
  | { readonly kind: "disowned"; readonly reason: DisownedReason };

/** What the cluster says of a member, as far as it has come here. */
export interface Known extends MemberAssertion {
  /** Monotonic milliseconds since when it has been alive, suspected or not, or has not been. */
  readonly since: number;
  /** There where `by` left it unanswered: who did, and since when this node knows. */
  readonly suspicion?: { readonly since: number; readonly by: readonly NodeId[] };
  /** Of its description as JSON. */
  readonly bytes: number;
}

/** What this node has with a peer itself. */
export interface Contact {
  readonly isConnected: boolean;
  /** Pings in a row that the peer did not answer itself. */
  readonly missed: number;
  /** From its last hello. */
  readonly life?: { readonly boot: number; readonly nonce: string };
  /** Monotonic milliseconds of its last message, and what came with it. */
  readonly lastHeardAt?: number;
  readonly vitals?: Vitals;
  readonly rttMs?: number;
  /** What pings told it that it has answered on this stream, by member. */
  readonly confirmed?: ReadonlyMap<NodeId, Known>;
}

/** One ping and what came of it. */
export interface Ping {
  readonly target: NodeId;
  readonly sentAt: number;
  /** When others are to be asked for help; undefined once they were. */
  readonly askAt: number | undefined;
  /** One of those has answered, so that this node is not the one that is cut off. */
  readonly isHelped: boolean;
  /** One of those has heard the target. */
  readonly isHeard: boolean;
  /** What it said of members. */
  readonly told: readonly Known[];
}

/** A ping on behalf of another node. */
export interface IndirectProbe {
  readonly target: NodeId;
  readonly number: number;
  readonly endsAt: number;
}

/** Opaque to callers: step it, and read it with `seenMembers`. */
export interface Membership {
  readonly self: NodeId;
  readonly nonce: string;
  /** Of all that is left to chance. */
  readonly seed: number;
  /** Why this node is no member any more. */
  readonly end?: "left" | DisownedReason;
  /** By id, this node among them. */
  readonly known: ReadonlyMap<NodeId, Known>;
  readonly contacts: ReadonlyMap<NodeId, Contact>;
  /** How many more pings and pongs carry what is new about a member; the longest untold first. */
  readonly gossipQueue: ReadonlyMap<NodeId, number>;
  /** Who is pinged next in this round. */
  readonly probeOrder: readonly NodeId[];
  /** Of one ping; numbered from 1. */
  readonly period: { readonly number: number; readonly endsAt: number; readonly ping?: Ping };
  /** One for each node that asks. */
  readonly indirectProbes: ReadonlyMap<NodeId, IndirectProbe>;
  /** When those are given up who had left before this node started; infinity once they are. */
  readonly searchEndsAt: number;
  /**
   * How much this node has reason to doubt itself, from 0: it gives others that much more time.
   * @see Dadgar, Phillips, Currey, "Lifeguard", 2018: Local Health Multiplier
   */
  readonly strain: number;
}

/** What a step leaves and wants done. */
export type MembershipStep = readonly [state: Membership, effects: readonly MembershipEffect[]];
