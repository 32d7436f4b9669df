import type { NodeId, TaskId } from "../../core/ids.ts";
import { applyDelta, deltaBetween } from "../../core/peer/delta-between.ts";
import type { Delta } from "../../core/peer/delta.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { frameSize } from "../base/frame-size.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { RecordChange, Replica } from "../replica/replica.ts";
import type { Merger } from "./merge-records.ts";

interface BroadcastDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly merger: Merger;
}

/**
 * Tells all other nodes what is new here, and takes in what is new there. News may be lost: a gap
 * in a publisher's numbers, and equal digests that fail to come, are mended by reconciliation.
 */
export interface Broadcast {
  /** A record has come to disk; what others told is no news. */
  onPublished(change: RecordChange): void;
  /** How far a running attempt says it is: kept in memory only. */
  progress(delta: ProgressDelta): void;
  /** A frame of another node. */
  receive(from: NodeId, number: number, deltas: readonly Delta[]): void;
  /** It starts to count anew. */
  forget(peer: NodeId): void;
  /** How many frames of it did not come, since this node's start. */
  gaps(peer: NodeId): number;
  stop(): void;
}

export interface BroadcastCallbacks {
  /** Something of `from` was missed. */
  missed(from: NodeId): void;
  /** What was told is in memory, and could not be stored. */
  unstored(): void;
  progress(delta: ProgressDelta): void;
}

export type ProgressDelta = Extract<Delta, { kind: "progress" }>;

/** What is to be told of one task: all that came since the last frame, at once. */
interface Change {
  readonly before: TaskRecord | undefined;
  readonly record: TaskRecord;
}

interface State {
  readonly deps: BroadcastDeps;
  readonly callbacks: BroadcastCallbacks;
  readonly changes: Map<TaskId, Change>;
  readonly progress: Map<TaskId, ProgressDelta>;
  /** The last number heard of each publisher. */
  readonly numbers: Map<NodeId, number>;
  /** How many of each did not come. */
  readonly gaps: Map<NodeId, number>;
  number: number;
  cancel: (() => void) | undefined;
  lastAt: number;
}

/** The first news goes out at once, what follows within this time together. */
const tickMs = 10;

export function createBroadcast(deps: BroadcastDeps, callbacks: BroadcastCallbacks): Broadcast {
  const state: State = {
    deps,
    callbacks,
    changes: new Map(),
    progress: new Map(),
    numbers: new Map(),
    gaps: new Map(),
    number: 0,
    cancel: undefined,
    lastAt: Number.NEGATIVE_INFINITY,
  };
  return {
    onPublished({ record, before, source }) {
      if (source === "peer" || deps.members.isAlone()) return;
      const waiting = state.changes.get(record.id);
      state.changes.set(record.id, {
        before: waiting === undefined ? before : waiting.before,
        record,
      });
      plan(state);
    },
    progress(delta) {
      if (deps.members.isAlone()) return;
      state.progress.set(delta.id, delta);
      plan(state);
    },
    receive: (from, number, deltas) => receive(state, from, number, deltas),
    forget: (peer) => void state.numbers.delete(peer),
    gaps: (peer) => state.gaps.get(peer) ?? 0,
    stop() {
      state.cancel?.();
      state.cancel = undefined;
      publish(state);
    },
  };
}

function plan(state: State): void {
  const { clock } = state.deps.ports;
  const sinceMs = clock.monotonic() - state.lastAt;
  state.cancel ??= clock.after(Math.max(0, tickMs - sinceMs), () => {
    state.cancel = undefined;
    publish(state);
  });
}

/** Frames of bounded size; whoever can't be reached now finds out by reconciliation. */
function publish(state: State): void {
  const { members, ports } = state.deps;
  state.lastAt = ports.clock.monotonic();
  const waiting = [...deltasOf(state.changes.values()), ...state.progress.values()];
  state.changes.clear();
  state.progress.clear();
  while (waiting.length > 0) {
    const deltas = waiting.splice(0, frameSize(waiting));
    state.number += 1;
    const message = { kind: "news", number: state.number, deltas } as const;
    for (const peer of members.others()) ports.network.send(peer, message);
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

function receive(state: State, from: NodeId, number: number, deltas: readonly Delta[]): void {
  const last = state.numbers.get(from);
  if (last !== undefined && number <= last) return;
  state.numbers.set(from, number);
  if (last !== undefined && number > last + 1) {
    const count = number - last - 1;
    state.gaps.set(from, (state.gaps.get(from) ?? 0) + count);
    state.deps.ports.metrics.count("broadcast_frames_missed_total", [], count);
    state.callbacks.missed(from);
  }
  take(state, from, deltas).catch((error: unknown) => {
    state.deps.ports.log.warn("news could not be taken in", {
      from,
      reason: errorMessage(error),
    });
    state.callbacks.unstored();
    state.callbacks.missed(from);
  });
}

/** Several deltas of one task are joined before they are stored, each on top of the one before. */
async function take(state: State, from: NodeId, deltas: readonly Delta[]): Promise<void> {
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
  await deps.merger.mergeWithoutWaiting([...records.values(), ...fetched.records]);
  if (!fetched.isWhole) callbacks.missed(from);
}

/** What a delta adds to: also what is on its way to disk. */
async function recordFor(
  { replica, pendingSubmissions }: BroadcastDeps,
  id: TaskId,
): Promise<TaskRecord | undefined> {
  // What waits for its key is not the key's task.
  if (pendingSubmissions.has(id)) return undefined;
  const live = replica.live(id)?.working;
  if (live !== undefined || replica.damaged.has(id)) return live;
  return replica.fetch(id);
}
