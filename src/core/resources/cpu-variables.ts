// Tells a task how many CPUs it has. Otherwise OpenMP and BLAS start a thread for each core of the
// machine, and those threads spend the task's quota on waiting for each other.
import type { Resources } from "./resources.ts";

type Variables = Readonly<Record<string, string>>;

export function cpuVariables({ cpus }: Resources = {}): Variables {
  return cpus === undefined ? {} : { BLANKET_CPUS: String(cpus / 1_000) };
}

/** The node's own value is meant for all its tasks, so it can only lower the default. */
export function threadVariables(resources: Resources | undefined, ofNode: Variables): Variables {
  const milliCpus = resources?.["cpus"];
  if (milliCpus === undefined) return {};
  const inherited = ofNode["OMP_NUM_THREADS"] ?? "";
  const most = /^[1-9]\d*$/.test(inherited) ? Number(inherited) : Infinity;
  return { OMP_NUM_THREADS: String(Math.min(most, threadsFor(milliCpus / 1_000))) };
}

/** A task that passes on its environment must not pass on the default for its own CPUs. */
export function withoutDefaultThreads(environment: Variables): Variables {
  const { OMP_NUM_THREADS: threads, ...others } = environment;
  const cpus = environment["BLANKET_CPUS"];
  return cpus && Number(threads) === threadsFor(Number(cpus)) ? others : environment;
}

/** Rounds down, because one throttled thread holds up all the others. */
function threadsFor(cpus: number): number {
  return Math.max(1, Math.floor(cpus));
}
