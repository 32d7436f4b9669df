import type { NodeId } from "../../core/ids.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import type { Answer, Question } from "../../core/peer/rpc.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Network } from "../../ports/network.ts";

/** Questions to other nodes, each with one answer or none. */
export interface Peers {
  /** Undefined where no answer came within `waitMs`, or none can come any more. */
  ask(to: NodeId, question: Question, waitMs: number): Promise<Answer | undefined>;
  /** An answer has come; one that nobody waits for any more is dropped. */
  answered(from: NodeId, call: number, answer: Answer): void;
  /** Nobody there answers any more: whoever waits for it is told at once. */
  lost(peer: NodeId): void;
  /** How many questions it has not answered yet. */
  openCalls(peer: NodeId): number;
}

type QuestionMessage = Extract<PeerMessage, { readonly kind: "question" }>;

/** What ends the calls that wait for one node, by their numbers. */
type Calls = Map<number, (answer: Answer | undefined) => void>;

export function createPeers(clock: Clock, network: Pick<Network, "send">): Peers {
  const waiting = new Map<NodeId, Calls>();
  let last: { readonly message: QuestionMessage; readonly asked: Set<NodeId> } | undefined;

  /** A question that goes to several nodes is one message, which the network encodes once. */
  function messageFor(to: NodeId, question: Question): QuestionMessage {
    if (last?.message.question !== question || last.asked.has(to)) {
      const call = (last?.message.call ?? 0) + 1;
      last = { message: { kind: "question", call, question }, asked: new Set() };
    }
    last.asked.add(to);
    return last.message;
  }

  return {
    ask(to, question, waitMs) {
      const message = messageFor(to, question);
      if (!network.send(to, message)) return Promise.resolve(undefined);
      const calls = waiting.get(to) ?? (new Map() as Calls);
      waiting.set(to, calls);
      return new Promise((resolve) => {
        const end = (answer: Answer | undefined): void => {
          cancel();
          calls.delete(message.call);
          resolve(answer);
        };
        const cancel = clock.after(waitMs, () => end(undefined));
        calls.set(message.call, end);
      });
    },
    answered: (from, call, answer) => waiting.get(from)?.get(call)?.(answer),
    lost(peer) {
      for (const end of Array.from(waiting.get(peer)?.values() ?? [])) end(undefined);
      waiting.delete(peer);
    },
    openCalls: (peer) => waiting.get(peer)?.size ?? 0,
  };
}
