// @see docs/protocol.md#the-gpu-cap

import { gpuThousandthsOf } from "../resources/resources.ts";
import { needsKey } from "../spec/needs.ts";
import { goesByAge } from "./fair-share.ts";
import { comparePick, type WaitingTask } from "./ready-queue.ts";

/**
 * The first of one owner's tasks that fit into `free` thousandths of a GPU. All nodes find the same
 * ones, so their simultaneous claims stay within the cap.
 *
 * A task that `isStuck` finds no node. It holds back only tasks with the same needs.
 */
export function withinCap(
  tasks: readonly WaitingTask[],
  free: number,
  isStuck: (task: WaitingTask) => boolean,
): readonly WaitingTask[] {
  const stuck = new Map<string, number>();
  let left = free;
  return tasks.toSorted(comparePick).filter((task) => {
    const [amount, key] = [gpuThousandthsOf(task.needs.resources), needsKey(task.needs)];
    // Otherwise the owner's smaller tasks would starve it.
    if (amount > free) left = 0;
    const withEarlier = amount + (stuck.get(key) ?? 0);
    // The tasks ahead of a gang may be waiting for the GPUs that it has already reserved.
    if (withEarlier > left) return goesByAge(task) && amount <= free;
    if (isStuck(task)) stuck.set(key, withEarlier);
    else left -= amount;
    return true;
  });
}
