// Runs a trace through the production planner, ready queues and fair share. It stands in for the
// rest of the engine: all nodes have one view, and a planned start or stop takes no time.
import { typeDefaults } from "../../../src/contract/task-type/schema.ts";
import type { NodeId, TaskId } from "../../../src/core/ids.ts";
import { comparePreemptible, compareShares } from "../../../src/core/placement/fair-share.ts";
import {
  type Host,
  type TimeLimit,
  withArrivals,
  without,
} from "../../../src/core/placement/host.ts";
import { timeoutClassOf } from "../../../src/core/placement/kept-room.ts";
import { type Plan, planPlacements, type Start } from "../../../src/core/placement/plan.ts";
import {
  comparePick,
  type CompareShares,
  createReadyQueues,
  type Queue,
  type ReadyQueues,
  scanDepthMax,
  type WaitingTask,
} from "../../../src/core/placement/ready-queue.ts";
import { countIdleGpus } from "../../../src/core/resources/gpus.ts";
import { amountOf } from "../../../src/core/resources/resources.ts";
import { gpusFreeIn } from "../../../src/core/resources/room.ts";
import { createSortedList, type SortedList } from "../../../src/core/sorted-list.ts";
import { addCount } from "../../../src/core/stats/histogram.ts";
import { idleHosts } from "./hosts.ts";
import type { Job, Shape } from "./jobs.ts";

export interface Wait {
  readonly job: Job;
  /** It includes the waits after preemptions. */
  readonly waitMs: number;
}

export interface Replayed {
  /** In the order of the ends. */
  readonly waits: readonly Wait[];
  readonly preemptions: number;
  /** The time of the GPUs that idled while any job waited. */
  readonly idleGpuMs: number;
  /** The part of it in which waiting jobs would have fitted. It is the price of kept room. */
  readonly usableGpuMs: number;
}

/** A job that has been submitted. */
interface Entry {
  readonly job: Job;
  readonly task: WaitingTask;
  /** The run time that it still needed when it last joined its queue. */
  leftMs: number;
  /** These two describe its latest start. */
  endsAt: number;
  nodes: readonly NodeId[];
}

/** By owner. Every job needs GPUs, so only their shares count. */
type Tally = Record<"running" | "lastTurn", Map<string, number>>;

const newTally = (): Tally => ({ running: new Map(), lastTurn: new Map() });

interface State {
  readonly entries: Map<TaskId, Entry>;
  readonly hosts: Map<NodeId, Host>;
  readonly queues: ReadyQueues;
  readonly shares: Record<"ordinary" | "preemptible", Tally>;
  readonly compare: CompareShares;
  /** In the order of their ends. */
  readonly running: SortedList<Entry>;
  readonly waits: Wait[];
  keeps: Plan["keeps"];
  turns: number;
  preemptions: number;
  now: number;
}

export function replay(jobs: readonly Job[], shape: Shape): Replayed {
  const state = initialState(shape);
  const { running, queues, waits } = state;
  const unsubmitted = jobs.toSorted((a, b) => a.submittedMs - b.submittedMs).toReversed();
  let idleGpuMs = 0;
  let usableGpuMs = 0;
  while (waits.length < jobs.length) {
    const job = unsubmitted.at(-1);
    const [ending] = running.items;
    if (!job && !ending) throw new Error(`${queues.size()} jobs do not start on an idle cluster.`);
    const choices = Array.from(state.keeps.values(), ({ dueAt }) => dueAt);
    const next = Math.min(job?.submittedMs ?? Infinity, ending?.endsAt ?? Infinity, ...choices);
    const { idle, usable } = countWastedGpus(state);
    idleGpuMs += idle * (next - state.now);
    usableGpuMs += usable * (next - state.now);
    state.now = next;
    if (ending?.endsAt === next) finish(state, ending);
    else if (job?.submittedMs === next) {
      unsubmitted.pop();
      submit(state, job);
    }
    // A start changes the shares, so a node plans again after each.
    for (let first = plan(state); first; first = plan(state)) start(state, first);
  }
  return { waits, preemptions: state.preemptions, idleGpuMs, usableGpuMs };
}

function initialState(shape: Shape): State {
  const shares = { ordinary: newTally(), preemptible: newTally() };
  const compare: CompareShares = (a, b) =>
    comparePreemptible(a, b) || compareShares(sharesOf(shares, a), a, b);
  return {
    entries: new Map(),
    hosts: new Map(idleHosts(shape).map((host) => [host.id, host])),
    queues: createReadyQueues(compare),
    shares,
    compare,
    running: createSortedList<Entry>((a, b) => a.endsAt - b.endsAt || comparePick(a.task, b.task)),
    waits: [],
    keeps: new Map(),
    turns: 0,
    preemptions: 0,
    now: 0,
  };
}

/** One task stands for all members of a gang, as in a node's queue. */
function submit({ entries, queues, now }: State, job: Job): void {
  // Ids order the jobs that are submitted at the same time.
  const id = String(entries.size).padStart(9, "0") as TaskId;
  const needs = {
    type: "job",
    tags: [],
    resources: { gpus: job.gpus },
    ...(job.isPreemptible && { preemptible: true }),
  };
  const task = {
    id,
    priority: 0,
    createdAt: now,
    owner: job.owner,
    needs,
    ...(job.nodes > 1 && { gang: id, gangSize: job.nodes }),
    ...timeoutClassOf(job.timeoutMs),
  };
  entries.set(id, { job, task, leftMs: job.runMs, endsAt: Infinity, nodes: [] });
  queues.add(task);
}

/** Returns the starts of the first job in a new plan, whose keeps are input to the next one. */
function plan(state: State): readonly Start[] | undefined {
  const { hosts, queues, entries, keeps: kept, now } = state;
  const nodes = [...hosts.keys()];
  const jobOf = ({ id }: WaitingTask): Job => lookUp(entries, id).job;
  const { starts, keeps } = planPlacements({
    hosts: [...hosts.values()],
    queues: Array.from(queues.all(), ({ front }) => front.slice(0, scanDepthMax)),
    shares: state.compare,
    termsOf: (task) => ({ nodes, limit: limitOf(jobOf(task)), count: jobOf(task).nodes }),
    kept,
    turns: new Set([...kept.values()].flatMap(({ id, hasTurn }) => (hasTurn ? id : []))),
    now,
  });
  state.keeps = keeps;
  const [first] = starts;
  return first && starts.filter(({ task }) => task === first.task);
}

function start(state: State, starts: readonly Start[]): void {
  const { entries, hosts, now } = state;
  const victims = new Set(starts.flatMap((each) => each.victims.map(({ id }) => id)));
  for (const id of victims) preempt(state, lookUp(entries, id));
  const entry = lookUp(entries, starts[0]?.task.id ?? "");
  const { job, task } = entry;
  const { id, priority, needs } = task;
  const { isPreemptible } = job;
  const attempt = { id, priority, needs, isPreemptible, limit: limitOf(job), startedAt: now };
  for (const { node } of starts) hosts.set(node, withArrivals(lookUp(hosts, node), [attempt]));
  state.queues.remove(task);
  entry.nodes = starts.map(({ node }) => node);
  entry.endsAt = now + entry.leftMs;
  state.running.insert(entry);
  state.turns += 1;
  const shares = sharesOf(state.shares, task);
  addCount(shares.running, job.owner, job.gpus * job.nodes);
  shares.lastTurn.set(job.owner, state.turns);
}

/** The job loses no work, as if it saved a checkpoint. */
function preempt(state: State, entry: Entry): void {
  release(state, entry);
  entry.leftMs = entry.endsAt - state.now;
  state.queues.add(entry.task);
  state.preemptions += 1;
}

function finish(state: State, entry: Entry): void {
  const { job } = entry;
  release(state, entry);
  state.waits.push({ job, waitMs: state.now - job.submittedMs - job.runMs });
}

function release({ hosts, running, shares }: State, entry: Entry): void {
  const { job, task } = entry;
  running.remove(entry);
  for (const node of entry.nodes) {
    const host = lookUp(hosts, node);
    const ended = host.occupants.filter(({ id }) => id === task.id);
    hosts.set(node, without(host, ended));
  }
  addCount(sharesOf(shares, task).running, job.owner, -job.gpus * job.nodes);
}

function sharesOf(shares: State["shares"], { needs }: WaitingTask): Tally {
  return needs.preemptible ? shares.preemptible : shares.ordinary;
}

/** To find the usable ones, it fills the nodes with waiting jobs, the largest first. */
function countWastedGpus({ hosts, queues, entries }: State): { idle: number; usable: number } {
  if (queues.size() === 0) return { idle: 0, usable: 0 };
  const spare = Array.from(hosts.values(), ({ room }) => ({
    gpus: countIdleGpus(gpusFreeIn(room)),
  }));
  const idle = spare.reduce((sum, { gpus }) => sum + gpus, 0);
  let usable = 0;
  for (const { front } of [...queues.all()].toSorted((a, b) => gpusOf(b) - gpusOf(a))) {
    for (const { id } of front) {
      const { gpus, nodes } = lookUp(entries, id).job;
      const fitting = spare.filter((node) => node.gpus >= gpus);
      if (fitting.length < nodes) break;
      for (const node of fitting.slice(0, nodes)) node.gpus -= gpus;
      usable += gpus * nodes;
    }
  }
  return { idle, usable };
}

function gpusOf({ needs }: Queue): number {
  return amountOf(needs.resources, "gpus");
}

function limitOf({ timeoutMs }: Job): TimeLimit {
  return { timeoutMs, graceMs: typeDefaults.killGraceMs };
}

function lookUp<Value>(map: ReadonlyMap<string, Value>, id: string): Value {
  const value = map.get(id);
  if (value === undefined) throw new Error(`The plan names ${id}, which does not exist.`);
  return value;
}
