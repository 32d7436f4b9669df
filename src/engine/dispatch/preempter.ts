import { backoffMs } from "../../core/backoff.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Occupant } from "../../core/placement/host.ts";
import type { Preemption, TaskRecord } from "../../core/record/record.ts";
import { yieldsToDrain } from "../../core/task/preemption.ts";
import type { Resettable } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Run, Runs } from "../execution/runs.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { Picker } from "./picker.ts";

interface PreempterDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly picker: Picker;
}

/** The attempts of this node that have to end for a waiting task. */
export interface Stop {
  readonly task: { readonly id: TaskId };
  readonly victims: readonly Pick<Occupant, "id" | "startedAt">[];
}

/**
 * Stops this node's preemptible attempts for waiting tasks, and all of them in a drain. It sleeps
 * while there are none.
 * @see docs/protocol.md#preemption
 */
export interface Preempter extends Resettable {
  /** Call this when an attempt is being prepared here, has started, or was adopted. */
  started(record: TaskRecord): void;
}

const intervalMs = 1_000;
/** An attempt that takes longer to start is probably fetching files, and yields without running. */
const startMsMax = 2_000;
/** Between two preemptions for one task, which may be unable to start for an unknown reason. */
const repeatBackoffMs = { first: 2_000, max: 3_600_000 };

interface State {
  readonly deps: PreempterDeps;
  readonly stopsForPermits: () => readonly Stop[];
  readonly signalled: WeakSet<Run>;
  readonly repeats: WeakMap<LiveTask, Repeat>;
  cancel: (() => void) | undefined;
}

interface Repeat {
  /** The waiting task's ended attempts. One more shows that it could start. */
  readonly ended: number | undefined;
  readonly count: number;
  readonly notBefore: number;
}

export function createPreempter(
  deps: PreempterDeps,
  stopsForPermits: State["stopsForPermits"],
): Preempter {
  const state: State = {
    deps,
    stopsForPermits,
    signalled: new WeakSet(),
    repeats: new WeakMap(),
    cancel: undefined,
  };
  return {
    started({ decided }) {
      if (decided.spec.preemptible) wake(state);
    },
    reset() {
      state.cancel?.();
      state.cancel = undefined;
    },
  };
}

function wake(state: State): void {
  const { ports, session, replica, runs } = state.deps;
  state.cancel ??= ports.clock.after(intervalMs, () => {
    state.cancel = undefined;
    if (session.phase === "stopping") return;
    const hasAny = runs.all().some(({ id }) => replica.live(id)?.working.decided.spec.preemptible);
    signal(state);
    if (!hasAny) return;
    if (session.isDraining) preemptAll(state);
    else preemptForWaiting(state);
    wake(state);
  });
}

function preemptForWaiting(state: State): void {
  for (const start of state.deps.picker.plannedHere()) preempt(state, start);
  for (const stop of state.stopsForPermits()) preempt(state, stop);
}

function preempt(state: State, { task, victims }: Stop): void {
  const { ports, replica } = state.deps;
  const waiting = replica.live(task.id);
  if (victims.length === 0 || waiting === undefined) return;
  if (victims.some(({ id, startedAt }) => startedAt === undefined && !isSlowToStart(state, id)))
    return;
  const { ended } = waiting.working.decided.value;
  const [last, now] = [state.repeats.get(waiting), ports.clock.monotonic()];
  const { count = 0, notBefore = now } = last && last.ended === ended ? last : {};
  if (now < notBefore) return;
  const next = now + backoffMs(repeatBackoffMs, count);
  state.repeats.set(waiting, { ended, count: count + 1, notBefore: next });
  for (const { id } of victims) mark(state, id, { by: task.id });
}

function isSlowToStart({ deps: { ports, runs } }: State, id: TaskId): boolean {
  const claimedBefore = ports.clock.now() - startMsMax;
  return runs.ofTask(id).some((run) => !run.launched && run.journal.startedAt < claimedBefore);
}

/** An attempt that is still starting wakes the preempter again once it runs. */
function preemptAll(state: State): void {
  const { options, replica, runs } = state.deps;
  for (const { id, attempt } of runs.all()) {
    const record = replica.live(id)?.working;
    if (record && yieldsToDrain(record, attempt)) mark(state, id, { by: id, drain: options.name });
  }
}

function mark(state: State, id: TaskId, why: Omit<Preemption, "attempt">): void {
  const { ports, replica } = state.deps;
  const task = replica.live(id);
  if (task === undefined) return;
  const preemption = { attempt: task.working.decided.value.n, ...why };
  ports.log.info("preempting an attempt", { task: id, ...preemption });
  replica.commit(task, { ...task.working, preemption }).then(
    () => signal(state),
    (error: unknown) => ports.log.warn("could not store a preemption", { task: id, error }),
  );
}

/** Only a published mark is on disk. Without it, a restart would take the stop for a cancel. */
function signal({ deps: { replica, runs }, signalled }: State): void {
  for (const run of runs.all()) {
    const isMarked = replica.live(run.id)?.published?.preemption?.attempt === run.attempt;
    if (!isMarked || signalled.has(run)) continue;
    signalled.add(run);
    runs.stop(run.id, run.attempt);
  }
}
