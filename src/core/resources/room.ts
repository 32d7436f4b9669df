import type { WorkerKind } from "../driver/offer.ts";
import { isPortResource } from "../stream/ports.ts";
import type { GpuMask } from "./gpu-mask.ts";
import { countIdleGpus, gpusAfter, type GpusFree } from "./gpus.ts";
import {
  amountOf,
  gpuShareKey,
  gpuShareOf,
  type Resources,
  type ResourcesView,
  sharesGpu,
  toResourcesView,
  wholeGpu,
  withoutGpuShare,
} from "./resources.ts";

/** What a node offers to its tasks. */
export interface Capacity {
  readonly amounts: Resources;
  /** One value for `CUDA_VISIBLE_DEVICES` for each GPU in `amounts`. */
  readonly gpus: readonly string[];
  /** Absent on a node that has no GPU variables, unless its GPUs are AMD's. */
  readonly gpuMask?: GpuMask;
}

export const noCapacity: Capacity = { amounts: {}, gpus: [] };

/** How much of a node's capacity is taken. */
export interface Occupancy {
  /** The sum of what its attempts have reserved. */
  readonly used: Resources;
  /** Set while an attempt has a share of a GPU. It then replaces the count in `used`. */
  readonly gpusFree?: GpusFree;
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
    const own = fitOfOne(name, needed, room);
    if (own === "never") return own;
    if (own === "later" || fit === "now") fit = own;
  }
  return fit;
}

function fitOfOne(name: string, needed: Resources, room: Room): Fit {
  if (!isReserved(name)) return "now";
  const { capacity, used, held } = room;
  const amount = amountOf(needed, name);
  const total = totalOf(capacity, name);
  if (amount > total) return "never";
  if (name === "gpus" && (room.gpusFree || sharesGpu(needed))) return fitOfGpus(needed, room);
  const free = total - amountOf(used, name);
  if (amount > free) return "later";
  return amount > free - amountOf(held, name) ? "held" : "now";
}

function fitOfGpus(needed: Resources, room: Room): Fit {
  const left = gpusAfter(needed, gpusFreeIn(room));
  if (left === undefined) return "later";
  return gpusAfter(room.held, left) === undefined ? "held" : "now";
}

export function gpusFreeIn({ capacity, used, gpusFree }: Room): GpusFree {
  const length = amountOf(capacity, "gpus") - amountOf(used, "gpus");
  return gpusFree ?? Array.from({ length }, () => wholeGpu);
}

export function totalOf(capacity: Resources, name: string): number {
  return isPortResource(name) ? 1 : amountOf(capacity, name);
}

/** Nodes have no capacity of `pids`, which only limits a task. A share is part of `gpus`. */
export function isReserved(name: string): boolean {
  return name !== "pids" && name !== gpuShareKey;
}

/** The resources because of which the task's fit is `fit`. */
export function namesWith(fit: Fit, needed: Resources, room: Room): readonly string[] {
  return Object.keys(needed).filter((name) => fitOfOne(name, needed, room) === fit);
}

/** How many such tasks an idle node can run at once, slots aside. */
export function countThatFit(needed: Resources | undefined, room: Room | undefined): number {
  if (needed === undefined || room?.isUnbounded) return Infinity;
  if (room === undefined) return 0;
  const perGpu = Math.floor(wholeGpu / gpuShareOf(needed));
  return Math.min(
    ...Object.entries(needed)
      .filter(([name]) => isReserved(name))
      .map(
        ([name, amount]) =>
          Math.floor(totalOf(room.capacity, name) / amount) * (name === "gpus" ? perGpu : 1),
      ),
  );
}

/** The room as it is gossiped. Older nodes read only `used`, where a shared GPU counts once. */
export function toOccupancy({ capacity: _capacity, ...occupancy }: Room): Occupancy {
  const { used, gpusFree } = occupancy;
  if (gpusFree === undefined) return occupancy;
  const gpus = gpusFree.length - countIdleGpus(gpusFree);
  return { ...occupancy, used: { ...withoutGpuShare(used), gpus } };
}

/** `used` has every key of `total`. */
export function toRoomView({ capacity, used, gpusFree }: Room): {
  total: ResourcesView;
  used: ResourcesView;
} {
  const none = Object.fromEntries(Object.keys(capacity).map((name) => [name, 0]));
  const thousandths = gpusFree?.reduce((sum, left) => sum + wholeGpu - left, 0);
  const gpus = thousandths !== undefined && { gpus: thousandths / wholeGpu };
  return {
    total: toResourcesView(capacity),
    used: toResourcesView({ ...none, ...withoutGpuShare(used), ...gpus }),
  };
}
