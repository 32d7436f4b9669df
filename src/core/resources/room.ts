import type { WorkerKind } from "../driver/offer.ts";
import { isPortResource } from "../stream/ports.ts";
import { amountOf, type Resources, type ResourcesView, toResourcesView } from "./resources.ts";

/** What a node offers to its tasks. */
export interface Capacity {
  readonly amounts: Resources;
  /** One value for `CUDA_VISIBLE_DEVICES` for each GPU in `amounts`. */
  readonly gpus: readonly string[];
}

export const noCapacity: Capacity = { amounts: {}, gpus: [] };

/** How much of a node's capacity is taken. */
export interface Occupancy {
  /** The sum of what its attempts have reserved. */
  readonly used: Resources;
  /** What it keeps for a waiting task. Tasks behind that one get only the rest. */
  readonly held?: Resources;
  /** It also keeps its last free slot for that task. */
  readonly isSlotHeld?: boolean;
}

/** The resources that a group of workers draws on. */
export interface Room extends Occupancy {
  readonly capacity: Resources;
  /** Another scheduler finds the resources, so every task fits. */
  readonly isUnbounded?: true;
}

const unbounded: Room = { capacity: {}, used: {}, isUnbounded: true };

/**
 * The room of a node's workers of one kind. Undefined if they take no task that declares resources:
 * an external worker may be on another machine, where the node can neither count nor limit them.
 */
export function roomOf(workers: WorkerKind, node: Room): Room | undefined {
  if (workers.driver !== undefined) return unbounded;
  return workers.isExternal === true ? undefined : node;
}

/**
 * The one place that decides whether a task fits.
 * - `never`: not even if the node were idle
 * - `later`: once running attempts have ended
 * - `held`: now, but only by delaying the task that the node keeps resources for
 */
export type Fit = "never" | "later" | "held" | "now";

export function fitOf(needed: Resources | undefined, room: Room | undefined): Fit {
  if (needed === undefined || room?.isUnbounded) return "now";
  if (room === undefined) return "never";
  let fit: Fit = "now";
  for (const name in needed) {
    const own = fitOfOne(name, amountOf(needed, name), room);
    if (own === "never") return own;
    if (own === "later" || fit === "now") fit = own;
  }
  return fit;
}

function fitOfOne(name: string, amount: number, { capacity, used, held }: Room): Fit {
  if (!isReserved(name)) return "now";
  const total = totalOf(capacity, name);
  if (amount > total) return "never";
  const free = total - amountOf(used, name);
  if (amount > free) return "later";
  return amount > free - amountOf(held, name) ? "held" : "now";
}

export function totalOf(capacity: Resources, name: string): number {
  return isPortResource(name) ? 1 : amountOf(capacity, name);
}

/** `pids` only limits a task. Nodes have no capacity of it. */
export function isReserved(name: string): boolean {
  return name !== "pids";
}

/** The resources because of which the task's fit is `fit`. */
export function namesWith(fit: Fit, needed: Resources, room: Room): readonly string[] {
  return Object.keys(needed).filter((name) => fitOfOne(name, amountOf(needed, name), room) === fit);
}

/** How many such tasks an idle node can run at once, slots aside. */
export function countThatFit(needed: Resources | undefined, room: Room | undefined): number {
  if (needed === undefined || room?.isUnbounded) return Infinity;
  if (room === undefined) return 0;
  return Math.min(
    ...Object.entries(needed)
      .filter(([name]) => isReserved(name))
      .map(([name, amount]) => Math.floor(totalOf(room.capacity, name) / amount)),
  );
}

/** `used` has every key of `total`. */
export function toRoomView({ capacity, used }: Room): {
  total: ResourcesView;
  used: ResourcesView;
} {
  const none = Object.fromEntries(Object.keys(capacity).map((name) => [name, 0]));
  return { total: toResourcesView(capacity), used: toResourcesView({ ...none, ...used }) };
}
