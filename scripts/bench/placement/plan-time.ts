import type { TaskId } from "../../../src/core/ids.ts";
import { needsGpus } from "../../../src/core/placement/eligible.ts";
import { compareShares } from "../../../src/core/placement/fair-share.ts";
import { type Arrival, withArrivals } from "../../../src/core/placement/host.ts";
import { type Plan, planPlacements } from "../../../src/core/placement/plan.ts";
import {
  type CompareShares,
  createReadyQueues,
  type ReadyQueues,
  scanDepthMax,
} from "../../../src/core/placement/ready-queue.ts";
import { type Needs, needsOf } from "../../../src/core/spec/needs.ts";
import { type Chance, createChance } from "../../../test/support/chance.ts";
import type { Figure, Row } from "../figure.ts";
import { median } from "../statistics.ts";
import { idleHosts } from "./hosts.ts";
import { hourMs } from "./jobs.ts";

const shape = { nodes: 50, gpusPerNode: 8 };
const generalSlots = 16;
const waitingCount = 100_000;
const now = 100 * hourMs;
const limit = { timeoutMs: 24 * hourMs, graceMs: 10_000 };

const owners = ["ada", "ben", "cleo", "dev", "eva", "finn"];
const shares = {
  running: new Map(owners.map((owner, index) => [owner, index % 3])),
  lastTurn: new Map(owners.map((owner, index) => [owner, index])),
};
const compare: CompareShares = (a, b) => compareShares(shares, a, b);

function sized(gpus: number, cpus: number, gigabytes: number): Needs {
  const resources = { cpus: cpus * 1_000, memory: gigabytes * 1e9, ...(gpus > 0 && { gpus }) };
  return { type: "job", tags: [], resources };
}

const sizes = [0, 1, 2, 4, 8].flatMap((gpus) =>
  [2, 4, 8].flatMap((cpus) => [8, 16, 64].map((gigabytes) => sized(gpus, cpus, gigabytes))),
);

export const planTime: Figure = {
  id: "plan",
  title: "CPU time of one plan for 50 nodes and 100,000 waiting tasks",
  async measure({ quick }) {
    const chance = createChance(1);
    const full = everyNode(() => fullNode(chance, 0));
    const clusters = Object.entries({
      "full cluster": full,
      "one idle node": full.with(0, []),
      "half of the running tasks preemptible": everyNode(() => fullNode(chance, 0.5)),
      "empty cluster": everyNode(() => []),
    });
    const backlogs = Object.entries({
      "one array": backlog(chance, owners.slice(0, 1), [sized(1, 4, 16)]),
      "6 owners with 45 sizes each": backlog(chance, owners, sizes),
    });
    return backlogs.flatMap(([waiting, queues]) =>
      clusters.map(([cluster, running]) =>
        timePlans(`${waiting}, ${cluster}`, queues, running, quick ? 3 : 20),
      ),
    );
  },
};

function backlog(chance: Chance, names: readonly string[], kinds: readonly Needs[]): ReadyQueues {
  const queues = createReadyQueues(compare);
  for (let createdAt = 0; createdAt < waitingCount; createdAt += 1) {
    // Each task has its own copy, as in the engine.
    const size = chance.pick(kinds);
    const needs = needsOf({ ...size, resources: { ...size.resources } });
    const id = `waiting-${createdAt}` as TaskId;
    queues.add({ id, priority: 0, createdAt, owner: chance.pick(names), needs });
  }
  return queues;
}

/** Sixteen attempts take all GPUs and CPUs. Slots stay free, so they alone rule out no task. */
function fullNode(chance: Chance, preemptibleShare: number): readonly Arrival[] {
  return Array.from({ length: 16 }, (_, index) => {
    const needs = sized(index < shape.gpusPerNode ? 1 : 0, 4, 16);
    return {
      id: `running-${chance.below(1e9)}` as TaskId,
      priority: 0,
      needs,
      limit,
      gpus: needsGpus(needs) ? [String(index)] : [],
      startedAt: now - chance.below(limit.timeoutMs),
      isPreemptible: chance.holds(preemptibleShare),
    };
  });
}

type Running = readonly (readonly Arrival[])[];

function everyNode(attempts: () => readonly Arrival[]): Running {
  return Array.from({ length: shape.nodes }, attempts);
}

/** The first half of the rounds warms up. */
function timePlans(what: string, queues: ReadyQueues, running: Running, rounds: number): Row {
  const timesMs = Array.from({ length: 2 * rounds }, () => {
    const before = process.threadCpuUsage();
    planOnce(queues, running);
    const { user, system } = process.threadCpuUsage(before);
    return (user + system) / 1_000;
  });
  const { starts, keeps } = planOnce(queues, running);
  const note = `starts: ${starts.length}, keeping nodes: ${keeps.size}`;
  return { what, value: median(timesMs.slice(rounds)), unit: "ms", budget: { atMost: 20 }, note };
}

/** Like the engine, it builds the hosts anew for each plan. */
function planOnce(queues: ReadyQueues, running: Running): Plan {
  const idle = idleHosts(shape, generalSlots, { cpus: 64_000, memory: 512e9 });
  const hosts = idle.map((host, index) => withArrivals(host, running[index] ?? []));
  return planPlacements({
    hosts,
    queues: Array.from(queues.all(), ({ front }) => front.slice(0, scanDepthMax)),
    shares: compare,
    termsOf: () => ({ nodes: hosts.map(({ id }) => id), limit, penalty: () => 1 }),
    kept: new Map(),
    turns: new Set(),
    now,
  });
}
