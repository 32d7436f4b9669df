import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Outcome } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { isGangMember, isPreemptible, needsPermit } from "../../core/spec/kinds.ts";
import type { Needs } from "../../core/spec/needs.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { EnginePorts } from "../base/ports.ts";
import { needsKeeper, type SlotGroup, type Worker, type Workers } from "../execution/workers.ts";
import type { Replica } from "../replica/replica.ts";

interface ClaimAheadDeps {
  readonly ports: Pick<EnginePorts, "clock" | "runner">;
  readonly replica: Pick<Replica, "live">;
  readonly workers: Workers;
}

/**
 * Claims tasks before a slot is free and queues them in the keeper, so that slots do not idle while
 * claims are decided. That pays only for very short tasks. For others, it would keep work from
 * nodes that could start it sooner.
 * @see docs/protocol.md#claiming-ahead
 */
export interface ClaimAhead {
  /** Report each attempt of this node before its worker is freed. */
  observe(record: TaskRecord, attempt: number, outcome: Outcome): void;
  /** Whether the group may claim one more task, if `allows` accepts the next in line. */
  hasRoom(group: SlotGroup): boolean;
  allows(needs: Needs, queued: number): boolean;
  /** A worker to claim the task with. It gets one of the group's next free slots. */
  standIn(group: SlotGroup, id: TaskId): Worker | undefined;
  /** Call it at each launch. Returns the request's `maxRunning` if the keeper must queue it. */
  enqueue(id: TaskId, attempt: number, worker: Worker): number | undefined;
  /** Call it when an attempt starts or is voided. Returns whether it was queued. */
  dequeue(id: TaskId, attempt: number): boolean;
  /** Gives free slots to the tasks that were claimed ahead, in the keeper's order. */
  assignSlots(): void;
  /** Has the keeper void all queued attempts, and claims no more until the next streak. */
  withdraw(): void;
  /** Withdraws, and waits a moment for the releases, so that other nodes can run those tasks. */
  releaseAll(): Promise<void>;
  reset(): void;
}

/** It takes this many successes in a row, of one type and each this short, and as long a queue. */
const streakMin = 32;
const shortMs = 25;
/** A node claims about this much work ahead for each slot, but no more tasks than this in all. */
const aheadMs = 50;
const claimsMax = 32;
/** A streak earns one claim for this many successes, so that few are released if it ends early. */
const successesPerClaim = 8;
/** If long tasks have taken all slots, the claims are released after this time. */
const slotWaitMs = 500;
/** How long a stopping node waits for its releases. */
const releaseMs = { poll: 10, max: 1_000 };

interface Claim {
  readonly id: TaskId;
  readonly group: SlotGroup;
  slot?: Worker;
  isLaunched: boolean;
}

interface Streak {
  readonly type: string;
  count: number;
  /** A moving average of the run time. */
  meanMs: number;
}

interface State {
  readonly deps: ClaimAheadDeps;
  /** Claims without a slot, by their stand-in. Launched ones are in the order of their launch. */
  readonly waiting: Map<Worker, Claim>;
  /** When each attempt was queued in the keeper, oldest first. */
  readonly queuedAt: Map<string, number>;
  streak: Streak | undefined;
  cancelWatch: (() => void) | undefined;
}

export function createClaimAhead(deps: ClaimAheadDeps): ClaimAhead {
  const [waiting, queuedAt] = [new Map<Worker, Claim>(), new Map<string, number>()];
  const state: State = { deps, waiting, queuedAt, streak: undefined, cancelWatch: undefined };
  return {
    observe({ id, decided: { spec }, started }, attempt, { kind, at }) {
      queuedAt.delete(attemptKey(id, attempt));
      const ms = at - (started[attempt]?.at ?? 0);
      const isShort = kind === "success" && ms <= shortMs;
      state.streak = isShort ? extended(state.streak, spec.type, ms) : undefined;
    },
    hasRoom: (group) => hasRoom(state, group),
    allows: (needs, queued) =>
      needs.type === state.streak?.type && queued >= streakMin && needsOnlySlot(needs),
    standIn: (group, id) => standIn(state, { id, group, isLaunched: false }),
    enqueue: (id, attempt, worker) => enqueue(state, attemptKey(id, attempt), worker),
    dequeue: (id, attempt) => queuedAt.delete(attemptKey(id, attempt)),
    assignSlots: () => assignSlots(state),
    withdraw: () => withdraw(state),
    releaseAll: () => releaseAll(state),
    reset() {
      withdraw(state);
      waiting.clear();
      queuedAt.clear();
    },
  };
}

function extended(streak: Streak | undefined, type: string, ms: number): Streak {
  if (streak?.type !== type) return { type, count: 1, meanMs: ms };
  streak.count += 1;
  streak.meanMs += (ms - streak.meanMs) / streakMin;
  return streak;
}

/** The other kinds of task hold more than a slot, or must leave their slot to others. */
function needsOnlySlot(needs: Pick<Needs, "driver" | "requires">): boolean {
  if (needs.driver !== undefined) return false;
  return !needsPermit(needs) && !isGangMember(needs) && !isPreemptible(needs);
}

function hasRoom({ deps, streak, waiting }: State, group: SlotGroup): boolean {
  if (streak === undefined || streak.count < streakMin || group.free.size > 0) return false;
  const wanted = (group.members.size * aheadMs) / Math.max(1, streak.meanMs);
  if (waiting.size >= Math.min(wanted, streak.count / successesPerClaim, claimsMax)) return false;
  // While claims wait, no other task can get a slot of the group.
  return isOnlyGroup(deps, group) && (waiting.size > 0 || isAllInKeeper(deps));
}

/** The keeper only counts its commands, so each must be in this group or in a GPU slot. */
function isOnlyGroup({ workers }: ClaimAheadDeps, group: SlotGroup): boolean {
  for (const other of workers.groups())
    if (other !== group && needsKeeper(other) && !other.isForGpus) return false;
  return needsKeeper(group) && !group.isForGpus;
}

function isAllInKeeper({ ports, replica, workers }: ClaimAheadDeps): boolean {
  for (const { task, group } of workers.list()) {
    const spec = task && needsKeeper(group) && replica.live(task)?.working.decided.spec;
    if (spec && !needsOnlySlot(spec)) return false;
  }
  return ports.runner.status().finishing === undefined;
}

function standIn({ deps: { workers }, waiting }: State, claim: Claim): Worker | undefined {
  const likely = [...claim.group.members].find(workers.acceptsTasks);
  if (likely === undefined) return undefined;
  const worker: Worker = {
    ...likely,
    standIn: {
      slot: () => claim.slot,
      release() {
        waiting.delete(worker);
        if (claim.slot !== undefined) workers.release(claim.slot, claim.id);
      },
    },
  };
  waiting.set(worker, claim);
  return worker;
}

/** An attempt that has a slot is queued too, because another may have started in its place. */
function enqueue(state: State, key: string, worker: Worker): number | undefined {
  const { deps, waiting, queuedAt } = state;
  const [first] = waiting.values();
  if (first?.group !== worker.group) return undefined;
  const claim = waiting.get(worker);
  if (claim !== undefined) {
    claim.isLaunched = true;
    waiting.delete(worker);
    waiting.set(worker, claim);
  }
  queuedAt.set(key, deps.ports.clock.monotonic());
  if (state.cancelWatch === undefined) watch(state);
  return usableSlots(deps, worker.group) + commandsInGpuSlots(deps);
}

/** If one of them ends, an attempt that is already queued may start in its place. */
function commandsInGpuSlots({ workers, replica }: ClaimAheadDeps): number {
  const slots = [...workers.groups()].find(({ isForGpus }) => isForGpus)?.members ?? [];
  return [...slots].filter(({ task }) => {
    const record = task && replica.live(task)?.working;
    return record?.started[record.decided.value.n] !== undefined;
  }).length;
}

/** A slot beyond the node's limit is neither busy nor free. */
function usableSlots({ workers }: ClaimAheadDeps, { members, free }: SlotGroup): number {
  let count = free.size;
  for (const slot of members) if (slot.task !== undefined && workers.acceptsTasks(slot)) count += 1;
  return count;
}

function watch(state: State): void {
  const { clock } = state.deps.ports;
  const [oldest] = state.queuedAt.values();
  state.cancelWatch = undefined;
  if (oldest === undefined) return;
  const leftMs = oldest + slotWaitMs - clock.monotonic();
  if (leftMs <= 0) withdraw(state);
  else state.cancelWatch = clock.after(leftMs, () => watch(state));
}

function withdraw(state: State): void {
  state.streak = undefined;
  state.cancelWatch?.();
  state.cancelWatch = undefined;
  if (state.queuedAt.size > 0) state.deps.ports.runner.withdraw();
}

async function releaseAll(state: State): Promise<void> {
  const { ports, replica } = state.deps;
  const ids = Array.from(state.waiting.values(), ({ id }) => id);
  const isHeld = (id: TaskId): boolean => {
    const record = replica.live(id)?.working;
    return record?.decided.value.phase === "CLAIMED" && !record.started[record.decided.value.n];
  };
  for (let waitedMs = 0; waitedMs < releaseMs.max; waitedMs += releaseMs.poll) {
    withdraw(state);
    if (state.waiting.size + state.queuedAt.size === 0 && !ids.some(isHeld)) return;
    await sleep(ports.clock, releaseMs.poll);
  }
}

function assignSlots({ deps, waiting }: State): void {
  for (const isLaunched of [true, false]) {
    for (const [worker, claim] of waiting) {
      const [slot] = claim.group.free;
      if (slot === undefined) return;
      if (claim.isLaunched !== isLaunched) continue;
      waiting.delete(worker);
      deps.workers.occupy(slot, claim.id);
      claim.slot = slot;
    }
  }
}
