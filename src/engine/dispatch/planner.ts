import { sameData } from "../../core/compare.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { needsGpus } from "../../core/placement/eligible.ts";
import { noTimeLimit } from "../../core/placement/host.ts";
import { keepsLastSlot } from "../../core/placement/kept-room.ts";
import {
  type Plan,
  type PlanInput,
  planPlacements,
  type Start,
  type Terms,
} from "../../core/placement/plan.ts";
import {
  onePerGang,
  planId,
  type Queue,
  type ReadyQueues,
  scanDepthMax,
  type WaitingTask,
} from "../../core/placement/ready-queue.ts";
import { createSetAside, type SetAside } from "../../core/placement/set-aside.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { amountOf, type Resources } from "../../core/resources/resources.ts";
import { holdFor, type Keeping } from "../../core/resources/room.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { gpusLeftFor } from "../membership/gpu-cap.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { StartGate } from "../query/start-gate.ts";
import { createExpectations, type Expectations } from "./expectations.ts";
import type { FairShare } from "./fair-share.ts";
import type { GpuCap } from "./gpu-cap.ts";
import { announcedKeeps, type HostsDeps, liveHosts } from "./hosts.ts";
import { planIdOf } from "./preempted-for.ts";
import { createSettling, type Settling } from "./settling.ts";
import { hasLargeFiles, staysAtOrigin, type TermsDeps, termsOf } from "./terms.ts";
import { createWithoutPlan, type WithoutPlan } from "./without-plan.ts";

export interface PlannerDeps extends HostsDeps, TermsDeps {
  readonly startGate: StartGate;
  readonly fairShare: FairShare;
  readonly gpuCap: GpuCap;
  /** Sends this node's vitals to all peers. */
  announceVitals(): void;
}

/**
 * Makes the plan from this node's view, only when it is asked, and keeps the room that the plan
 * tells this node to keep.
 * @see docs/protocol.md#placement
 */
export interface Planner {
  /** Call this whenever the tasks, the workers or the members may have changed. */
  invalidate(): void;
  /** The tasks that plans and picks pass over. The planner itself notices starts and ends. */
  readonly setAside: Pick<SetAside, "has" | "wake" | "clear">;
  /** This node's part of the plan, as far as it may act on it now. */
  ownStarts(): readonly Start[];
  /**
   * Which tasks of the queue this node's own slots may take: those listed, or any in the order of
   * its rank.
   */
  choiceIn(queue: Queue): readonly WaitingTask[] | "by-rank";
  /** Whether the first task of the queue can start here, and cannot change the plan. */
  needsNoPlan(queue: Queue): boolean;
  /** Whether a new task, behind all waiting ones, would start here at once. */
  takesNew(needs: Needs, spec?: TaskSpec): boolean;
  /**
   * Predicts the node for a new task whose large inputs are on the node `named`. Undefined if the
   * task would have to wait.
   */
  nodeForInputs(needs: Needs, named: NodeId | undefined): NodeId | undefined;
  /** Those of these tasks, which are in no queue, that would get their places if they were. */
  wouldStart(tasks: readonly WaitingTask[]): ReadonlySet<WaitingTask>;
  /** Whether this node's part may change because the task's record has changed. */
  dependsOn(id: TaskId): boolean;
  /** Milliseconds until this node may act on a start, or have to step in for another. */
  nextIn(): number | undefined;
  /** Tells the peers if this node keeps room for another task than they were told. */
  announce(): void;
  /** Whether time alone, or a peer's announcement, may change the plan. */
  needsReview(): boolean;
  clear(): void;
}

interface State {
  readonly deps: PlannerDeps;
  readonly queues: ReadyQueues;
  /** Whether this node would run such a task in its own slots, if it were idle. */
  readonly runsHere: (needs: Needs) => boolean;
  readonly expectations: Expectations;
  readonly settling: Settling;
  readonly withoutPlan: WithoutPlan;
  /** When each task was first planned (monotonic). */
  readonly seenAt: WeakMap<WaitingTask, number>;
  readonly setAside: SetAside;
  /** What this node's attempts had reserved at the last look. */
  used: Resources;
  plan: Pick<Plan, "starts" | "keeps" | "lines">;
  /** Undefined while the plan is out of date. */
  own: readonly Start[] | undefined;
  /** The plan ruled out a node for some task, which may be for a limited time. */
  hasSkips: boolean;
  announced: Keeping | undefined;
}

const noPlan: State["plan"] = { starts: [], keeps: new Map(), lines: new Map() };

export function createPlanner(
  deps: PlannerDeps,
  queues: ReadyQueues,
  runsHere: State["runsHere"],
): Planner {
  const { ports, options, workers } = deps;
  const expectations = createExpectations(ports.clock, options.nodeId);
  const setAside = createSetAside();
  const state: State = {
    deps,
    queues,
    runsHere,
    expectations,
    settling: createSettling(deps),
    withoutPlan: createWithoutPlan(deps, queues, setAside),
    seenAt: new WeakMap(),
    setAside,
    used: {},
    plan: noPlan,
    own: undefined,
    hasSkips: false,
    announced: undefined,
  };
  function clear(): void {
    [state.plan, state.own, state.hasSkips] = [noPlan, undefined, false];
    state.setAside.clear();
    expectations.clear();
    state.settling.clear();
    workers.ledger.hold({});
  }
  deps.replica.onReplaced((record, before) => noteChange(state, record, before));
  return {
    invalidate() {
      state.own = undefined;
      deps.gpuCap.update();
      noteOwnUse(state);
      if (queues.size() === 0 && state.plan !== noPlan) clear();
    },
    setAside: state.setAside,
    ownStarts: () => ownStarts(state),
    choiceIn: (queue) => choiceIn(state, queue),
    needsNoPlan: (queue) => needsNoPlan(state, queue),
    takesNew: (needs, spec) => takesNew(state, needs, spec),
    nodeForInputs: (needs, named) =>
      nodeForNew(state, needs, {
        nodes: nodesFor(state, needs),
        preferred: named,
        penalty: (node) => Number(node !== named && !needsGpus(needs)),
      }),
    wouldStart: (tasks) => wouldStart(state, tasks),
    dependsOn: (id) =>
      state.plan.starts.some(({ node }) => node !== options.nodeId) ||
      [...state.plan.keeps.values()].some(({ task }) => task.id === id),
    nextIn: () => state.own && Math.min(expectations.nextIn() ?? Infinity, state.settling.nextIn()),
    announce() {
      const { heldFor } = workers.ledger.room();
      if (sameData(heldFor, state.announced)) return;
      state.announced = heldFor;
      deps.announceVitals();
    },
    needsReview: () =>
      queues.hasSized() ||
      state.hasSkips ||
      state.plan.starts.length + state.plan.keeps.size > 0 ||
      state.announced !== undefined,
    clear,
  };
}

function noteChange(state: State, record: TaskRecord, before: TaskRecord | undefined): void {
  const { resources } = record.decided.spec;
  if (isClaimed(record)) state.expectations.forget(record.id);
  if (resources && (isClaimed(record) || isClaimed(before)))
    state.setAside.wake(Object.keys(resources));
}

function isClaimed(record: TaskRecord | undefined): boolean {
  return record?.decided.value.phase === "CLAIMED";
}

/** The ledger knows of this node's starts and ends before the records do. */
function noteOwnUse(state: State): void {
  const before = state.used;
  const { used } = state.deps.workers.ledger.room();
  if (used === before) return;
  state.used = used;
  const names = Object.keys({ ...before, ...used });
  state.setAside.wake(names.filter((name) => amountOf(used, name) !== amountOf(before, name)));
}

function ownStarts(state: State): readonly Start[] {
  if (state.own !== undefined) return state.own;
  const { options, workers } = state.deps;
  state.hasSkips = false;
  const { input, plan } = state.setAside.plan(() => inputOf(state));
  state.expectations.note(plan, input.kept);
  const keep = plan.keeps.get(options.nodeId);
  workers.ledger.hold({
    ...(keep && holdFor(keep.task.needs)),
    ...(keep && { heldFor: { id: keep.id, dueAt: keep.dueAt, hasTurn: keep.hasTurn } }),
    ...(keep && keepsLastSlot(keep, input.hosts[0]) && { isSlotHeld: true }),
  });
  state.plan = plan;
  state.own = state.settling.due(plan.starts.filter(({ node }) => node === options.nodeId));
  return state.own;
}

function inputOf(state: State): PlanInput & { readonly hosts: ReturnType<typeof liveHosts> } {
  const { deps } = state;
  const { members, fairShare, gpuCap } = deps;
  const kept = announcedKeeps(deps);
  // The last plan counts too, so that a task keeps its turn when its node changes.
  const keeps = [...kept.values(), ...state.plan.keeps.values()];
  const queues = [...state.queues.all()].map(({ needs, front }) =>
    state.setAside.select(front[0], () => {
      const first = onePerGang(front.slice(0, scanDepthMax));
      return gpuCap.applies(needs) ? first.filter(gpuCap.admits) : first;
    }),
  );
  // The first claim of a gang raises its owner's share, which must not cost it the other nodes.
  const begun = queues
    .filter(([head]) => head?.gang !== undefined)
    .flat()
    .flatMap(({ gang }) => (gang && deps.gangs.vacanciesOf(gang)?.hasBegun ? gang : []));
  return {
    hosts: liveHosts(deps),
    queues,
    shares: fairShare.compare,
    termsOf: (task) => termsOfQueued(state, task),
    // A node that has just restarted may have been draining for days, so it competes once more.
    kept: state.plan === noPlan ? new Map() : kept,
    turns: new Set(keeps.flatMap(({ id, hasTurn }) => (hasTurn ? id : []))),
    begun: new Set(begun),
    owed: new Set(gpuCap.preemptedFor().map(planIdOf)),
    now: members.time(),
  };
}

function termsOfQueued(state: State, task: WaitingTask): Terms {
  const { deps, expectations, seenAt } = state;
  // Not `working`, or a gang would drop out of the plan while a rank's claim is being stored.
  const record = deps.replica.live(task.id)?.published;
  // Nothing takes a task out of its queue at the moment when it becomes blocked.
  if (record === undefined || deps.startGate.blocker(record) !== undefined) {
    state.hasSkips = true;
    return { nodes: [], limit: noTimeLimit, skips: () => true };
  }
  const now = deps.ports.clock.monotonic();
  const since = seenAt.get(task) ?? now;
  seenAt.set(task, since);
  const queue = state.queues.queueOf(task);
  // Its own claims make this node the fullest, so it would go on to take what the others claim.
  const claimant = needsGpus(task.needs) ? expectations.claimant(task) : undefined;
  const terms = termsOf(deps, task, record, {
    nodes: nodesFor(state, task.needs),
    waitedMs: now - since,
    passedOver: expectations.passedOver(task),
    home: queue && state.withoutPlan.goesByRank(queue) ? deps.options.nodeId : claimant,
  });
  state.hasSkips ||= terms.skips !== undefined;
  return withCapLeft(deps, task, terms);
}

function withCapLeft(deps: PlannerDeps, task: WaitingTask, terms: Terms): Terms {
  if (!deps.gpuCap.applies(task.needs)) return terms;
  return { ...terms, capLeft: gpusLeftFor(deps, task.owner) };
}

/** This node knows more about itself than it has announced. */
function nodesFor({ deps, runsHere }: State, needs: Needs): readonly NodeId[] {
  if (isRemoteDriver(deps, needs.driver)) return [];
  const self = deps.options.nodeId;
  const others = deps.members.preferred(needs).filter((node) => node !== self);
  return runsHere(needs) ? [self, ...others] : others;
}

function choiceIn(state: State, queue: Queue): readonly WaitingTask[] | "by-rank" {
  if (queue.front[0]?.gang !== undefined) return membersFor(state, queue);
  if (needsNoPlan(state, queue)) return "by-rank";
  const byRank = state.withoutPlan.goesByRank(queue);
  const planned = ownStarts(state)
    .filter(({ task, victims }) => victims.length === 0 && queue.front.includes(task))
    .map(({ task }) => task);
  const keptFor = state.plan.keeps.get(state.deps.options.nodeId);
  const isOwed = planned.some((task) => keptFor?.hasTurn && keptFor.id === planId(task));
  // Another task of the queue may be too long for a slot that is kept.
  const isFree = !isOwed && !state.deps.workers.ledger.room().isSlotHeld;
  return byRank && planned.length > 0 && isFree ? "by-rank" : planned;
}

/** The planned nodes of a gang take its open ranks in the order of their ids. */
function membersFor(state: State, { front }: Queue): readonly WaitingTask[] {
  const { gangs, options } = state.deps;
  return ownStarts(state).flatMap(({ task: { gang }, isReady }) => {
    if (gang === undefined || !isReady) return [];
    const index = state.plan.starts.filter(
      ({ task, node }) => task.gang === gang && node < options.nodeId,
    ).length;
    const member = gangs.vacanciesOf(gang)?.members[index];
    return front.filter(({ id }) => id === member);
  });
}

function needsNoPlan(state: State, queue: Queue): boolean {
  if (queue.front[0]?.gang !== undefined) return false;
  const hasNoChoice = state.deps.members.isAlone() || state.withoutPlan.goesByRank(queue);
  return hasNoChoice && isInNobodysWay(state, queue.needs);
}

function isInNobodysWay({ deps, plan, withoutPlan }: State, needs: Needs): boolean {
  const self = deps.options.nodeId;
  // A gang that has its places does not claim them at once.
  if (plan.starts.some(({ task, node }) => node === self && task.gang !== undefined)) return false;
  return withoutPlan.isInNobodysWay(needs, plan.lines.get(self) ?? []);
}

function takesNew(state: State, needs: Needs, spec: TaskSpec | undefined): boolean {
  const { deps } = state;
  const { options, members, workers } = deps;
  const self = options.nodeId;
  const prefersSelf = !needsGpus(needs) || (spec !== undefined && hasLargeFiles(deps, spec));
  const stays =
    members.isAlone() ||
    state.withoutPlan.isRush(needs) ||
    (!needsGpus(needs) && workers.free() === workers.total()) ||
    (spec !== undefined && staysAtOrigin(deps, spec));
  if (stays && (state.queues.size() === 0 || isInNobodysWay(state, needs))) return true;
  const nodes = stays ? [self] : nodesFor(state, needs);
  return nodeForNew(state, needs, { nodes, preferred: prefersSelf ? self : undefined }) === self;
}

/** The node on which a task would start if it came after all waiting ones. */
function nodeForNew(state: State, needs: Needs, wishes: Omit<Terms, "limit">): NodeId | undefined {
  const createdAt = state.deps.members.time();
  const last = { id: "" as TaskId, priority: -Infinity, createdAt, owner: "", needs };
  // It has rules of its own, so it stands for no queue.
  const terms = { ...wishes, limit: noTimeLimit, skips: () => false };
  const { plan } = state.setAside.plan((): PlanInput => {
    const input = inputOf(state);
    return {
      ...input,
      queues: [...input.queues, [last]],
      termsOf: (task) => (task === last ? terms : input.termsOf(task)),
    };
  });
  return plan.starts.find(({ task, victims }) => task === last && victims.length === 0)?.node;
}

function wouldStart(state: State, tasks: readonly WaitingTask[]): ReadonlySet<WaitingTask> {
  const { deps } = state;
  state.setAside.clear();
  const input = inputOf(state);
  const terms = new Map<WaitingTask, Terms>();
  for (const task of tasks) {
    const record = deps.replica.live(task.id)?.working;
    const nodes = nodesFor(state, task.needs);
    const situation = {
      nodes,
      waitedMs: Infinity,
      passedOver: [],
      home: undefined,
      assumesPermits: true,
    };
    if (record) terms.set(task, withCapLeft(deps, task, termsOf(deps, task, record, situation)));
  }
  const { starts } = planPlacements({
    ...input,
    queues: [...input.queues, ...Array.from(terms.keys(), (task) => [task])],
    termsOf: (task) => terms.get(task) ?? input.termsOf(task),
  });
  const placesOf = (task: WaitingTask) => starts.filter((start) => start.task === task).length;
  return new Set(tasks.filter((task) => placesOf(task) >= (terms.get(task)?.count ?? 1)));
}
