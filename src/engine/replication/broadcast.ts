import type { NodeId, TaskId } from "../../core/ids.ts";
import { applyDelta, deltaBetween } from "../../core/peer/delta-between.ts";
import type { Delta } from "../../core/peer/delta.ts";
import type { BroadcastFrame } from "../../core/peer/message.ts";
import { type TaskRecord, votersOf } from "../../core/task/record.ts";
import { frameSize } from "../base/frame-size.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords, storeRecords } from "../membership/record-rpc.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { RecordChange, Replica } from "../replica/replica.ts";
import { createFrameOrder } from "./frame-order.ts";
import type { Merger } from "./merge-records.ts";

interface BroadcastDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly merger: Merger;
}

/**
 * Sends this node's changes to all peers, and applies theirs. Frames may be lost. A gap in a
 * sender's frame numbers, or a lasting digest mismatch, triggers anti-entropy.
 */
export interface Broadcast {
  /** Queues a stored change for broadcast, unless it came from a peer. */
  onPublished(change: RecordChange): void;
  /** Queues an attempt's progress, which nodes keep only in memory. */
  progress(delta: ProgressDelta): void;
  /** Handles a peer's frame. Frames may arrive twice or out of order. */
  receive(from: NodeId, frame: BroadcastFrame): void;
  /** Forgets the peer's last frame number, because its numbering may restart. */
  forget(peer: NodeId): void;
  /** Number of the peer's frames that were missed since this node started. */
  gaps(peer: NodeId): number;
  stop(): void;
}

export interface BroadcastCallbacks {
  /** A change sent by `from` was missed. */
  missed(from: NodeId): void;
  /** A received change is in memory, but could not be stored. It removed the tasks `removed`. */
  storeFailed(removed: readonly TaskId[]): void;
  /** Whether many tasks wait and no worker is free here, so that news can start nothing. */
  isBacklogged(): boolean;
  progress(delta: ProgressDelta): void;
}

export type ProgressDelta = Extract<Delta, { kind: "progress" }>;

/** All changes to one task since the last frame, combined. */
interface Change {
  readonly before: TaskRecord | undefined;
  readonly record: TaskRecord;
}

interface State {
  readonly deps: BroadcastDeps;
  readonly callbacks: BroadcastCallbacks;
  readonly changes: Map<TaskId, Change>;
  readonly progress: Map<TaskId, ProgressDelta>;
  /** New tasks to send directly to the node that should run them. */
  readonly forRunners: Map<NodeId, TaskRecord[]>;
  /** Number of missed frames for each peer. */
  readonly gaps: Map<NodeId, number>;
  number: number;
  cancel: (() => void) | undefined;
  flushedAt: number;
}

/**
 * The first change is sent at once. Changes that follow within one tick share a frame. The tick
 * grows with the cluster, so that a node receives at most 500 frames a second from all peers. It is
 * longer during a backlog, when the cost of a frame matters more than its delay.
 */
const tickMs = { min: 10, backlogged: 50, perPeer: 2 };
/** A task's first frame has reached all nodes after this time. */
const spreadMs = 1_000;

export function createBroadcast(deps: BroadcastDeps, callbacks: BroadcastCallbacks): Broadcast {
  const state: State = {
    deps,
    callbacks,
    changes: new Map(),
    progress: new Map(),
    forRunners: new Map(),
    gaps: new Map(),
    number: 0,
    cancel: undefined,
    flushedAt: Number.NEGATIVE_INFINITY,
  };
  const order = createFrameOrder(deps.ports.clock, {
    frame: (from, { deltas }, isLate) =>
      apply(state, from, isLate ? deltas.filter(({ kind }) => kind !== "progress") : deltas),
    missed(from, count) {
      state.gaps.set(from, (state.gaps.get(from) ?? 0) + count);
      deps.ports.metrics.count("broadcast_frames_missed_total", [], count);
      callbacks.missed(from);
    },
  });
  return {
    onPublished({ record, before, source }) {
      if (source === "peer" || deps.members.isAlone()) return;
      if (before === undefined) tellRunner(state, record);
      const queued = state.changes.get(record.id);
      state.changes.set(record.id, {
        before: queued === undefined ? knownToPeers(deps, before) : queued.before,
        record,
      });
      scheduleFlush(state);
    },
    progress(delta) {
      if (deps.members.isAlone()) return;
      state.progress.set(delta.id, delta);
      scheduleFlush(state);
    },
    receive(from, frame) {
      if (!deps.members.isRetired(from)) order.receive(from, frame);
      else deps.ports.metrics.count("gossip_messages_total", ["foreign"]);
    },
    forget: order.forget,
    gaps: (peer) => state.gaps.get(peer) ?? 0,
    stop() {
      state.cancel?.();
      state.cancel = undefined;
      flush(state);
    },
  };
}

/**
 * The claim of a new task can overtake the origin's frame. It is then sent with the whole record,
 * which all receivers would otherwise fetch from this node.
 */
function knownToPeers({ ports, options }: BroadcastDeps, record: TaskRecord | undefined) {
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

function scheduleFlush(state: State): void {
  if (state.cancel !== undefined) return;
  const { ports, members } = state.deps;
  const minMs = state.callbacks.isBacklogged() ? tickMs.backlogged : tickMs.min;
  const dueAt = state.flushedAt + Math.max(minMs, tickMs.perPeer * members.others().length);
  state.cancel = ports.clock.after(Math.max(0, dueAt - ports.clock.monotonic()), () => {
    state.cancel = undefined;
    flush(state);
  });
}

/** Sends the queued changes. Unreachable peers catch up through anti-entropy. */
function flush(state: State): void {
  const { members, ports, session } = state.deps;
  state.flushedAt = ports.clock.monotonic();
  const queued = [...deltasOf(state.changes.values()), ...state.progress.values()];
  state.changes.clear();
  state.progress.clear();
  while (queued.length > 0) {
    const deltas = queued.splice(0, frameSize(queued));
    state.number += 1;
    const frame = { kind: "news", boot: session.boot, number: state.number, deltas } as const;
    ports.network.broadcast(members.others(), frame);
  }
}

function deltasOf(changes: Iterable<Change>): readonly Delta[] {
  const deltas: Delta[] = [];
  for (const { before, record } of changes) {
    const delta = deltaBetween(before, record);
    if (delta !== undefined) deltas.push(delta);
  }
  return deltas;
}

function apply(state: State, from: NodeId, deltas: readonly Delta[]): void {
  applyDeltas(state, from, deltas).catch((error: unknown) => {
    state.deps.ports.log.warn("failed to apply a broadcast", {
      from,
      reason: errorMessage(error),
    });
    state.callbacks.storeFailed(
      deltas.flatMap((delta) => (delta.kind === "change" && delta.removed ? delta.id : [])),
    );
    state.callbacks.missed(from);
  });
}

/** Applies the deltas of each task in order, and stores only the result. */
async function applyDeltas(state: State, from: NodeId, deltas: readonly Delta[]): Promise<void> {
  const { deps, callbacks } = state;
  const records = new Map<TaskId, TaskRecord>();
  const unknown: TaskId[] = [];
  for (const delta of deltas) {
    if (delta.kind === "progress") callbacks.progress(delta);
    else if (delta.kind === "task") records.set(delta.record.id, delta.record);
    else {
      const known = records.get(delta.id) ?? (await recordFor(deps, delta.id));
      const applied = known === undefined ? undefined : applyDelta(known, delta);
      if (applied === undefined) unknown.push(delta.id);
      else records.set(delta.id, applied);
    }
  }
  const fetched = await fetchRecords(deps.members.rpc, from, unknown);
  const canWait = callbacks.isBacklogged();
  await deps.merger.mergeWithoutWaiting([...records.values(), ...fetched.records], { canWait });
  if (!fetched.isWhole) callbacks.missed(from);
}

/** The record that a delta applies to, including unfinished writes. */
async function recordFor(
  { replica, pendingSubmissions }: BroadcastDeps,
  id: TaskId,
): Promise<TaskRecord | undefined> {
  // A pending submission has the same id as its key's task, but is a different record.
  if (pendingSubmissions.has(id)) return undefined;
  const live = replica.live(id)?.working;
  if (live !== undefined || replica.damaged.has(id)) return live;
  // While the store is down, this must not keep a cancel in the same frame from being seen.
  return replica.fetch(id).catch(() => undefined);
}
