import { hexOf, type NodeId, type TaskId } from "../../core/ids.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import type { Answer } from "../../core/peer/rpc.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { NetworkListener } from "../../ports/network.ts";
import { sentenceOf, type EngineContext } from "../context.ts";
import type { LocalWorkers } from "../dispatch/local-workers.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import { readAddressBook } from "../membership/address-book.ts";
import type { MembershipLoop } from "../membership/membership-loop.ts";
import { createCaretaker, type Caretaker } from "../recovery/failover.ts";
import { createReconciler, type Reconciler } from "../replication/anti-entropy.ts";
import { createNews, type News } from "../replication/broadcast.ts";
import { createKeyKeeper } from "../submission/key-space-repair.ts";
import { createBulkHandler } from "./bulk-requests.ts";
import type { SelfFacts } from "./local-member.ts";
import type { NodeHands } from "./node-requests.ts";
import { createReaction, endCancelled } from "./on-remote-change.ts";
import { respond } from "./task-requests.ts";

/** What is known of another node's copy of the tasks; times are monotonic milliseconds. */
export interface Agreement {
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
  agreement(peer: NodeId): Agreement;
  readonly heldUpTo: Reconciler["heldUpTo"];
  /** Takes no new work here from now on, or takes it again; that outlives a restart. */
  cordon(isCordoned: boolean): Promise<void>;
  readonly retire: MembershipLoop["retire"];
  /** Says goodbye and lets go of the network. */
  stop(): Promise<void>;
}

export interface ClusterDeps {
  readonly context: EngineContext;
  readonly loop: MembershipLoop;
  readonly self: SelfFacts;
  readonly picker: Picker;
  readonly runs: Runs;
  readonly workers: LocalWorkers;
}

/** How often this node looks at its task types and workers for something to tell. */
const describeEveryMs = 5_000;

interface State extends ClusterDeps {
  readonly hands: NodeHands;
  readonly caretaker: Caretaker;
  readonly news: News;
  readonly reconciler: Reconciler;
  /** How many there were to each peer. */
  readonly connections: Map<NodeId, number>;
  cancel: (() => void) | undefined;
}

export function createCluster(deps: ClusterDeps): Cluster {
  const { context, loop, picker, runs } = deps;
  const { ports, replica } = context;
  const describe = (): void => loop.step({ kind: "describe", facts: deps.self.facts() });
  const reconciler = createReconciler(context, runs, () => {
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
  const news = createNews(context, {
    missed: reconciler.soon,
    unstored: () => endCancelled(context, runs),
    progress({ id, percent, note }) {
      // What comes after the end of its task would be kept for ever.
      const phase = replica.live(id)?.working.decided.value.phase;
      if (phase === undefined || phase === "CLOSED") return;
      runs.progress.hear(id, { percent, note });
      context.feed.progressed(id, { percent, note });
    },
  });
  const hands: NodeHands = { context, workers: deps.workers, cordon };
  const keys = createKeyKeeper(context, reconciler.compareWith);
  const caretaker = createCaretaker({ context, runs, picker, keys });
  const state: State = {
    ...deps,
    hands,
    caretaker,
    news,
    reconciler,
    connections: new Map(),
    cancel: undefined,
  };
  const react = createReaction(context, picker, runs);
  replica.onShown((shown) => {
    news.shown(shown);
    const { id, decided, removed } = shown.record;
    if (decided.value.phase !== "CLAIMED" || removed) runs.progress.forget(id);
    // What this node has decided itself it also acts on itself.
    if (shown.source !== "own") react(shown.record);
  });
  followMembers(state);
  return {
    start: () => start(state),
    describe,
    cordon,
    progressed: (id, { percent, note }) => news.progress({ kind: "progress", id, percent, note }),
    agreement: (peer) => ({
      differsSince: reconciler.differsSince(peer),
      equalAt: reconciler.equalAt(peer),
      gaps: news.gaps(peer),
    }),
    heldUpTo: reconciler.heldUpTo,
    retire: loop.retire,
    stop: () => stop(state),
  };
}

/** Rounds that make no sense before there was anybody else; from then on they go on. */
function startRounds(state: State): void {
  if (state.cancel !== undefined || state.context.members.all().length < 2) return;
  planDescription(state);
  state.caretaker.start();
  state.reconciler.start();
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
  for (const seed of options.seeds) ports.network.seek(undefined, [seed]);
}

async function stop({ cancel, caretaker, reconciler, news, loop, context }: State): Promise<void> {
  cancel?.();
  caretaker.stop();
  reconciler.stop();
  news.stop();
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
  const { context, loop, news, reconciler, connections } = state;
  const { peers } = context.members;
  return {
    connected(peer) {
      connections.set(peer, (connections.get(peer) ?? 0) + 1);
      news.forget(peer);
      loop.step({ kind: "connected", peer });
      reconciler.soon(peer);
    },
    disconnected(peer, isRefused) {
      peers.lost(peer);
      loop.step({ kind: "disconnected", peer, isRefused });
    },
    message: (from, message) => take(state, from, message),
  };
}

/** Where the connection still stands, its size is why an answer can't be sent. */
const tooLarge: Answer = {
  kind: "refused",
  code: "PEER_UNREACHABLE",
  message: "the other node's answer is too large to come here; ask that node itself.",
  details: {},
};

function take(state: State, from: NodeId, message: PeerMessage): void {
  const { context, loop, news, reconciler } = state;
  switch (message.kind) {
    case "member":
      loop.step({ ...message, kind: "message", from });
      return reconciler.seen(from, message.vitals);
    case "news":
      return news.heard(from, message.number, message.deltas);
    case "answer":
      return context.members.peers.answered(from, message.call, message.answer);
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
          log.error("an answer could not be sent", { from, reason: sentenceOf(error) }),
        );
    }
  }
}
