import type { Vitals } from "../membership/member.ts";
import type { MemberMessage } from "../membership/messages.ts";
import type { Delta } from "./delta.ts";
import type { RpcResponse, RpcRequest } from "./rpc.ts";

/** One frame of the control stream between two nodes. */
export type PeerMessage =
  /** The sender's vitals ride on whatever it has to say about members. */
  | { readonly kind: "member"; readonly message: MemberMessage; readonly vitals: Vitals }
  /** Numbered by the publisher from 1 at each start, so that a gap shows what was missed. */
  | { readonly kind: "news"; readonly number: number; readonly deltas: readonly Delta[] }
  /** `call` is unique at the asker until it is answered. */
  | { readonly kind: "question"; readonly call: number; readonly question: RpcRequest }
  | { readonly kind: "answer"; readonly call: number; readonly answer: RpcResponse };
