import type { NodeId, TaskId } from "../../core/ids.ts";
import { applyDelta } from "../../core/peer/delta-between.ts";
import type { BroadcastFrame } from "../../core/peer/message.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { errorMessage } from "../base/session.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import { createFrameOrder } from "./frame-order.ts";
import type { Merger } from "./merge-records.ts";
import {
  createPublisher,
  type ProgressDelta,
  type Publisher,
  type PublisherDeps,
  type PublisherCallbacks,
} from "./publisher.ts";

interface BroadcastDeps extends PublisherDeps {
  readonly pendingSubmissions: PendingSubmissions;
  readonly merger: Merger;
}

/**
 * Sends this node's changes to all peers, and applies theirs. Frames may be lost. A gap in a
 * sender's frame numbers, or a lasting digest mismatch, triggers anti-entropy.
 */
export interface Broadcast extends Omit<Publisher, "repeat"> {
  /** Handles a peer's frame. Frames may arrive twice or out of order. */
  receive(from: NodeId, frame: BroadcastFrame): void;
  /** Forgets the peer's last frame number, because its numbering may restart. */
  forget(peer: NodeId): void;
  /** Number of the peer's frames that were missed since this node started. */
  gaps(peer: NodeId): number;
  /** Broadcasts what the peer has told only a few nodes, because its batch may never follow. */
  onDisconnected(peer: NodeId): void;
}

export interface BroadcastCallbacks extends PublisherCallbacks {
  /** A change sent by `from` was missed. */
  missed(from: NodeId): void;
  /** A received change is in memory, but could not be stored. It removed the tasks `removed`. */
  storeFailed(removed: readonly TaskId[]): void;
  progress(delta: ProgressDelta): void;
}

interface State {
  readonly deps: BroadcastDeps;
  readonly callbacks: BroadcastCallbacks;
  /** Number of missed frames for each peer. */
  readonly gaps: Map<NodeId, number>;
  /** For each peer, the tasks in its early frames since its last numbered one. */
  readonly early: Map<NodeId, Set<TaskId>>;
}

export function createBroadcast(deps: BroadcastDeps, callbacks: BroadcastCallbacks): Broadcast {
  const state: State = {
    deps,
    callbacks,
    gaps: new Map(),
    early: new Map(),
  };
  const { repeat, ...publisher } = createPublisher(deps, callbacks);
  const order = createFrameOrder(deps.ports.clock, {
    frame: (from, frame, isLate) => apply(state, from, isLate ? withoutProgress(frame) : frame),
    missed(from, count) {
      state.gaps.set(from, (state.gaps.get(from) ?? 0) + count);
      deps.ports.metrics.count("broadcast_frames_missed_total", [], count);
      callbacks.missed(from);
    },
  });
  return {
    ...publisher,
    receive(from, frame) {
      if (deps.members.isRetired(from))
        return deps.ports.metrics.count("gossip_messages_total", ["foreign"]);
      callbacks.inFlight();
      if (frame.pace === "early") return receiveEarly(state, from, frame);
      state.early.delete(from);
      order.receive(from, frame);
    },
    forget: order.forget,
    gaps: (peer) => state.gaps.get(peer) ?? 0,
    onDisconnected(peer) {
      repeat([...(state.early.get(peer) ?? [])]).catch((error: unknown) =>
        deps.ports.log.warn("failed to pass on a peer's changes", { peer, error }),
      );
      state.early.delete(peer);
    },
  };
}

function withoutProgress(frame: BroadcastFrame): BroadcastFrame {
  return { ...frame, deltas: frame.deltas.filter(({ kind }) => kind !== "progress") };
}

function receiveEarly(state: State, from: NodeId, frame: BroadcastFrame): void {
  const ids = state.early.get(from) ?? new Set();
  state.early.set(from, ids);
  for (const delta of frame.deltas) ids.add(delta.kind === "task" ? delta.record.id : delta.id);
  apply(state, from, frame);
}

function apply(state: State, from: NodeId, frame: BroadcastFrame): void {
  applyDeltas(state, from, frame).catch((error: unknown) => {
    state.deps.ports.log.warn("failed to apply a broadcast", {
      from,
      reason: errorMessage(error),
    });
    state.callbacks.storeFailed(
      frame.deltas.flatMap((delta) => (delta.kind === "change" && delta.removed ? delta.id : [])),
    );
    state.callbacks.missed(from);
  });
}

/** Applies the deltas of each task in order, and stores only the result. */
async function applyDeltas(state: State, from: NodeId, frame: BroadcastFrame): Promise<void> {
  const { deps, callbacks } = state;
  const records = new Map<TaskId, TaskRecord>();
  const unknown: TaskId[] = [];
  const ofNewTasks: ProgressDelta[] = [];
  for (const delta of frame.deltas) {
    if (delta.kind === "progress") {
      if (deps.replica.live(delta.id) === undefined) ofNewTasks.push(delta);
      else callbacks.progress(delta);
    } else if (delta.kind === "task") records.set(delta.record.id, delta.record);
    else {
      const known = records.get(delta.id) ?? (await recordFor(deps, delta.id));
      const applied = known === undefined ? undefined : applyDelta(known, delta);
      if (applied === undefined) unknown.push(delta.id);
      else records.set(delta.id, applied);
    }
  }
  const fetched = await fetchRecords(deps.members.rpc, from, unknown);
  const canWait = frame.pace === "batch" || callbacks.isBacklogged();
  await deps.merger.mergeWithoutWaiting([...records.values(), ...fetched.records], { canWait });
  for (const delta of ofNewTasks) callbacks.progress(delta);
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
