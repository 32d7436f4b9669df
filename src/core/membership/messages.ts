import type { NodeId } from "../ids.ts";
import type { Member, MemberStatus } from "./member.ts";

/** One gossip item about a member. `compareAssertions` decides which of two updates wins. */
export interface MemberUpdate {
  readonly status: MemberStatus;
  readonly member: Member;
  /**
   * The nodes whose probes the member failed, if it is `suspect` or was declared `dead` by timeout.
   * More confirmations shorten the suspicion. A `dead` update without `by` is proven: the member's
   * address refused a connection.
   */
  readonly by?: readonly NodeId[];
}

/** The SWIM messages. Each `rumours` field holds gossip updates. */
export type MemberMessage =
  /** Sent first by both ends of a new control stream, with the receiver's entry or all entries. */
  | {
      readonly kind: "hello";
      /** Random for each start, to distinguish two processes that share an identity. */
      readonly nonce: string;
      readonly member: Member;
      readonly rumours: readonly MemberUpdate[];
    }
  | {
      readonly kind: "ping" | "pong";
      /** A pong (SWIM's ack) echoes the number of its ping. */
      readonly number: number;
      readonly rumours: readonly MemberUpdate[];
      /** Of the sender's member list. A ping on behalf of another node has none. */
      readonly digest?: number;
    }
  /** An indirect probe of `target`: the ping-req, its ack (`heard`) and its nack (`unheard`). */
  | {
      readonly kind: "ping-for" | "heard" | "unheard";
      readonly number: number;
      readonly target: NodeId;
    }
  /** Gossip that is sent on its own instead of being piggybacked. */
  | { readonly kind: "rumours"; readonly rumours: readonly MemberUpdate[] }
  /** Clone detected: the process with this nonce has the same id and boot number as another. */
  | { readonly kind: "disowned"; readonly nonce: string };
