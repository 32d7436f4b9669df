import { createChance } from "../../../test/support/chance.ts";

/** One job of a trace. */
export interface Job {
  readonly submittedMs: number;
  readonly runMs: number;
  /** On each node. */
  readonly gpus: number;
  /** More than 1 for a gang. */
  readonly nodes: number;
  readonly isPreemptible: boolean;
  readonly owner: string;
  /** Infinity if it has none. */
  readonly timeoutMs: number;
}

/** A cluster of equal nodes. */
export interface Shape {
  readonly nodes: number;
  readonly gpusPerNode: number;
}

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;

const usualTimeoutsMs = [1, 4, 12, 24, 72, 168].map((hours) => hours * hourMs);

/** Makes up a timeout for a job that has none. People choose a round one, with a wide margin. */
export function withTimeout(job: Job): Job {
  if (job.timeoutMs < Infinity) return job;
  const timeoutMs = usualTimeoutsMs.find((each) => each >= 2 * job.runMs) ?? Infinity;
  return { ...job, timeoutMs };
}

interface Habit {
  readonly owner: string;
  /** How often the owner submits, relative to the others. */
  readonly weight: number;
  /** The most jobs in one submission. */
  readonly batchMax: number;
  readonly gpus: readonly number[];
  readonly nodes?: readonly number[];
  readonly isPreemptible?: boolean;
  readonly minutes: readonly [least: number, most: number];
}

/**
 * One person debugs, one runs sweeps, one fine-tunes, one trains on whole machines, one trains on
 * several, and one runs sweeps on idle GPUs.
 */
const habits: readonly Habit[] = [
  { owner: "ada", weight: 8, batchMax: 1, gpus: [1, 1, 1, 2], minutes: [10, 40] },
  { owner: "ben", weight: 2, batchMax: 10, gpus: [1], minutes: [20, 180] },
  { owner: "cleo", weight: 4, batchMax: 2, gpus: [1, 1, 2], minutes: [30, 480] },
  { owner: "dev", weight: 2, batchMax: 1, gpus: [4, 8], minutes: [30, 360] },
  { owner: "eve", weight: 1, batchMax: 1, gpus: [4, 8], nodes: [2, 2, 3], minutes: [30, 240] },
  { owner: "finn", weight: 1, batchMax: 8, gpus: [1], isPreemptible: true, minutes: [30, 240] },
];

/** The share of the cluster's GPU time that a seeded trace asks for. */
const load = 0.7;

/** A made-up lab, in the order of submission. Submissions are a Poisson process. */
export function seededJobs(count: number, shape: Shape, seed = 1): readonly Job[] {
  const chance = createChance(seed);
  const weighted = habits.flatMap((habit) => Array.from({ length: habit.weight }, () => habit));
  const drawn: (Omit<Job, "submittedMs"> & { readonly time: number })[] = [];
  let time = 0;
  while (drawn.length < count) {
    const habit = chance.pick(weighted);
    const { owner, batchMax, minutes, isPreemptible = false } = habit;
    const [least, most] = minutes;
    const gpus = Math.min(chance.pick(habit.gpus), shape.gpusPerNode);
    const nodes = Math.min(chance.pick(habit.nodes ?? [1]), shape.nodes);
    const batch = Math.min(1 + chance.below(batchMax), count - drawn.length);
    for (let index = 0; index < batch; index += 1) {
      const runMs = Math.round(minuteMs * least * (most / least) ** chance.float());
      drawn.push({ time, runMs, gpus, nodes, isPreemptible, owner, timeoutMs: Infinity });
    }
    time -= Math.log(1 - chance.float());
  }
  const msPerUnit = gpuMsOf(drawn) / (load * shape.nodes * shape.gpusPerNode) / time;
  return drawn.map(({ time: at, ...job }) =>
    Object.assign(job, { submittedMs: Math.round(at * msPerUnit) }),
  );
}

export function gpuMsOf(jobs: readonly Pick<Job, "gpus" | "nodes" | "runMs">[]): number {
  return jobs.reduce((sum, { gpus, nodes, runMs }) => sum + gpus * nodes * runMs, 0);
}
