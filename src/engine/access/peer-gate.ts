import { newestGeneration } from "../../core/access/keyring.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { isIsolating, keepsPeopleApart } from "../../core/membership/isolation.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import type { Network } from "../../ports/network.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertWritable, errorMessage, type Session } from "../base/session.ts";
import { schemaWrite } from "../base/store-schema.ts";
import { isIsolated } from "./isolation.ts";

interface PeerGateDeps {
  readonly ports: Pick<EnginePorts, "network" | "keyring" | "store" | "log">;
  readonly options: EngineOptions;
  readonly session: Session;
}

/**
 * While people are isolated, keeps records from every peer that has not stored that fact. Only a
 * node with accounts stores it, and from then on that node applies the same rule.
 * @see docs/protocol.md#isolation
 */
export interface PeerGate {
  /** The network for the rest of the engine. */
  readonly network: Network;
  /** Stores an epoch, unless this node has a later one. @throws STORE_UNAVAILABLE */
  adopt(epoch: number): Promise<void>;
  /** Calls `listener` when this node has stored another epoch. */
  onChange(listener: () => void): void;
  /** Calls `listener` when a connected peer that was kept waiting may be sent records. */
  onAdmitted(listener: (peer: NodeId) => void): void;
  /** The names of the last few nodes that were refused although they have a valid secret. */
  refused(): readonly string[];
}

interface State {
  readonly deps: PeerGateDeps;
  /** The epoch that each peer has announced on its current connection. */
  readonly epochs: Map<NodeId, number>;
  /** The connected peers whose own description has the setting. */
  readonly withAccounts: Set<NodeId>;
  /** The generation of the newest secret when each node was refused, by name. */
  readonly refused: Map<string, number>;
  readonly admittedListeners: ((peer: NodeId) => void)[];
  readonly adopt: PeerGate["adopt"];
}

type MemberFrame = Extract<PeerMessage, { readonly kind: "member" }>;

/** Enough to name in one line of `doctor`. */
const refusedMax = 8;

/** Calls `shutOut` if this node lacks accounts and learns that its cluster requires them. */
export function createPeerGate(deps: PeerGateDeps, shutOut: () => void): PeerGate {
  const { ports, options, session } = deps;
  const writes = createKeyedQueue<"epoch">();
  const listeners: (() => void)[] = [];

  async function adopt(epoch: number): Promise<void> {
    if (epoch <= session.isolationEpoch) return;
    if (isIsolating(epoch) && !keepsPeopleApart(options)) {
      session.isShutOut = true;
      return shutOut();
    }
    await writes.run("epoch", () => store(epoch));
  }

  async function store(epoch: number): Promise<void> {
    if (epoch <= session.isolationEpoch) return;
    assertWritable(deps);
    await ports.store.write([
      { kind: "put", table: "meta", key: "isolation", value: epoch },
      schemaWrite({ ...session, isolationEpoch: epoch }),
    ]);
    session.isolationEpoch = epoch;
    ports.log.info(`people are ${isIsolating(epoch) ? "now" : "no longer"} isolated`);
    for (const listener of listeners) listener();
  }

  const state: State = {
    deps,
    epochs: new Map(),
    withAccounts: new Set(),
    refused: new Map(),
    admittedListeners: [],
    adopt,
  };
  return {
    network: gatedNetwork(state),
    adopt,
    onChange: (listener) => void listeners.push(listener),
    onAdmitted: (listener) => void state.admittedListeners.push(listener),
    refused() {
      const { generation: oldest } = ports.keyring.read().oldestValid;
      return [...state.refused].flatMap(([name, generation]) => (generation < oldest ? [] : name));
    },
  };
}

function admits({ deps, epochs }: State, peer: NodeId): boolean {
  if (deps.session.isShutOut) return false;
  return !isIsolated(deps) || (epochs.get(peer) ?? 0) >= deps.session.isolationEpoch;
}

function gatedNetwork(state: State): Network {
  const { network } = state.deps.ports;
  const send: Network["send"] = (to, message) =>
    (message.kind === "member" || admits(state, to)) && network.send(to, message);
  return {
    ...network,
    send,
    broadcast(members, frame) {
      if (!isIsolated(state.deps)) return network.broadcast(members, frame);
      // Any connected node can subscribe to the gossip topic.
      for (const to of members) send(to, frame);
    },
    request: (to, ...rest) => (admits(state, to) ? network.request(to, ...rest) : refuse(to)),
    listen: (listener, bulk) =>
      network.listen(
        {
          connected: (peer) => listener.connected(peer),
          disconnected(peer, isRefused) {
            state.epochs.delete(peer);
            state.withAccounts.delete(peer);
            listener.disconnected(peer, isRefused);
          },
          message(from, message) {
            const passes =
              message.kind === "member" ? hear(state, from, message) : admits(state, from);
            if (passes) listener.message(from, message);
          },
        },
        (from, ...rest) => (admits(state, from) ? bulk(from, ...rest) : refuse(from)),
      ),
  };
}

/** Notes the sender's epoch, and returns whether it may be a member. */
function hear(state: State, from: NodeId, { message, vitals }: MemberFrame): boolean {
  const { deps, epochs } = state;
  const { isolation = 0, hasAccounts = false } = vitals;
  const wasAdmitted = admits(state, from);
  if (isolation > (epochs.get(from) ?? 0)) epochs.set(from, isolation);
  noteDescription(state, from, message);
  if (isNews(state, from, isolation)) {
    // The peer's next probe repeats it.
    state.adopt(isolation).catch((error: unknown) => {
      deps.ports.log.debug("could not store the isolation epoch", { reason: errorMessage(error) });
    });
  }
  const isAdmitted = admits(state, from);
  if (isAdmitted && !wasAdmitted) for (const listener of state.admittedListeners) listener(from);
  if (isAdmitted || hasAccounts) return true;
  if (message.kind === "hello" && isIsolated(deps)) noteRefusal(state, message.member.name);
  return false;
}

function noteDescription(state: State, from: NodeId, message: MemberFrame["message"]): void {
  if (message.kind === "hello" && message.member.id === from && keepsPeopleApart(message.member))
    state.withAccounts.add(from);
}

/** One wrong number must not stop every node of a cluster in which nobody has the setting. */
function isNews({ deps, withAccounts }: State, from: NodeId, epoch: number): boolean {
  if (epoch <= deps.session.isolationEpoch) return false;
  return !isIsolating(epoch) || keepsPeopleApart(deps.options) || withAccounts.has(from);
}

function noteRefusal({ deps: { ports }, refused }: State, node: string): void {
  if (!refused.delete(node)) ports.log.warn("refused a node that lacks accounts", { node });
  refused.set(node, newestGeneration(ports.keyring.read()));
  for (const name of [...refused.keys()].slice(0, -refusedMax)) refused.delete(name);
}

function refuse(peer: NodeId): Promise<never> {
  const message = `node ${peer} has not confirmed that it isolates people; check \`blanket doctor\`.`;
  return Promise.reject(new BlanketError("PEER_UNREACHABLE", message, { peer }));
}
