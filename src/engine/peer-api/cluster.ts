import { hexOf, type NodeId, type TaskId } from "../../core/ids.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import type { RpcResponse } from "../../core/peer/rpc.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { NetworkListener } from "../../ports/network.ts";
import { errorMessage, type EngineContext } from "../context.ts";
import type { LocalWorkers } from "../dispatch/local-workers.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import { readAddressBook } from "../membership/address-book.ts";
import type { MembershipLoop } from "../membership/membership-loop.ts";
import { createFailover, type Failover } from "../recovery/failover.ts";
import { createAntiEntropy, type AntiEntropy } from "../replication/anti-entropy.ts";
import { createBroadcast, type Broadcast } from "../replication/broadcast.ts";
import { createKeySpaceRepair } from "../submission/key-space-repair.ts";
import { createBulkHandler } from "./bulk-requests.ts";
import type { LocalMember } from "./local-member.ts";
import type { NodeRequestDeps } from "./node-requests.ts";
import { onRemoteChange, endCancelled } from "./on-remote-change.ts";
import { respond } from "./task-requests.ts";

/** What is known of another node's copy of the tasks; times are monotonic milliseconds. */
export interface PeerSyncStatus {
  /** Undefined while both have the same. */
  readonly differsSince: number | undefined;
  /** When both had the same last; undefined where they never did. */
  readonly equalAt: number | undefined;
  /** Its news that did not come. */
  readonly gaps: number;
}

/** The part of the engine that lives with other nodes. */
export interface Cluster {
  /** The store was read: finds the others, and is found. @throws PORT_TAKEN */
  start(): Promise<void>;
  /** Something of this node is new: tells the others. */
  describe(): void;
  /** A task that runs here has said how far it is. */
  progressed(id: TaskId, progress: Progress): void;
  /** How well another node's records agree with those here. */
  syncStatus(peer: NodeId): PeerSyncStatus;
  readonly heldUpTo: AntiEntropy["heldUpTo"];
  /** Takes no new work here from now on, or takes it again; that outlives a restart. */
  cordon(isCordoned: boolean): Promise<void>;
  readonly retire: MembershipLoop["retire"];
  /** Says goodbye and lets go of the network. */
  stop(): Promise<void>;
}

export interface ClusterDeps {
  readonly context: EngineContext;
  readonly loop: MembershipLoop;
  readonly self: LocalMember;
  readonly picker: Picker;
  readonly runs: Runs;
  readonly workers: LocalWorkers;
}

/** How often this node looks at its task types and workers for something to tell. */
const describeEveryMs = 5_000;

interface State extends ClusterDeps {
  readonly hands: NodeRequestDeps;
  readonly failover: Failover;
  readonly broadcast: Broadcast;
  readonly antiEntropy: AntiEntropy;
  /** How many there were to each peer. */
  readonly connections: Map<NodeId, number>;
  cancel: (() => void) | undefined;
}

export function createCluster(deps: ClusterDeps): Cluster {
  const { context, loop, picker, runs } = deps;
  const { ports, replica } = context;
  const describe = (): void => loop.step({ kind: "describe", facts: deps.self.facts() });
  const antiEntropy = createAntiEntropy(context, runs, () => {
    if (!context.session.isSyncing) return;
    context.session.isSyncing = false;
    context.feed.interrupt();
    describe();
    keep("synced", 1).catch((error: unknown) => ports.log.warn("could not be stored", { error }));
  });
  const keep = (key: "synced" | "cordoned", value: number): Promise<void> =>
    ports.store.write([{ kind: "put", table: "meta", key, value }]);
  async function cordon(isCordoned: boolean): Promise<void> {
    await keep("cordoned", isCordoned ? 1 : 0);
    context.session.isCordoned = isCordoned;
    describe();
    picker.pick();
  }
  const broadcast = createBroadcast(context, {
    missed: antiEntropy.soon,
    unstored: () => endCancelled(context, runs),
    progress({ id, percent, note }) {
      // What comes after the end of its task would be kept for ever.
      const phase = replica.live(id)?.working.decided.value.phase;
      if (phase === undefined || phase === "CLOSED") return;
      runs.progress.hear(id, { percent, note });
      context.feed.progressed(id, { percent, note });
    },
  });
  const hands: NodeRequestDeps = { context, workers: deps.workers, cordon };
  const keys = createKeySpaceRepair(context, antiEntropy.syncWith);
  const failover = createFailover({ context, runs, picker, keys });
  const state: State = {
    ...deps,
    hands,
    failover,
    broadcast,
    antiEntropy,
    connections: new Map(),
    cancel: undefined,
  };
  const react = onRemoteChange(context, picker, runs);
  replica.onPublished((change) => {
    broadcast.onPublished(change);
    const { id, decided, removed } = change.record;
    if (decided.value.phase !== "CLAIMED" || removed) runs.progress.forget(id);
    // What this node has decided itself it also acts on itself.
    if (change.source !== "local") react(change.record);
  });
  followMembers(state);
  return {
    start: () => start(state),
    describe,
    cordon,
    progressed: (id, { percent, note }) =>
      broadcast.progress({ kind: "progress", id, percent, note }),
    syncStatus: (peer) => ({
      differsSince: antiEntropy.differsSince(peer),
      equalAt: antiEntropy.equalAt(peer),
      gaps: broadcast.gaps(peer),
    }),
    heldUpTo: antiEntropy.heldUpTo,
    retire: loop.retire,
    stop: () => stop(state),
  };
}

/** Rounds that make no sense before there was anybody else; from then on they go on. */
function startRounds(state: State): void {
  if (state.cancel !== undefined || state.context.members.all().length < 2) return;
  planDescription(state);
  state.failover.start();
  state.antiEntropy.start();
}

function followMembers(state: State): void {
  const { context, runs, picker } = state;
  const { members } = context;
  let wasAlone = true;
  members.onChange(() => {
    startRounds(state);
    if (wasAlone && !members.isAlone()) runs.storeStarts();
    wasAlone = members.isAlone();
    picker.reconsiderHeld();
    picker.pick();
  });
}

async function start(state: State): Promise<void> {
  const { context, loop, self } = state;
  const { ports, options, session } = context;
  // Read before anybody can come: who says hello until the loop has started is not heard.
  const rumours = await readAddressBook(ports.store);
  ports.network.listen(listenerFor(state), createBulkHandler(state.hands));
  await ports.network.start();
  loop.start({
    boot: session.boot,
    nonce: hexOf(ports.random.bytes(16)),
    seed: Math.floor(ports.random.float() * 2 ** 32),
    facts: self.facts(),
    rumours,
  });
  startRounds(state);
  for (const seed of options.seeds) ports.network.keepConnected(undefined, [seed]);
}

async function stop({
  cancel,
  failover,
  antiEntropy,
  broadcast,
  loop,
  context,
}: State): Promise<void> {
  cancel?.();
  failover.stop();
  antiEntropy.stop();
  broadcast.stop();
  loop.step({ kind: "leave" });
  loop.stop();
  await context.ports.network.stop();
}

function planDescription(state: State): void {
  state.cancel = state.context.ports.clock.after(describeEveryMs, () => {
    state.loop.step({ kind: "describe", facts: state.self.facts() });
    planDescription(state);
  });
}

function listenerFor(state: State): NetworkListener {
  const { context, loop, broadcast, antiEntropy, connections } = state;
  const { rpc } = context.members;
  return {
    connected(peer) {
      connections.set(peer, (connections.get(peer) ?? 0) + 1);
      broadcast.forget(peer);
      loop.step({ kind: "connected", peer });
      antiEntropy.soon(peer);
    },
    disconnected(peer, isRefused) {
      rpc.onDisconnect(peer);
      loop.step({ kind: "disconnected", peer, isRefused });
    },
    message: (from, message) => take(state, from, message),
  };
}

/** Where the connection still stands, its size is why an answer can't be sent. */
const tooLarge: RpcResponse = {
  kind: "refused",
  code: "PEER_UNREACHABLE",
  message: "the other node's answer is too large to come here; ask that node itself.",
  details: {},
};

function take(state: State, from: NodeId, message: PeerMessage): void {
  const { context, loop, broadcast, antiEntropy } = state;
  switch (message.kind) {
    case "member":
      loop.step({ ...message, kind: "message", from });
      return antiEntropy.seen(from, message.vitals);
    case "news":
      return broadcast.receive(from, message.number, message.deltas);
    case "answer":
      return context.members.rpc.onResponse(from, message.call, message.answer);
    case "question": {
      const { call, question } = message;
      const { network, log } = context.ports;
      const connection = state.connections.get(from);
      respond(state.hands, from, question)
        .then((answer) => {
          // It may have restarted since, and have given the number to another question.
          if (state.connections.get(from) !== connection) return;
          const isSent = network.send(from, { kind: "answer", call, answer });
          if (!isSent) network.send(from, { kind: "answer", call, answer: tooLarge });
        })
        .catch((error: unknown) =>
          log.error("an answer could not be sent", { from, reason: errorMessage(error) }),
        );
    }
  }
}
