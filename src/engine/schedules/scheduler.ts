import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import { votersOf } from "../../core/task/record.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { createTimerQueue, type TimerQueue } from "../base/timer-queue.ts";
import { createTurns, type Turns } from "../base/turns.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { Advancer } from "./advance.ts";
import type { ScheduleClock } from "./schedule-clock.ts";

interface SchedulerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly scheduleClock: ScheduleClock;
  readonly advancer: Advancer;
}

/**
 * Decides when this node advances each schedule. Every voter sets a timer, and they take turns, so
 * there is no election and no gap when one of them is lost.
 * @see docs/protocol.md#schedules
 */
export type Scheduler = Loop & Resettable;

const retryMs = 250;

interface State {
  readonly deps: SchedulerDeps;
  readonly timers: TimerQueue;
  /** Schedules whose turn has come, in order, and those that are being advanced. */
  readonly due: Set<TaskId>;
  readonly advancing: Set<TaskId>;
  readonly turns: Turns;
  /** When a tick that each node had decided last arrived here (monotonic). */
  readonly lastFiredBy: Map<NodeId, number>;
  /** Schedules with work to do and no quorum, and when others last regained theirs. */
  readonly held: Set<TaskId>;
  readonly quorumSince: Map<TaskId, number>;
  stop: (() => void) | undefined;
}

export function createScheduler(deps: SchedulerDeps): Scheduler {
  const { ports, named, replica, members } = deps;
  const state: State = {
    deps,
    timers: createTimerQueue(ports.clock, (id) => onTimer(state, id)),
    due: new Set(),
    advancing: new Set(),
    turns: createTurns(deps),
    lastFiredBy: new Map(),
    held: new Set(),
    quorumSince: new Map(),
    stop: undefined,
  };
  named.onChange("schedule", (name, { id }) => {
    const origin = named.get("schedule", name)?.outbox?.origin;
    if (origin !== undefined) state.lastFiredBy.set(origin, ports.clock.monotonic());
    state.turns.forget(id);
    arm(state, id);
  });
  replica.onPublished(({ record: { decided }, before }) => {
    const name = decided.spec.schedule?.name;
    // A new run may complete the outbox, which this node would otherwise deliver again.
    if (name === undefined || (before !== undefined && decided.value.phase !== "CLOSED")) return;
    arm(state, namedId(ports.hash, "schedule", name));
  });
  return {
    start() {
      state.stop = members.onChange(() => releaseHeld(state));
      for (const { id } of named.all("schedule")) arm(state, id);
    },
    stop() {
      state.stop?.();
      state.stop = undefined;
      reset(state);
    },
    reset: () => reset(state),
  };
}

function reset({ timers, due, turns, held, quorumSince }: State): void {
  for (const each of [timers, due, turns, held, quorumSince]) each.clear();
}

/** Sets the schedule's timer for its next work, but no sooner than `delayMs` from now. */
function arm(state: State, id: TaskId, delayMs = 0): void {
  const { deps, timers } = state;
  if (state.stop === undefined || state.advancing.has(id)) return;
  timers.forget(id);
  const record = deps.replica.live(id)?.published;
  const inMs = record === undefined ? undefined : deps.advancer.dueInMs(record);
  // Time spent waiting for work that is now done must not count towards the turn at the next tick.
  if (inMs !== 0) state.turns.forget(id);
  if (inMs !== undefined) timers.at(deps.ports.clock.now() + Math.max(inMs, delayMs), id);
}

function onTimer(state: State, id: TaskId): void {
  const { session, replica, members, ports } = state.deps;
  const record = replica.live(id)?.published;
  if (record === undefined || valueIn(record, "schedule") === undefined) return;
  if (session.phase !== "ready" || !session.isRecovered || session.isSyncing) {
    return arm(state, id, retryMs);
  }
  if (members.whyUndecided(votersOf(record)) !== undefined) return void state.held.add(id);
  const voters = votersOf(record).filter(members.isAlive);
  const waitMs = state.turns.inMs(id, voters, (first) => state.lastFiredBy.get(first));
  if (waitMs > 0) return state.timers.at(ports.clock.now() + waitMs, id);
  state.due.add(id);
  advanceDue(state);
}

function releaseHeld(state: State): void {
  const { deps, held, quorumSince } = state;
  for (const id of Array.from(held)) {
    const record = deps.replica.live(id)?.published;
    if (record !== undefined && deps.members.whyUndecided(votersOf(record)) !== undefined) continue;
    held.delete(id);
    quorumSince.set(id, deps.scheduleClock.now());
    arm(state, id);
  }
}

function advanceDue(state: State): void {
  const { due, advancing } = state;
  for (const id of due) {
    if (advancing.size >= limits.schedulesAdvancingMax) return;
    due.delete(id);
    if (!advancing.has(id)) void advance(state, id);
  }
}

async function advance(state: State, id: TaskId): Promise<void> {
  const { deps, advancing, quorumSince } = state;
  const { ports, scheduleClock, advancer } = deps;
  advancing.add(id);
  const ableSince = Math.max(scheduleClock.runningSince(), quorumSince.get(id) ?? 0);
  const isDone = await advancer.advance(id, ableSince).catch((error: unknown) => {
    ports.log.warn("could not advance a schedule", { id, reason: errorMessage(error) });
    return false;
  });
  advancing.delete(id);
  if (isDone) state.turns.forget(id);
  arm(state, id, isDone ? 0 : retryMs * (0.5 + ports.random.float()));
  advanceDue(state);
}
