// @see docs/protocol.md#the-gpu-cap

import { needsKey } from "../spec/needs.ts";
import { comparePick, type WaitingTask } from "./ready-queue.ts";

export interface CapFacts {
  /** In thousandths of a GPU. For a gang, those of all its members that have no node yet. */
  amountOf(task: WaitingTask): number;
  /** Whether it finds no node. It then holds back only tasks with the same needs. */
  isStuck(task: WaitingTask): boolean;
  /** Whether another member of its gang has been claimed, and so counts already. */
  hasBegun(task: WaitingTask): boolean;
}

/**
 * The first of one owner's tasks that fit into `free` thousandths of a GPU. All nodes find the same
 * ones, so their simultaneous claims stay within the cap.
 */
export function withinCap(
  tasks: readonly WaitingTask[],
  free: number,
  { amountOf, isStuck, hasBegun }: CapFacts,
): readonly WaitingTask[] {
  const stuck = new Map<string, number>();
  let left = free;
  const line = tasks.toSorted(
    (a, b) => Number(hasBegun(b)) - Number(hasBegun(a)) || comparePick(a, b),
  );
  return line.filter((task) => {
    const amount = amountOf(task);
    const key = needsKey(task.needs);
    // Otherwise the owner's smaller tasks would starve it.
    if (amount > free) left = 0;
    const withEarlier = amount + (stuck.get(key) ?? 0);
    if (withEarlier > left) return false;
    if (isStuck(task)) stuck.set(key, withEarlier);
    else left -= amount;
    return true;
  });
}
