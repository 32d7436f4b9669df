import type { NodeId } from "../../core/ids.ts";
import { roundTripMs } from "../../core/membership/round-trip.ts";
import type { Membership } from "../../core/membership/state.ts";
import { afterGrace, lagOf } from "../../core/peer/lag.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import { timeoutFor } from "../../core/peer/round-trip.ts";
import type { RpcResponse, RpcRequest } from "../../core/peer/rpc.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Network } from "../../ports/network.ts";
import { createResponseTimes } from "./response-times.ts";

/** Requests to other nodes. Each gets at most one response. */
export interface Rpc {
  /**
   * Resolves to undefined if the peer is disconnected or does not respond in time: within `waitMs`,
   * or longer if the round trip to the peer is long.
   */
  call(to: NodeId, request: RpcRequest, waitMs: number): Promise<RpcResponse | undefined>;
  /** Delivers a response. Drops it if the call has already ended. */
  onResponse(from: NodeId, call: number, response: RpcResponse): void;
  /** Ends all outstanding calls to this peer at once, without a response. */
  onDisconnect(peer: NodeId): void;
  /** The number of outstanding calls to this peer. */
  openCalls(peer: NodeId): number;
  /**
   * The longest round trip to any of these nodes, including the time that it has lately taken to
   * handle a vote. It is 0 for this node and disconnected ones, unless this node lags.
   */
  roundTripMs(nodes: readonly NodeId[]): number;
}

/** A Create must end before its voters give up on their draft, after 15 s. */
const graceMsMax = 8_000;
/** A vote is sent, read, stored and returned, each in another turn of an event loop. */
const lagsPerRoundTrip = 4;

type RequestMessage = Extract<PeerMessage, { readonly kind: "question" }>;

/** The resolvers of the outstanding calls to one node, by call number. */
type Calls = Map<number, (response: RpcResponse | undefined) => void>;

export function createRpc(
  clock: Clock,
  network: Pick<Network, "send">,
  membership: () => Membership | undefined,
): Rpc {
  const waiting = new Map<NodeId, Calls>();
  const votes = createResponseTimes(clock);
  let last: { readonly message: RequestMessage; readonly sentTo: Set<NodeId> } | undefined;

  /** Reuses the message when a request goes to several nodes, so that it is encoded only once. */
  function messageFor(to: NodeId, request: RpcRequest): RequestMessage {
    if (last?.message.question !== request || last.sentTo.has(to)) {
      const call = (last?.message.call ?? 0) + 1;
      last = { message: { kind: "question", call, question: request }, sentTo: new Set() };
    }
    last.sentTo.add(to);
    return last.message;
  }

  return {
    call(to, request, waitMs) {
      const message = messageFor(to, request);
      if (!network.send(to, message)) return Promise.resolve(undefined);
      const calls = waiting.get(to) ?? (new Map() as Calls);
      waiting.set(to, calls);
      const sentAt = clock.monotonic();
      return new Promise((resolve) => {
        const end = (response: RpcResponse | undefined): void => {
          cancel();
          calls.delete(message.call);
          if (response?.kind === "register") votes.add(to, clock.monotonic() - sentAt);
          resolve(response);
        };
        const timeoutMs = timeoutFor("response", waitMs, roundTripTo(membership(), to));
        const cancel = afterGrace(clock, timeoutMs, () => end(undefined), graceMsMax);
        calls.set(message.call, end);
      });
    },
    onResponse: (from, call, response) => waiting.get(from)?.get(call)?.(response),
    onDisconnect(peer) {
      for (const end of Array.from(waiting.get(peer)?.values() ?? [])) end(undefined);
      waiting.delete(peer);
      votes.forget(peer);
    },
    openCalls: (peer) => waiting.get(peer)?.size ?? 0,
    roundTripMs: (nodes) =>
      Math.max(
        lagsPerRoundTrip * lagOf(clock),
        ...nodes.map((node) => Math.max(roundTripTo(membership(), node), votes.recentMs(node))),
      ),
  };
}

function roundTripTo(membership: Membership | undefined, peer: NodeId): number {
  return membership?.contacts.get(peer)?.isConnected === true ? roundTripMs(membership, peer) : 0;
}
