import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { LeasedRun } from "../../core/peer/rpc.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import { quorum } from "../../core/register/value.ts";
import { votersOf } from "../../core/task/record.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask } from "../replica/replica.ts";
import { isOnlyVoter } from "./only-voter.ts";

/**
 * Leases of tasks that may run again (PROTOCOL section 7): the owner of an attempt lets it live
 * only while a majority of the voters grants it, and a voter lets another attempt follow only when
 * every lease that it gave, or may have forgotten, is over. So two attempts never overlap while
 * clocks run at about the same rate.
 * @see Gray and Cheriton, "Leases", 1989
 */
export interface Leases {
  /**
   * How long attempt `n` of a task may live from now on, in milliseconds; `noLease` where it needs
   * none, undefined where too few voters grant it. It is renewed until `end`.
   */
  begin(task: LiveTask, attempt: number): Promise<number | undefined>;
  /**
   * Goes on renewing the lease of an attempt that an earlier daemon started. What no keeper has
   * counted for meanwhile may live so long until the first renewal; `noLease` as for `begin`.
   */
  adopt(task: LiveTask, attempt: number): number;
  end(id: TaskId, attempt: number): void;
  /** As a voter: notes the leases of `from`, and gives those that it does not grant (any more). */
  grant(from: NodeId, runs: readonly LeasedRun[]): readonly LeasedRun[];
  /** As a voter: whether a lease of this attempt may still stand. */
  mayStand(id: TaskId, attempt: number): boolean;
  /** As a new voter of a task that was moved: its old voters may have given leases. */
  tookOver(id: TaskId): void;
  reset(): void;
}

/** The attempt may live as long as it likes. */
export const noLease = Number.POSITIVE_INFINITY;

/** How often an owner asks its voters, how long a grant lets an attempt live, and how long a voter
 * waits after the last grant before it lets another attempt follow. */
const renewEveryMs = 3_000;
const liveMs = 15_000;
const standMs = 20_000;

export interface LeasesDeps {
  readonly ports: Pick<EnginePorts, "clock" | "runner">;
  readonly self: NodeId;
  readonly members: Members;
  /** This node's vote, where it has one in memory. */
  vote(id: TaskId, epoch: number): RegisterState | undefined;
  /** A voter knows less than the others: they should agree again on what stands. */
  repair(task: LiveTask): void;
}

/** An attempt of this node that lives by leases. */
interface Holding {
  readonly task: LiveTask;
  readonly attempt: number;
  /** When the question that a voter granted was sent, monotonic. */
  readonly granted: Map<NodeId, number>;
}

interface State {
  readonly deps: LeasesDeps;
  readonly holdings: Map<string, Holding>;
  /** What this node granted as a voter, and when, monotonic; past `standMs` it means nothing. */
  readonly given: Map<string, number>;
  readonly startedAt: number;
  cancel: (() => void) | undefined;
}

export function createLeases(deps: LeasesDeps): Leases {
  const { clock } = deps.ports;
  const state: State = {
    deps,
    holdings: new Map(),
    given: new Map(),
    startedAt: clock.monotonic(),
    cancel: undefined,
  };
  return {
    async begin(task, attempt) {
      if (!isLeased(deps.self, task)) return noLease;
      const holding = hold(state, task, attempt);
      await renew(state, [holding]);
      const leftMs = endOf(holding) - clock.monotonic();
      return leftMs > 0 ? leftMs : undefined;
    },
    adopt(task, attempt) {
      if (!isLeased(deps.self, task)) return noLease;
      void renew(state, [hold(state, task, attempt)]);
      return liveMs;
    },
    end: (id, attempt) => void state.holdings.delete(keyOf(id, attempt)),
    grant: (from, runs) => runs.filter((run) => !grants(state, from, run)),
    mayStand(id, attempt) {
      const given = state.given.get(keyOf(id, attempt)) ?? 0;
      const last = Math.max(state.startedAt, given, state.given.get(id) ?? 0);
      return clock.monotonic() < last + standMs;
    },
    tookOver: (id) => note(state, id),
    reset() {
      state.cancel?.();
      state.cancel = undefined;
      state.holdings.clear();
    },
  };
}

function keyOf(id: TaskId, attempt: number): string {
  return `${id}/${attempt}`;
}

/** Where its owner is the only voter nobody else can let another attempt follow. */
function isLeased(self: NodeId, { working }: LiveTask): boolean {
  return working.decided.spec.onLost === "rerun" && !isOnlyVoter(self, working);
}

function hold(state: State, task: LiveTask, attempt: number): Holding {
  const holding: Holding = { task, attempt, granted: new Map() };
  state.holdings.set(keyOf(task.id, attempt), holding);
  state.cancel ??= state.deps.ports.clock.after(renewEveryMs, () => void renewAll(state));
  return holding;
}

async function renewAll(state: State): Promise<void> {
  const { clock, runner } = state.deps.ports;
  const all = [...state.holdings.values()];
  state.cancel = undefined;
  if (all.length === 0) return;
  state.cancel = clock.after(renewEveryMs, () => void renewAll(state));
  await renew(state, all);
  for (const holding of all) {
    const { task, attempt } = holding;
    const leftMs = endOf(holding) - clock.monotonic();
    // One that is over is ended by the keeper, which counts by itself.
    if (leftMs > 0 && state.holdings.has(keyOf(task.id, attempt))) {
      runner.extend(task.id, attempt, leftMs);
    }
  }
}

/** Asks each voter once for all of these; resolves when all have answered or had their time. */
async function renew(state: State, holdings: readonly Holding[]): Promise<void> {
  const byVoter = new Map<NodeId, Holding[]>();
  for (const holding of holdings) {
    for (const voter of votersOf(holding.task.working)) {
      const list = byVoter.get(voter) ?? [];
      byVoter.set(voter, list);
      list.push(holding);
    }
  }
  await Promise.all([...byVoter].map(([voter, list]) => askVoter(state, voter, list)));
}

async function askVoter(state: State, voter: NodeId, holdings: readonly Holding[]): Promise<void> {
  const { members, self, ports, repair } = state.deps;
  const sentAt = ports.clock.monotonic();
  const runs = holdings.map(({ task, attempt }) => {
    return { id: task.id, epoch: task.working.chain.length - 1, attempt };
  });
  const answer =
    voter === self
      ? ({ kind: "lapsed", runs: runs.filter((run) => !grants(state, self, run)) } as const)
      : await members.rpc.call(voter, { kind: "lease", runs }, limits.answerMsMax);
  if (answer?.kind !== "lapsed") return;
  const lapsed = new Set(answer.runs.map(({ id, attempt }) => keyOf(id, attempt)));
  for (const { task, attempt, granted } of holdings) {
    if (lapsed.has(keyOf(task.id, attempt))) repair(task);
    else granted.set(voter, sentAt);
  }
}

/** Until when a majority's grants let the attempt live, monotonic. */
function endOf({ task, granted }: Holding): number {
  const voters = votersOf(task.working);
  const times = voters.map((voter) => granted.get(voter) ?? Number.NEGATIVE_INFINITY);
  const newestFirst = times.toSorted((a, b) => b - a);
  return (newestFirst[quorum(voters.length) - 1] ?? Number.NEGATIVE_INFINITY) + liveMs;
}

/**
 * A voter grants a lease while the claim stands in its register and it has not let another attempt
 * follow: what it gave away once it never renews (F33).
 */
function grants(state: State, from: NodeId, { id, epoch, attempt }: LeasedRun): boolean {
  const vote = state.deps.vote(id, epoch);
  const value = vote?.accepted;
  if (value?.phase !== "CLAIMED" || value.n !== attempt || value.owner !== from) return false;
  if ((vote?.gave ?? 0) >= attempt) return false;
  note(state, keyOf(id, attempt));
  return true;
}

/** The oldest come first, and go when they mean nothing any more. */
function note({ given, deps }: State, key: string): void {
  const now = deps.ports.clock.monotonic();
  given.delete(key);
  given.set(key, now);
  for (const [old, at] of given) {
    if (now - at < standMs) break;
    given.delete(old);
  }
}
