import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { LeasedRun } from "../../core/peer/rpc.ts";
import { currentEpoch, epochOf } from "../../core/record/chain.ts";
import { votersOf } from "../../core/record/record.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import { quorum } from "../../core/register/value.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Drivers } from "../drivers/drivers.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask } from "../replica/replica.ts";
import { isOnlyVoter } from "./only-voter.ts";

/**
 * Leases keep the attempts of a `rerun` task from overlapping. The owner lets an attempt run only
 * while a quorum grants its lease. A voter allows the next attempt only after every lease that it
 * granted, or may have forgotten, has expired. This is safe as long as clocks run at about the same
 * rate.
 * @see docs/protocol.md#leases
 * @see Gray and Cheriton, "Leases", 1989
 */
export interface Leases {
  /**
   * Acquires a lease and renews it until `end` is called. Returns how many milliseconds the attempt
   * may run from now, `noLease` if it needs no lease, or undefined if no quorum grants one.
   */
  begin(task: LiveTask, attempt: number): Promise<number | undefined>;
  /**
   * Resumes renewing the lease of an attempt that an earlier daemon started. Returns how many
   * milliseconds the attempt may run until the first renewal, for use if no keeper has been timing
   * it, or `noLease` if it needs no lease.
   */
  adopt(task: LiveTask, attempt: number): number;
  end(id: TaskId, attempt: number): void;
  /** Renews the leases that this voter grants now, because they may be about to expire. */
  onConnected(voter: NodeId): void;
  /** As a voter: grants the leases that `from` requests, and returns those that it refuses. */
  grant(from: NodeId, runs: readonly LeasedRun[]): readonly LeasedRun[];
  /** As a voter: whether a lease for this attempt may still be valid. */
  mayBeActive(id: TaskId, attempt: number): boolean;
  /** As a new voter of a moved task: assumes that the old voters have just granted a lease. */
  tookOver(id: TaskId): void;
  reset(): void;
}

/** The attempt needs no lease and may run indefinitely. */
export const noLease = Number.POSITIVE_INFINITY;

/**
 * The owner renews every `renewEveryMs`, and each grant lasts `leaseMs`. A voter allows the next
 * attempt `voterWaitMs` after its last grant; the margin covers clocks that run at different rates.
 */
const renewEveryMs = 3_000;
const leaseMs = 15_000;
const voterWaitMs = 20_000;

export interface LeasesDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly drivers: Drivers;
  readonly self: NodeId;
  readonly members: Members;
  /** This node's vote, if it is in memory. */
  vote(id: TaskId, epoch: number): RegisterState | undefined;
  /** Called when a voter refuses a lease, since it may have missed the claim. */
  repair(task: LiveTask): void;
}

/** The lease of one attempt on this node. */
interface HeldLease {
  readonly task: LiveTask;
  readonly attempt: number;
  /** For each voter, the monotonic time at which the last request that it granted was sent. */
  readonly granted: Map<NodeId, number>;
}

interface State {
  readonly deps: LeasesDeps;
  readonly held: Map<string, HeldLease>;
  /** Monotonic times of this node's grants as a voter. Each is irrelevant after `voterWaitMs`. */
  readonly grantedAt: Map<string, number>;
  readonly startedAt: number;
  cancel: (() => void) | undefined;
}

export function createLeases(deps: LeasesDeps): Leases {
  const { clock } = deps.ports;
  const state: State = {
    deps,
    held: new Map(),
    grantedAt: new Map(),
    startedAt: clock.monotonic(),
    cancel: undefined,
  };
  return {
    async begin(task, attempt) {
      if (!isLeased(deps.self, task)) return noLease;
      const lease = track(state, task, attempt);
      await renew(state, [lease]);
      const leftMs = expiryOf(lease) - clock.monotonic();
      return leftMs > 0 ? leftMs : undefined;
    },
    adopt(task, attempt) {
      if (!isLeased(deps.self, task) && !wasMovedWhileRunning(task, attempt)) return noLease;
      void renew(state, [track(state, task, attempt)]);
      return leaseMs;
    },
    end: (id, attempt) => void state.held.delete(attemptKey(id, attempt)),
    onConnected: (voter) => void renewWith(state, voter),
    grant: (from, runs) => runs.filter((run) => !grants(state, from, run)),
    mayBeActive(id, attempt) {
      const grantedAt = state.grantedAt.get(attemptKey(id, attempt)) ?? 0;
      const last = Math.max(state.startedAt, grantedAt, state.grantedAt.get(id) ?? 0);
      return clock.monotonic() < last + voterWaitMs;
    },
    tookOver: (id) => recordGrant(state, id),
    reset() {
      state.cancel?.();
      state.cancel = undefined;
      state.held.clear();
    },
  };
}

/** An owner that is the only voter needs no lease: no other node can allow another attempt. */
function isLeased(self: NodeId, { working }: LiveTask): boolean {
  return working.decided.spec.onLost === "rerun" && !isOnlyVoter(self, working);
}

/** The keeper still times the lease that the attempt started with, so it must be renewed. */
function wasMovedWhileRunning({ working }: LiveTask, attempt: number): boolean {
  const init = currentEpoch(working)?.init;
  return working.decided.spec.onLost === "rerun" && init?.phase === "CLAIMED" && init.n === attempt;
}

function track(state: State, task: LiveTask, attempt: number): HeldLease {
  const lease: HeldLease = { task, attempt, granted: new Map() };
  state.held.set(attemptKey(task.id, attempt), lease);
  state.cancel ??= state.deps.ports.clock.after(renewEveryMs, () => void renewAll(state));
  return lease;
}

async function renewAll(state: State): Promise<void> {
  const { clock } = state.deps.ports;
  const all = [...state.held.values()];
  state.cancel = undefined;
  if (all.length === 0) return;
  state.cancel = clock.after(renewEveryMs, () => void renewAll(state));
  await renew(state, all);
  extend(state, all);
}

async function renewWith(state: State, voter: NodeId): Promise<void> {
  const held = [...state.held.values()].filter(({ task }) =>
    votersOf(task.working).includes(voter),
  );
  if (held.length === 0) return;
  await requestGrants(state, voter, held);
  extend(state, held);
}

function extend(state: State, held: readonly HeldLease[]): void {
  const { clock } = state.deps.ports;
  for (const lease of held) {
    const { task, attempt } = lease;
    const leftMs = expiryOf(lease) - clock.monotonic();
    // An expired lease needs no action here: the keeper has its own timer and kills the attempt.
    if (leftMs > 0 && state.held.has(attemptKey(task.id, attempt))) {
      state.deps.drivers.extend(task.id, attempt, leftMs);
    }
  }
}

/** Sends each voter one request for all these leases. Resolves when all respond or time out. */
async function renew(state: State, held: readonly HeldLease[]): Promise<void> {
  const byVoter = new Map<NodeId, HeldLease[]>();
  for (const lease of held) {
    for (const voter of votersOf(lease.task.working)) {
      const list = byVoter.get(voter) ?? [];
      byVoter.set(voter, list);
      list.push(lease);
    }
  }
  await Promise.all([...byVoter].map(([voter, list]) => requestGrants(state, voter, list)));
}

async function requestGrants(
  state: State,
  voter: NodeId,
  held: readonly HeldLease[],
): Promise<void> {
  const { members, self, ports, repair } = state.deps;
  const sentAt = ports.clock.monotonic();
  const runs = held.map(({ task, attempt }) => {
    return { id: task.id, epoch: epochOf(task.working), attempt };
  });
  const response =
    voter === self
      ? ({ kind: "lapsed", runs: runs.filter((run) => !grants(state, self, run)) } as const)
      : await members.rpc.call(voter, { kind: "lease", runs }, limits.answerMsMax);
  if (response?.kind !== "lapsed") return;
  const lapsed = new Set(response.runs.map(({ id, attempt }) => attemptKey(id, attempt)));
  for (const { task, attempt, granted } of held) {
    if (lapsed.has(attemptKey(task.id, attempt))) repair(task);
    else granted.set(voter, sentAt);
  }
}

/** The monotonic time until which the grants of a quorum let the attempt run. */
function expiryOf({ task, granted }: HeldLease): number {
  const voters = votersOf(task.working);
  const times = voters.map((voter) => granted.get(voter) ?? Number.NEGATIVE_INFINITY);
  const newestFirst = times.toSorted((a, b) => b - a);
  return (newestFirst[quorum(voters.length) - 1] ?? Number.NEGATIVE_INFINITY) + leaseMs;
}

/**
 * A voter grants a lease only while its register holds that claim. Once it has allowed the next
 * attempt, it never renews the lease, or the two attempts could overlap.
 */
function grants(state: State, from: NodeId, { id, epoch, attempt }: LeasedRun): boolean {
  const vote = state.deps.vote(id, epoch);
  const value = vote?.accepted;
  if (value?.phase !== "CLAIMED" || value.n !== attempt || value.owner !== from) return false;
  if ((vote?.gave ?? 0) >= attempt) return false;
  recordGrant(state, attemptKey(id, attempt));
  return true;
}

/** Keeps the map ordered by time, oldest first, so that expired entries are cheap to drop. */
function recordGrant({ grantedAt, deps }: State, key: string): void {
  const now = deps.ports.clock.monotonic();
  grantedAt.delete(key);
  grantedAt.set(key, now);
  for (const [old, at] of grantedAt) {
    if (now - at < voterWaitMs) break;
    grantedAt.delete(old);
  }
}
