import type { Vitals } from "../membership/member.ts";
import type { MemberMessage } from "../membership/messages.ts";
import type { Delta } from "./delta.ts";
import type { RpcResponse, RpcRequest } from "./rpc.ts";

/** A broadcast of deltas. Numbered from 1 in each boot, so that receivers can detect gaps. */
export interface BroadcastFrame {
  readonly kind: "news";
  /** The sender's boot counter. Nodes without gossip omit it. */
  readonly boot?: number;
  readonly number: number;
  /**
   * - `early`: for the nodes that need it at once. Its number is 0, and a later frame repeats it.
   * - `batch`: no receiver needs it at once
   */
  readonly pace?: "early" | "batch";
  readonly deltas: readonly Delta[];
}

/** One frame of the control stream between two nodes. */
export type PeerMessage =
  /** A SWIM message, with the sender's vitals piggybacked. */
  | { readonly kind: "member"; readonly message: MemberMessage; readonly vitals: Vitals }
  | BroadcastFrame
  /** An RPC request. `call` is unique among the caller's outstanding requests. */
  | { readonly kind: "question"; readonly call: number; readonly question: RpcRequest }
  /** The RPC response with the same `call`. */
  | { readonly kind: "answer"; readonly call: number; readonly answer: RpcResponse };
