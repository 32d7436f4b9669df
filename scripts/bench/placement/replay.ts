// Runs a trace through the production planner, ready queues and fair share. It stands in for the
// rest of the engine: all nodes have one view, and a planned start takes no time.
import { typeDefaults } from "../../../src/contract/task-type/schema.ts";
import type { NodeId, TaskId } from "../../../src/core/ids.ts";
import { compareShares } from "../../../src/core/placement/fair-share.ts";
import {
  type Host,
  type TimeLimit,
  withArrivals,
  without,
} from "../../../src/core/placement/host.ts";
import { timeoutClassOf } from "../../../src/core/placement/kept-room.ts";
import { type Plan, planPlacements, type Start } from "../../../src/core/placement/plan.ts";
import {
  type CompareShares,
  createReadyQueues,
  type ReadyQueues,
  scanDepthMax,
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
  readonly waitMs: number;
}

export interface Replayed {
  /** In the order of the starts. */
  readonly waits: readonly Wait[];
  /** The time of the GPUs that idled while any job waited. */
  readonly idleGpuMs: number;
  /** The part of it in which waiting jobs would have fitted. It is the price of kept room. */
  readonly usableGpuMs: number;
}

interface End {
  readonly at: number;
  readonly id: TaskId;
  readonly node: NodeId;
}

interface State {
  readonly jobs: Map<TaskId, Job>;
  readonly hosts: Map<NodeId, Host>;
  readonly queues: ReadyQueues;
  /** By owner. Every job needs GPUs, so only their shares count. */
  readonly shares: Record<"running" | "lastTurn", Map<string, number>>;
  readonly compare: CompareShares;
  readonly ends: SortedList<End>;
  readonly waits: Wait[];
  keeps: Plan["keeps"];
  now: number;
}

export function replay(jobs: readonly Job[], shape: Shape): Replayed {
  const state = initialState(shape);
  const { ends, queues, waits } = state;
  const unsubmitted = jobs.toSorted((a, b) => a.submittedMs - b.submittedMs).toReversed();
  let idleGpuMs = 0;
  let usableGpuMs = 0;
  while (waits.length < jobs.length) {
    const job = unsubmitted.at(-1);
    const [end] = ends.items;
    if (!job && !end) throw new Error(`${queues.size()} jobs do not start on an idle cluster.`);
    const choices = Array.from(state.keeps.values(), ({ dueAt }) => dueAt);
    const next = Math.min(job?.submittedMs ?? Infinity, end?.at ?? Infinity, ...choices);
    const { idle, usable } = countWastedGpus(state);
    idleGpuMs += idle * (next - state.now);
    usableGpuMs += usable * (next - state.now);
    state.now = next;
    if (end?.at === next) finish(state, end);
    else if (job?.submittedMs === next) {
      unsubmitted.pop();
      submit(state, job);
    }
    // A start changes the shares, so a node plans again after each.
    for (let first = plan(state); first; first = plan(state)) start(state, first);
  }
  return { waits, idleGpuMs, usableGpuMs };
}

function initialState(shape: Shape): State {
  const shares: State["shares"] = { running: new Map(), lastTurn: new Map() };
  const compare: CompareShares = (a, b) => compareShares(shares, a, b);
  return {
    jobs: new Map(),
    hosts: new Map(idleHosts(shape).map((host) => [host.id, host])),
    queues: createReadyQueues(compare),
    shares,
    compare,
    ends: createSortedList<End>((a, b) => a.at - b.at || Number(a.id) - Number(b.id)),
    waits: [],
    keeps: new Map(),
    now: 0,
  };
}

function submit({ jobs, queues, now }: State, job: Job): void {
  // Ids order the jobs that are submitted at the same time.
  const id = String(jobs.size).padStart(9, "0") as TaskId;
  const needs = { type: "job", tags: [], resources: { gpus: job.gpus } };
  const { owner, timeoutMs } = job;
  jobs.set(id, job);
  queues.add({ id, priority: 0, createdAt: now, owner, needs, ...timeoutClassOf(timeoutMs) });
}

/** Returns the first start of a new plan, whose keeps are input to the next one. */
function plan(state: State): Start | undefined {
  const { hosts, queues, jobs, keeps: kept, now } = state;
  const nodes = [...hosts.keys()];
  const { starts, keeps } = planPlacements({
    hosts: [...hosts.values()],
    queues: Array.from(queues.all(), ({ front }) => front.slice(0, scanDepthMax)),
    shares: state.compare,
    termsOf: ({ id }) => ({ nodes, limit: limitOf(lookUp(jobs, id)) }),
    kept,
    turns: new Set([...kept.values()].flatMap(({ id, hasTurn }) => (hasTurn ? id : []))),
    now,
  });
  state.keeps = keeps;
  return starts[0];
}

function start(state: State, { task, node }: Start): void {
  const { hosts, shares, waits, now } = state;
  const { id, priority, needs, owner } = task;
  const job = lookUp(state.jobs, id);
  const attempt = { id, priority, needs, limit: limitOf(job), startedAt: now };
  state.queues.remove(task);
  hosts.set(node, withArrivals(lookUp(hosts, node), [attempt]));
  state.ends.insert({ at: now + job.runMs, id, node });
  waits.push({ job, waitMs: now - job.submittedMs });
  addCount(shares.running, owner, job.gpus);
  shares.lastTurn.set(owner, waits.length);
}

function finish({ jobs, hosts, ends, shares }: State, end: End): void {
  const { owner, gpus } = lookUp(jobs, end.id);
  const host = lookUp(hosts, end.node);
  const ended = host.occupants.filter(({ id }) => id === end.id);
  ends.remove(end);
  hosts.set(end.node, without(host, ended));
  addCount(shares.running, owner, -gpus);
}

/** To find the usable ones, it fills each node with waiting jobs, the largest first. */
function countWastedGpus({ hosts, queues }: State): { idle: number; usable: number } {
  const count = { idle: 0, usable: 0 };
  if (queues.size() === 0) return count;
  const demands = queues
    .summaries()
    .map(({ front, size }) => ({ gpus: amountOf(front.needs.resources, "gpus"), jobs: size }))
    .toSorted((a, b) => b.gpus - a.gpus);
  for (const { room } of hosts.values()) {
    let free = countIdleGpus(gpusFreeIn(room));
    count.idle += free;
    for (const demand of demands) {
      const fitting = Math.min(demand.jobs, Math.floor(free / demand.gpus));
      demand.jobs -= fitting;
      free -= fitting * demand.gpus;
      count.usable += fitting * demand.gpus;
    }
  }
  return count;
}

function limitOf({ timeoutMs }: Job): TimeLimit {
  return { timeoutMs, graceMs: typeDefaults.killGraceMs };
}

function lookUp<Value>(map: ReadonlyMap<string, Value>, id: string): Value {
  const value = map.get(id);
  if (value === undefined) throw new Error(`The plan names ${id}, which does not exist.`);
  return value;
}
