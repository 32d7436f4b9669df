import type { NodeId } from "../ids.ts";
import type { Member, MemberStatus } from "./member.ts";

/** Something heard about a member. Which of two counts is for `compareAssertions` to say. */
export interface MemberUpdate {
  readonly status: MemberStatus;
  readonly member: Member;
  /**
   * Whose pings it left unanswered, where it is `suspect`, or `dead` for that reason alone: the
   * more there are, the sooner the suspicion ends. Without them a `dead` one is proven: its address
   * refuses connections.
   */
  readonly by?: readonly NodeId[];
}

/** What nodes tell each other about who is there. */
export type MemberMessage =
  /** First on every new control stream, from both ends: all that the sender knows of members. */
  | {
      readonly kind: "hello";
      /** Drawn at each start: two lives of one identity are told apart by it. */
      readonly nonce: string;
      readonly member: Member;
      readonly rumours: readonly MemberUpdate[];
    }
  | {
      readonly kind: "ping" | "pong";
      /** A pong has the number of its ping. */
      readonly number: number;
      readonly rumours: readonly MemberUpdate[];
    }
  /** Asks a third node to ping `target`, and to tell whether it was `heard`. */
  | {
      readonly kind: "ping-for" | "heard" | "unheard";
      readonly number: number;
      readonly target: NodeId;
    }
  | { readonly kind: "rumours"; readonly rumours: readonly MemberUpdate[] }
  /** Another life has the boot number of the one with this nonce: the identity was cloned. */
  | { readonly kind: "disowned"; readonly nonce: string };
