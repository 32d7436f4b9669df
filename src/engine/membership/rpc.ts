import type { NodeId } from "../../core/ids.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import type { RpcResponse, RpcRequest } from "../../core/peer/rpc.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Network } from "../../ports/network.ts";

/** Questions to other nodes, each with one answer or none. */
export interface Rpc {
  /** Undefined where no answer came within `waitMs`, or none can come any more. */
  call(to: NodeId, question: RpcRequest, waitMs: number): Promise<RpcResponse | undefined>;
  /** An answer has come; one that nobody waits for any more is dropped. */
  onResponse(from: NodeId, call: number, answer: RpcResponse): void;
  /** Nobody there answers any more: whoever waits for it is told at once. */
  onDisconnect(peer: NodeId): void;
  /** How many questions it has not answered yet. */
  openCalls(peer: NodeId): number;
}

type RequestMessage = Extract<PeerMessage, { readonly kind: "question" }>;

/** What ends the calls that wait for one node, by their numbers. */
type Calls = Map<number, (answer: RpcResponse | undefined) => void>;

export function createRpc(clock: Clock, network: Pick<Network, "send">): Rpc {
  const waiting = new Map<NodeId, Calls>();
  let last: { readonly message: RequestMessage; readonly asked: Set<NodeId> } | undefined;

  /** A question that goes to several nodes is one message, which the network encodes once. */
  function messageFor(to: NodeId, question: RpcRequest): RequestMessage {
    if (last?.message.question !== question || last.asked.has(to)) {
      const call = (last?.message.call ?? 0) + 1;
      last = { message: { kind: "question", call, question }, asked: new Set() };
    }
    last.asked.add(to);
    return last.message;
  }

  return {
    call(to, question, waitMs) {
      const message = messageFor(to, question);
      if (!network.send(to, message)) return Promise.resolve(undefined);
      const calls = waiting.get(to) ?? (new Map() as Calls);
      waiting.set(to, calls);
      return new Promise((resolve) => {
        const end = (answer: RpcResponse | undefined): void => {
          cancel();
          calls.delete(message.call);
          resolve(answer);
        };
        const cancel = clock.after(waitMs, () => end(undefined));
        calls.set(message.call, end);
      });
    },
    onResponse: (from, call, answer) => waiting.get(from)?.get(call)?.(answer),
    onDisconnect(peer) {
      for (const end of Array.from(waiting.get(peer)?.values() ?? [])) end(undefined);
      waiting.delete(peer);
    },
    openCalls: (peer) => waiting.get(peer)?.size ?? 0,
  };
}
