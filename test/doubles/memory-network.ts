import { decodeFrame, encodeFrame } from "../../src/contract/wire/frames.ts";
import { BlanketError } from "../../src/core/errors.ts";
import type { NodeId } from "../../src/core/ids.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { BulkHandler, Network, NetworkListener } from "../../src/ports/network.ts";

/** The networks of a whole cluster in one process, on one clock: the same happens each time. */
export interface MemoryNetworks {
  /** The network of a node, not started; under an id that had one before, its next life. */
  join(id: NodeId, options?: { readonly address?: string; readonly secret?: string }): Network;
  /** Ends a node as SIGKILL does: what it had sent and nobody has yet is lost. */
  crash(id: NodeId): void;
  /** Nothing gets from one of these to the other any more; they notice after a while. */
  cut(a: NodeId, b: NodeId): void;
  heal(): void;
}

export interface MemoryNetworkOptions {
  /** From one node to another; asked for each message, but none overtakes another. */
  readonly latencyMs?: (from: NodeId, to: NodeId) => number;
}

/** What the libp2p adapter needs to give up a link that is silent, and to dial again. */
const silenceMs = 15_000;
const redialMs = 1_000;

interface Endpoint {
  readonly id: NodeId;
  readonly address: string;
  readonly secret: string;
  readonly targets: Map<string, Target>;
  /** Those that this end has been told of. */
  readonly wires: Map<NodeId, Wire>;
  isUp: boolean;
  refusedHandshakes: number;
  listener: NetworkListener;
  bulk: BulkHandler;
}

interface Target {
  readonly peer: NodeId | undefined;
  readonly addresses: readonly string[];
  answeredBy: NodeId | undefined;
}

/** A connection; `broken` once nothing gets through, though its ends may not know. */
interface Wire {
  readonly ends: readonly [Endpoint, Endpoint];
  readonly broken: AbortController;
}

export function createMemoryNetworks(
  { clock }: { readonly clock: Clock },
  { latencyMs = () => 1 }: MemoryNetworkOptions = {},
): MemoryNetworks {
  const listening = new Map<string, Endpoint>();
  const latest = new Map<string, number>();
  const wires = new Set<Wire>();
  const cuts = new Set<string>();

  /** Calls `act` when something sent now arrives: in order from each node to each other. */
  function arrive(from: Endpoint, to: Endpoint, act: () => void): void {
    const way = `${from.id} ${to.id}`;
    const now = clock.monotonic();
    const at = Math.max(now + latencyMs(from.id, to.id), latest.get(way) ?? 0);
    latest.set(way, at);
    clock.after(at - now, act);
  }

  function attempt(self: Endpoint, target: Target): void {
    const meant = target.peer ?? target.answeredBy;
    const isSought = self.isUp && [...self.targets.values()].includes(target);
    if (!isSought || (meant !== undefined && self.wires.has(meant))) return;
    for (const address of target.addresses) {
      const other = listening.get(address);
      if (other === undefined || other === self || isCut(self, other)) continue;
      arrive(self, other, () => {
        if (dial(self, other)) target.answeredBy = other.id;
      });
    }
    clock.after(redialMs, () => attempt(self, target));
  }

  function isCut(a: Endpoint, b: Endpoint): boolean {
    return cuts.has(pairOf(a.id, b.id));
  }

  function dial(from: Endpoint, to: Endpoint): boolean {
    if (!from.isUp || !to.isUp || isCut(from, to)) return false;
    if (from.secret !== to.secret) {
      from.refusedHandshakes += 1;
      to.refusedHandshakes += 1;
      return false;
    }
    const isThere = ({ ends, broken }: Wire) =>
      ends.includes(from) && ends.includes(to) && !broken.signal.aborted;
    if ([...wires].some(isThere)) return true;
    const wire: Wire = { ends: [from, to], broken: new AbortController() };
    wires.add(wire);
    connected(wire, to, from);
    arrive(to, from, () => connected(wire, from, to));
    return true;
  }

  function connected(wire: Wire, self: Endpoint, other: Endpoint): void {
    if (!self.isUp || wire.broken.signal.aborted) return;
    disconnected(self.wires.get(other.id), self, other);
    self.wires.set(other.id, wire);
    self.listener.connected(other.id);
  }

  function disconnected(wire: Wire | undefined, self: Endpoint, other: Endpoint): void {
    if (wire === undefined || !self.isUp || self.wires.get(other.id) !== wire) return;
    self.wires.delete(other.id);
    self.listener.disconnected(other.id, false);
    arrive(self, other, () => {
      if (!self.isUp || self.wires.has(other.id)) return;
      const isDead = !isCut(self, other) && !listening.has(other.address);
      if (isDead) self.listener.disconnected(other.id, true);
      for (const target of self.targets.values()) {
        if ((target.peer ?? target.answeredBy) === other.id) attempt(self, target);
      }
    });
  }

  /** Ends a node; the others are told by the machine that it ran on. */
  function end(self: Endpoint, isSudden: boolean): void {
    if (!self.isUp) return;
    self.isUp = false;
    if (listening.get(self.address) === self) listening.delete(self.address);
    for (const wire of wires) {
      if (wire.ends.includes(self)) hangUp(wire, self, isSudden);
    }
  }

  function hangUp(wire: Wire, by: Endpoint, isSudden: boolean): void {
    const other = wire.ends[0] === by ? wire.ends[1] : wire.ends[0];
    if (isSudden) wire.broken.abort();
    wires.delete(wire);
    if (isCut(by, other)) return;
    arrive(by, other, () => {
      wire.broken.abort();
      disconnected(wire, other, by);
    });
  }

  function networkOf(self: Endpoint): Network {
    return {
      listen(listener, bulk) {
        Object.assign(self, { listener, bulk });
      },
      async start() {
        if (self.isUp) return;
        if (listening.has(self.address)) {
          throw new BlanketError("PORT_TAKEN", `something listens at ${self.address} already.`);
        }
        listening.set(self.address, self);
        self.isUp = true;
      },
      stop: async () => end(self, false),
      addresses: () => [self.address],
      keepConnected(peer, addresses) {
        if (!self.isUp || peer === self.id) return;
        const target: Target = { peer, addresses, answeredBy: undefined };
        self.targets.set(peer ?? addresses.join(), target);
        attempt(self, target);
      },
      remoteHost: () => undefined,
      localHost: () => undefined,
      relayOf: () => undefined,
      useSecrets: () => undefined,
      abandon(peer) {
        for (const [key, target] of self.targets) {
          if ((target.peer ?? target.answeredBy) === peer) self.targets.delete(key);
        }
        const wire = self.wires.get(peer);
        if (wire === undefined) return;
        hangUp(wire, self, true);
        self.wires.delete(peer);
        self.listener.disconnected(peer, false);
      },
      send(to, message) {
        const wire = self.wires.get(to);
        if (wire === undefined || !self.isUp) return false;
        const other = wire.ends[0] === self ? wire.ends[1] : wire.ends[0];
        const frame = encodeFrame(message);
        arrive(self, other, () => {
          const decoded = decodeFrame(frame);
          if (wire.broken.signal.aborted || other.wires.get(self.id) !== wire) return;
          if (decoded.kind === "message") other.listener.message(self.id, decoded.value);
        });
        return true;
      },
      broadcast(members, frame) {
        for (const to of members) this.send(to, frame);
      },
      async request(to, head, signal) {
        const wire = self.wires.get(to);
        if (wire === undefined) throw unreachable();
        const other = wire.ends[0] === self ? wire.ends[1] : wire.ends[0];
        const unread = new AbortController();
        const over = AbortSignal.any([signal, wire.broken.signal, unread.signal]);
        const answer = await orOver(over, other.bulk(self.id, structuredClone(head), over));
        return { head: structuredClone(answer.head), body: passed(answer.body, over, unread) };
      },
      status: () => ({
        connected: [...self.wires.keys()],
        seeds: [...self.targets.values()]
          .filter(({ peer }) => peer === undefined)
          .map(({ answeredBy }) => answeredBy ?? null),
        refusedFrames: 0,
        refusedOf: {},
        refusedHandshakes: self.refusedHandshakes,
      }),
    };
  }

  return {
    join(id, { address = `/memory/${id}`, secret = "" } = {}) {
      return networkOf({
        id,
        address,
        secret,
        targets: new Map(),
        wires: new Map(),
        isUp: false,
        refusedHandshakes: 0,
        listener: { connected() {}, disconnected() {}, message() {} },
        bulk: () => Promise.reject(new Error("nobody answers bulk requests")),
      });
    },
    crash(id) {
      const self = [...listening.values()].find((each) => each.id === id);
      if (self !== undefined) end(self, true);
    },
    cut(a, b) {
      cuts.add(pairOf(a, b));
      for (const wire of wires) {
        const [one, two] = wire.ends;
        if (pairOf(one.id, two.id) !== pairOf(a, b)) continue;
        wire.broken.abort();
        wires.delete(wire);
        clock.after(silenceMs, () => disconnected(wire, one, two));
        clock.after(silenceMs, () => disconnected(wire, two, one));
      }
    },
    heal: () => cuts.clear(),
  };
}

function pairOf(a: NodeId, b: NodeId): string {
  return [a, b].toSorted().join(" ");
}

async function* passed(
  body: AsyncIterable<Uint8Array>,
  over: AbortSignal,
  unread: AbortController,
): AsyncGenerator<Uint8Array> {
  const pieces = body[Symbol.asyncIterator]();
  try {
    for (;;) {
      const { done, value } = await orOver(over, pieces.next());
      if (done === true) return;
      yield value;
    }
  } finally {
    unread.abort();
    void pieces.return?.();
  }
}

/** What `promise` gives, or PEER_UNREACHABLE as soon as `over` is aborted. */
function orOver<T>(over: AbortSignal, promise: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const giveUp = () => reject(unreachable());
    if (over.aborted) return giveUp();
    over.addEventListener("abort", giveUp, { once: true });
    promise.then(resolve, giveUp).finally(() => over.removeEventListener("abort", giveUp));
  });
}

function unreachable(): BlanketError {
  return new BlanketError("PEER_UNREACHABLE", "the other node can't be asked.");
}
