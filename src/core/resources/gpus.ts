import { amountOf, gpuShareOf, type Resources, wholeGpu } from "./resources.ts";

/** The thousandths that are free on each of a node's GPUs. */
export type GpusFree = readonly number[];

/**
 * The indexes of the GPUs for a task, or too few if it does not fit. A share takes the fullest GPU
 * that has room for it, which leaves the others to larger tasks.
 */
export function chooseGpus(needed: Resources | undefined, free: GpusFree): readonly number[] {
  const share = gpuShareOf(needed);
  return [...free.entries()]
    .filter(([, left]) => left >= share)
    .toSorted(([, a], [, b]) => a - b)
    .slice(0, amountOf(needed, "gpus"))
    .map(([index]) => index);
}

/** The GPUs once the task has started. Undefined if it does not fit. */
export function gpusAfter(needed: Resources | undefined, free: GpusFree): GpusFree | undefined {
  const chosen = chooseGpus(needed, free);
  if (chosen.length < amountOf(needed, "gpus")) return undefined;
  return free.map((left, index) => (chosen.includes(index) ? left - gpuShareOf(needed) : left));
}

export function countIdleGpus(free: GpusFree): number {
  return free.filter((left) => left === wholeGpu).length;
}
