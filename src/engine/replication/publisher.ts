import type { NodeId, TaskId } from "../../core/ids.ts";
import type { Vitals } from "../../core/membership/member.ts";
import { involvedNodes, standsAlone } from "../../core/peer/audience.ts";
import { deltaBetween } from "../../core/peer/delta-between.ts";
import type { Delta } from "../../core/peer/delta.ts";
import { isSlow, lagOf, afterGrace } from "../../core/peer/lag.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { frameSize } from "../base/frame-size.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { RecordChange, Replica } from "../replica/replica.ts";

export interface PublisherDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
}

export interface PublisherCallbacks {
  /** Whether many tasks wait and no slot is free here, so that news is seldom urgent. */
  isBacklogged(): boolean;
  /** A frame was sent or received. */
  inFlight(): void;
}

/**
 * Sends this node's changes: at once to the nodes that need them, and in batches to all.
 * @see docs/protocol.md#broadcast
 */
export interface Publisher {
  /** Queues a stored change, unless it came from a peer. */
  onPublished(change: RecordChange): void;
  /** Queues an attempt's progress, which nodes keep only in memory. */
  progress(delta: ProgressDelta): void;
  /** Queues the whole records of these tasks for all peers. */
  repeat(ids: readonly TaskId[]): Promise<void>;
  onVitals(peer: NodeId, vitals: Vitals): void;
  stop(): void;
}

export type ProgressDelta = Extract<Delta, { kind: "progress" }>;

/** All changes to one task since the last numbered frame, combined. */
interface Change {
  readonly before: TaskRecord | undefined;
  readonly record: TaskRecord;
}

interface State {
  readonly deps: PublisherDeps;
  readonly callbacks: PublisherCallbacks;
  readonly changes: Map<TaskId, Change>;
  readonly progress: Map<TaskId, ProgressDelta>;
  /** New tasks to send directly to the node that should run them. */
  readonly forRunners: Map<NodeId, TaskRecord[]>;
  /** The peers on which a client waits. */
  readonly followers: Set<NodeId>;
  /** The tasks that each peer needs at the next tick. With `all`, everything goes to every peer. */
  due: Map<NodeId, Set<TaskId>> | "all";
  number: number;
  cancelTick: (() => void) | undefined;
  cancelBatch: (() => void) | undefined;
  tickedAt: number;
}

/**
 * The first change is sent at once. Changes that follow within one tick share a frame. The tick
 * grows with the cluster, so that a node receives at most 500 frames a second from all peers. It is
 * longer during a backlog or a lag, when the cost of a frame matters more than its delay.
 */
const tickMs = { min: 10, backlogged: 50, perPeer: 2 };
/** Leaves time to deliver and store a batch within a second of its first change. */
const batchMs = 900;
/** On a lagging node a short task takes seconds, and would otherwise be in several batches. */
const batchGraceMsMax = 8_000;
/** A task's first frame has reached all nodes after this time. */
const spreadMs = 1_000;

export function createPublisher(deps: PublisherDeps, callbacks: PublisherCallbacks): Publisher {
  const state: State = {
    deps,
    callbacks,
    changes: new Map(),
    progress: new Map(),
    forRunners: new Map(),
    followers: new Set(),
    due: new Map(),
    number: 0,
    cancelTick: undefined,
    cancelBatch: undefined,
    tickedAt: Number.NEGATIVE_INFINITY,
  };
  const { changes, followers } = state;
  // Another node may now be able to start a queued task.
  deps.members.onChange(() => hurry(state));
  return {
    onPublished(change) {
      if (deps.members.isAlone()) return;
      if (change.source !== "peer") queue(state, change);
      else if (change.record.decided.spec.after?.some(({ id }) => changes.has(id))) hurry(state);
    },
    progress(delta) {
      if (deps.members.isAlone()) return;
      state.progress.set(delta.id, delta);
      hurry(state);
    },
    async repeat(ids) {
      for (const id of ids) {
        await deps.replica.live(id)?.committed;
        const stored = await deps.replica.fetch(id);
        const record = changes.get(id)?.record ?? stored;
        if (record !== undefined) changes.set(id, { before: undefined, record });
        hurry(state);
      }
    },
    onVitals(peer, { follows }) {
      if (!follows) return void followers.delete(peer);
      if (!followers.has(peer)) hurry(state);
      followers.add(peer);
    },
    stop: () => sendToAll(state),
  };
}

function queue(state: State, change: RecordChange): void {
  const { deps, changes, due } = state;
  const { record, before } = change;
  if (before === undefined) tellRunner(state, record);
  const queued = changes.get(record.id);
  changes.set(record.id, { before: queued ? queued.before : knownToPeers(deps, before), record });
  if (due === "all") return;
  const others = deps.members.others();
  const peers = audienceOf(state, change, others);
  if (peers === "all") return hurry(state);
  for (const peer of peers) due.set(peer, (due.get(peer) ?? new Set<TaskId>()).add(record.id));
  // With this many peers, repeating the changes in the batch would cost more than it saves.
  if (due.size > others.length / 2) state.due = "all";
  scheduleTick(state);
  // All nodes send at the same times, so that a receiver stores their batches with one write.
  const { clock } = deps.ports;
  const leftMs = batchMs - (clock.now() % batchMs);
  state.cancelBatch ??= afterGrace(clock, leftMs, () => sendToAll(state), batchGraceMsMax);
}

/** The peers that need this change at once. */
function audienceOf(
  state: State,
  { record, before }: RecordChange,
  others: readonly NodeId[],
): readonly NodeId[] | "all" {
  const { members, replica } = state.deps;
  if (!standsAlone(record) || replica.rows.dependentsOf(record.id).length > 0) return "all";
  // Until a node has this task, the name means an older one there.
  if (before === undefined && record.decided.spec.name !== undefined) return "all";
  // The nodes that could have started the task must also hear that it is no longer open.
  const nodes = [before ?? record, record].flatMap((one) => {
    const { value, spec } = one.decided;
    return involvedNodes(one).concat(value.phase === "OPEN" ? members.eligible(needsOf(spec)) : []);
  });
  const audience = new Set([...nodes, ...state.followers]);
  return others.filter((peer) => audience.has(peer));
}

/**
 * The claim of a new task can overtake the origin's frame. It is then sent with the whole record,
 * which all receivers would otherwise fetch from this node.
 */
function knownToPeers({ ports, options }: PublisherDeps, record: TaskRecord | undefined) {
  if (record?.decided.value.phase !== "OPEN" || record.origin === options.nodeId) return record;
  return ports.clock.now() - record.createdAt < spreadMs ? undefined : record;
}

/** A voter learns of a new task from its Create. Any other runner must not wait for gossip. */
function tellRunner({ deps, forRunners }: State, record: TaskRecord): void {
  const { fast: runner, origin, decided } = record;
  if (origin !== deps.options.nodeId || decided.value.phase !== "OPEN") return;
  if (runner === undefined || votersOf(record).includes(runner)) return;
  const waiting = forRunners.get(runner);
  if (waiting !== undefined) return void waiting.push(record);
  const records = [record];
  forRunners.set(runner, records);
  deps.ports.clock.after(0, () => {
    forRunners.delete(runner);
    void storeRecords(deps.members.rpc, runner, records);
  });
}

/** Sends all that is queued to every peer at the next tick. */
function hurry(state: State): void {
  if (state.changes.size + state.progress.size === 0) return;
  state.due = "all";
  scheduleTick(state);
}

function scheduleTick(state: State): void {
  if (state.cancelTick !== undefined) return;
  const { ports, members } = state.deps;
  const minMs = state.callbacks.isBacklogged() ? tickMs.backlogged : tickMs.min;
  const lagMs = Math.min(lagOf(ports.clock), batchMs);
  const dueAt = state.tickedAt + Math.max(minMs, lagMs, tickMs.perPeer * members.others().length);
  state.cancelTick = ports.clock.after(Math.max(0, dueAt - ports.clock.monotonic()), () => {
    state.cancelTick = undefined;
    state.tickedAt = ports.clock.monotonic();
    if (sendEarly(state)) state.due = new Map();
    else sendToAll(state);
  });
}

/** Returns false if a frame for all is needed instead, as when one of the peers has no link. */
function sendEarly(state: State): boolean {
  const { due, changes, deps } = state;
  if (due === "all") return false;
  return [...due].every(([peer, ids]) => {
    const needed = deltasOf([...ids].flatMap((id) => changes.get(id) ?? []));
    return inFrames(needed).every((deltas) =>
      deps.ports.network.send(peer, { kind: "news", number: 0, pace: "early", deltas }),
    );
  });
}

/** Empties the queue. Unreachable peers catch up through anti-entropy. */
function sendToAll(state: State): void {
  const { members, ports, session } = state.deps;
  const isBatch = state.due !== "all" && state.due.size === 0;
  // Gossip saves the sender some copies, but its duplicates cost the cluster several times more.
  const isDirect = isBatch || isSlow(ports.clock);
  const queued = [...deltasOf(state.changes.values()), ...state.progress.values()];
  clear(state);
  for (const deltas of inFrames(queued)) {
    state.number += 1;
    const frame = { kind: "news", boot: session.boot, number: state.number, deltas } as const;
    const direct = isBatch ? ({ ...frame, pace: "batch" } as const) : frame;
    const others = members.others();
    const rest = isDirect ? others.filter((peer) => !ports.network.send(peer, direct)) : others;
    if (!isDirect || rest.length > 0) ports.network.broadcast(rest, frame);
    state.callbacks.inFlight();
  }
}

function clear(state: State): void {
  state.changes.clear();
  state.progress.clear();
  state.due = new Map();
  state.cancelTick?.();
  state.cancelBatch?.();
  state.cancelTick = undefined;
  state.cancelBatch = undefined;
}

function inFrames(deltas: readonly Delta[]): readonly (readonly Delta[])[] {
  const left = [...deltas];
  const frames: Delta[][] = [];
  while (left.length > 0) frames.push(left.splice(0, frameSize(left)));
  return frames;
}

function deltasOf(changes: Iterable<Change>): readonly Delta[] {
  const deltas: Delta[] = [];
  for (const { before, record } of changes) {
    const delta = deltaBetween(before, record);
    if (delta !== undefined) deltas.push(delta);
  }
  return deltas;
}
