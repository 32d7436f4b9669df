import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import { epochOf } from "../../core/record/chain.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { createPeriodic, type Loop, type Resettable } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, isCaughtUp, type Session } from "../base/session.ts";
import { createTurns, type Turns } from "../base/turns.ts";
import { type AgainInMs, createWorkQueue, type WorkQueue } from "../base/work-queue.ts";
import type { Members } from "../membership/members.ts";
import type { Advancer } from "./advance.ts";
import { type GivenUpDeps, stopGivenUpRuns } from "./restarts.ts";
import type { ScheduleClock } from "./schedule-clock.ts";

interface SchedulerDeps extends GivenUpDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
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
const givenUpEveryMs = 5_000;

interface State {
  readonly deps: SchedulerDeps;
  readonly queue: WorkQueue<TaskId>;
  /** Changes to these schedules set no timer, because the end of the advance does. */
  readonly advancing: Set<TaskId>;
  readonly turns: Turns;
  /** When a tick that each node had decided last arrived here (monotonic). */
  readonly lastFiredBy: Map<NodeId, number>;
  /** Schedules with work to do and no quorum, and when others last regained theirs (monotonic). */
  readonly held: Set<TaskId>;
  readonly quorumSince: Map<TaskId, number>;
  /** The number of epochs of each schedule that has had more than one. */
  readonly epochs: Map<TaskId, number>;
}

export function createScheduler(deps: SchedulerDeps): Scheduler {
  const { ports, named, replica, members } = deps;
  function scan(): void {
    for (const { id } of named.all("schedule")) arm(state, id);
  }
  const queue = createWorkQueue<TaskId>(deps, {
    name: "schedules",
    concurrency: limits.schedulesAdvancingMax,
    scan,
    work: (id) => advanceInTurn(state, id),
    onError(error, id) {
      warn(deps, id, error);
      return retryMs;
    },
  });
  const state: State = {
    deps,
    queue,
    advancing: new Set(),
    turns: createTurns(deps),
    lastFiredBy: new Map(),
    held: new Set(),
    quorumSince: new Map(),
    epochs: new Map(),
  };
  named.onChange("schedule", (name, record) => {
    const { id } = record;
    noteTakeover(state, record);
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
  members.onChange(() => releaseHeld(state));
  deps.scheduleClock.onJumpBack(scan);
  const givenUp = createPeriodic(ports.clock, givenUpEveryMs, () => {
    if (isCaughtUp(deps.session)) stopGivenUpRuns(deps);
  });
  return {
    start() {
      queue.start();
      givenUp.start();
    },
    stop() {
      queue.stop();
      return givenUp.stop();
    },
    reset() {
      queue.reset();
      for (const each of [state.turns, state.held, state.quorumSince, state.epochs]) each.clear();
    },
  };
}

/** Sets the schedule's timer for its next work, but no sooner than `delayMs` from now. */
function arm({ deps, queue, advancing, turns }: State, id: TaskId, delayMs = 0): void {
  if (!queue.isStarted() || advancing.has(id)) return;
  queue.remove(id);
  const record = deps.replica.live(id)?.published;
  const inMs = record === undefined ? undefined : deps.advancer.dueInMs(record);
  // Time spent waiting for work that is now done must not count towards the turn at the next tick.
  if (inMs !== 0) turns.forget(id);
  if (inMs === undefined) return;
  const waitMsMax = deps.scheduleClock.waitMsMax(record?.decided.spec.named?.name);
  queue.addIn(id, Math.max(Math.min(inMs, waitMsMax), delayMs));
}

function advanceInTurn(state: State, id: TaskId): AgainInMs | Promise<undefined> {
  const { session, replica, members } = state.deps;
  const record = replica.live(id)?.published;
  if (record === undefined || valueIn(record, "schedule") === undefined) return undefined;
  // Until it serves, this node does not count itself among those that can take a run.
  if (!isCaughtUp(session) || session.served === undefined) return retryMs;
  if (members.whyUndecided(votersOf(record)) !== undefined) return void state.held.add(id);
  const voters = votersOf(record).filter(members.isAlive);
  const waitMs = state.turns.inMs(id, voters, (first) => state.lastFiredBy.get(first));
  return waitMs > 0 ? waitMs : advance(state, id);
}

/** A takeover ends an outage, although this node may not have been a voter during it. */
function noteTakeover({ deps, epochs, quorumSince }: State, record: TaskRecord): void {
  const { id, chain } = record;
  const before = chain.at(-2);
  if (before === undefined || epochs.get(id) === epochOf(record)) return;
  epochs.set(id, epochOf(record));
  if (deps.members.whyUndecided(before.voters)) quorumSince.set(id, deps.ports.clock.monotonic());
}

function releaseHeld(state: State): void {
  const { deps, held, quorumSince } = state;
  for (const id of Array.from(held)) {
    const record = deps.replica.live(id)?.published;
    if (record !== undefined && deps.members.whyUndecided(votersOf(record)) !== undefined) continue;
    held.delete(id);
    quorumSince.set(id, deps.ports.clock.monotonic());
    arm(state, id);
  }
}

async function advance(state: State, id: TaskId): Promise<undefined> {
  const { deps, advancing, quorumSince } = state;
  const { ports, scheduleClock, advancer } = deps;
  const ableSince = Math.max(scheduleClock.runningSince(), quorumSince.get(id) ?? 0);
  advancing.add(id);
  const isDone = await advancer.advance(id, ableSince).catch((error: unknown) => {
    warn(deps, id, error);
    return false;
  });
  advancing.delete(id);
  if (isDone) state.turns.forget(id);
  arm(state, id, isDone ? 0 : retryMs * (0.5 + ports.random.float()));
}

function warn({ ports }: SchedulerDeps, id: TaskId, error: unknown): void {
  ports.log.warn("could not advance a schedule", { id, reason: errorMessage(error) });
}
