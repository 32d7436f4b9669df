import type { NodeId, TaskId } from "../../core/ids.ts";
import { type Placement, planPreemptions } from "../../core/placement/preemption.ts";
import type { WaitingTask } from "../../core/placement/ready-queue.ts";
import { backoffMs } from "../../core/retry.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Resettable } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { type Session, startsFrom } from "../base/session.ts";
import type { Run, Runs } from "../execution/runs.ts";
import { whyOutlastsNode } from "../execution/wall-time.ts";
import { whyAvoided } from "../health/explain-health.ts";
import type { Health } from "../health/health.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { LiveTask } from "../replica/replica.ts";
import { type HostsDeps, liveHosts } from "./hosts.ts";
import type { Picker } from "./picker.ts";

interface PreempterDeps extends HostsDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly runs: Runs;
  readonly health: Health;
  readonly startGate: StartGate;
  readonly picker: Picker;
}

/**
 * Stops this node's preemptible attempts for waiting tasks. It sleeps while there are none.
 * @see docs/protocol.md#preemption
 */
export interface Preempter extends Resettable {
  /** Call this when an attempt has started here, or was adopted. */
  started(record: TaskRecord): void;
}

const intervalMs = 1_000;
/** A node that neither starts a task nor stops one for it is left out of its plan for a while. */
const patienceMs = 10_000;
const passedOverMs = 60_000;
/** Between two preemptions for one task, which may be unable to start for an unknown reason. */
const repeatBackoffMs = { first: 2_000, max: 3_600_000 };

interface State {
  readonly deps: PreempterDeps;
  readonly signalled: WeakSet<Run>;
  /** The node of each task in the last plan, and since when it has done nothing (monotonic). */
  planned: ReadonlyMap<WaitingTask, { readonly node: NodeId; readonly since: number }>;
  readonly passedOverAt: WeakMap<WaitingTask, ReadonlyMap<NodeId, number>>;
  readonly repeats: WeakMap<LiveTask, Repeat>;
  cancel: (() => void) | undefined;
}

interface Repeat {
  /** The waiting task's ended attempts. One more shows that it could start. */
  readonly ended: number | undefined;
  readonly count: number;
  readonly notBefore: number;
}

export function createPreempter(deps: PreempterDeps): Preempter {
  const state: State = {
    deps,
    signalled: new WeakSet(),
    planned: new Map(),
    passedOverAt: new WeakMap(),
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
  const { ports, session, members, replica, runs, picker } = state.deps;
  state.cancel ??= ports.clock.after(intervalMs, () => {
    state.cancel = undefined;
    if (session.phase === "stopping") return;
    const hasAny = runs.all().some(({ id }) => replica.live(id)?.working.decided.spec.preemptible);
    signal(state);
    const mayStart = startsFrom(session) !== undefined && members.mayClaim();
    const placed = plan(state, hasAny && mayStart ? picker.firstInLine() : []);
    const served = placed.filter((placement) => preempt(state, placement));
    picker.expect(served.map(({ task }) => task));
    if (hasAny) wake(state);
  });
}

/** Returns the part of the plan that is for this node. */
function plan(state: State, line: readonly WaitingTask[]): readonly Placement[] {
  const { deps, planned, passedOverAt } = state;
  const waiting = line.slice(0, line.findLastIndex(({ needs }) => !needs.preemptible) + 1);
  const hosts = waiting.length === 0 ? [] : liveHosts(deps);
  const now = deps.ports.clock.monotonic();
  for (const [task, { node, since }] of planned) {
    if (now - since >= patienceMs)
      passedOverAt.set(task, new Map(passedOverAt.get(task)).set(node, now));
  }
  const placements = planPreemptions(hosts, waiting, (task) =>
    nodesFor(deps, task).filter(
      (node) => now - (passedOverAt.get(task)?.get(node) ?? -Infinity) >= passedOverMs,
    ),
  );
  const active = new Set(hosts.flatMap(({ id, isStopping }) => (isStopping ? id : [])));
  state.planned = new Map(
    placements.map(({ task, host: { id: node } }) => {
      const before = planned.get(task);
      return [task, before?.node === node && !active.has(node) ? before : { node, since: now }];
    }),
  );
  return placements.filter(({ host }) => host.id === deps.options.nodeId);
}

/** A queued task is checked again only when a worker is free, so it may be blocked by now. */
function nodesFor(deps: PreempterDeps, { id, needs }: WaitingTask): readonly NodeId[] {
  const record = deps.replica.live(id)?.working;
  if (!record || deps.startGate.blocker(record) || isRemoteDriver(deps, needs.driver)) return [];
  // The next victim would need a cleanup too, and so on without end.
  const { cleanupOf } = record.decided.spec;
  if (cleanupOf && deps.replica.live(cleanupOf.id)?.working.decided.spec.preemptible) return [];
  const taken = nodesOfGang(deps, record);
  return deps.members
    .preferred(needs)
    .filter((node) => !taken.includes(node))
    .filter((node) => !whyAvoided(deps, record, node) && !whyOutlastsNode(deps, record, node));
}

/** A node takes only one member of a gang. */
function nodesOfGang({ replica }: PreempterDeps, { decided }: TaskRecord): readonly NodeId[] {
  const { member, requires } = decided.spec;
  if (member === undefined || !requires?.includes("gangs")) return [];
  const claimed = replica.rows.membersOf(member.group).filter(({ bucket }) => bucket === "claimed");
  return claimed.flatMap(({ node }) => node ?? []);
}

/** Returns whether the task will have its place. */
function preempt(state: State, { task, victims }: Placement): boolean {
  const { ports, replica } = state.deps;
  const waiting = replica.live(task.id);
  if (victims.length === 0 || waiting === undefined) return true;
  const { ended } = waiting.working.decided.value;
  const [last, now] = [state.repeats.get(waiting), ports.clock.monotonic()];
  const { count = 0, notBefore = now } = last && last.ended === ended ? last : {};
  if (now < notBefore) return false;
  const next = now + backoffMs(repeatBackoffMs, count);
  state.repeats.set(waiting, { ended, count: count + 1, notBefore: next });
  for (const { id } of victims) mark(state, id, task.id);
  return true;
}

function mark(state: State, id: TaskId, by: TaskId): void {
  const { ports, replica } = state.deps;
  const task = replica.live(id);
  if (task === undefined) return;
  const preemption = { attempt: task.working.decided.value.n, by };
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
