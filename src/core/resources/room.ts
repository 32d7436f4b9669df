import type { WorkerKind } from "../driver/offer.ts";
import type { TaskId } from "../ids.ts";
import type { GpuMask } from "./gpu-mask.ts";
import { type GpuOptions, pickGpuOptions } from "./gpu-options.ts";
import {
  chooseGpus,
  costOfCard,
  countIdleGpus,
  type Demand,
  type GpuCards,
  type GpusFree,
  gpusWithRoom,
  isAvailable,
  matchesCard,
} from "./gpus.ts";
import { isPortResource } from "./ports.ts";
import {
  amountOf,
  gpuShareKey,
  gpuShareOf,
  type Resources,
  type ResourcesView,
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

/** The task for which a node keeps room. */
export interface Keeping {
  /** Of the task, or of its gang. */
  readonly id: TaskId;
  /** When the keeping node is chosen again, in Unix milliseconds. */
  readonly dueAt: number;
  /**
   * Another task has waited for its sake. It then stays ahead of other owners, whose shares fall as
   * the node drains, and who would otherwise fill the node again.
   */
  readonly hasTurn: boolean;
}

/** How much of a node's capacity is taken. */
export interface Occupancy {
  /** The sum of what its attempts have reserved. */
  readonly used: Resources;
  /** Set while an attempt has a GPU. It overrides `used`. */
  readonly gpusFree?: GpusFree;
  /** What it keeps for a waiting task. Tasks behind that one get only the rest. */
  readonly held?: Resources;
  readonly heldFor?: Keeping;
  /** The cards that this task accepts. */
  readonly heldGpus?: GpuOptions;
  /** It also keeps its last free slot for that task. */
  readonly isSlotHeld?: boolean;
}

/** The resources that a group of workers draws on. */
export interface Room extends Occupancy {
  readonly capacity: Resources;
  /** In the order of `gpusFree`. */
  readonly gpus?: GpuCards;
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
 * - `never`: not even if the node were idle, while its cards stay busy or broken
 * - `later`: once running attempts have ended
 * - `held`: now, but only by delaying the task that the node keeps resources for
 */
export type Fit = "never" | "later" | "held" | "now";

export function fitOf(demand: Demand, room: Room | undefined): Fit {
  const needed = demand.resources;
  if (needed === undefined || room?.isUnbounded) return "now";
  if (room === undefined) return "never";
  let fit: Fit = "now";
  for (const name in needed) {
    const own = fitOfOne(name, demand, room);
    if (own === "never") return own;
    if (own === "later" || fit === "now") fit = own;
  }
  return fit;
}

/** Whether this resource alone keeps the task from starting now. */
export function lacks(name: string, demand: Demand, room: Room): boolean {
  return fitOfOne(name, demand, room) !== "now";
}

function fitOfOne(name: string, demand: Demand, room: Room): Fit {
  if (!isReserved(name)) return "now";
  const { capacity, used, held } = room;
  const amount = amountOf(demand.resources, name);
  const total = totalOf(capacity, name);
  if (amount > total) return "never";
  if (name === "gpus" && amount > 0) return fitOfGpus(demand, room);
  const free = total - amountOf(used, name);
  if (amount > free) return "later";
  return amount > free - amountOf(held, name) ? "held" : "now";
}

function fitOfGpus(demand: Demand, room: Room): Fit {
  const count = amountOf(demand.resources, "gpus");
  if (countUsableGpus(demand, room) < count) return "never";
  if (room.held !== undefined) return placeOnGpus(demand, room).fit;
  return gpusWithRoom(demand, gpusFreeIn(room), room.gpus?.cards).length < count ? "later" : "now";
}

function countUsableGpus(filter: Demand, { capacity, gpus }: Room): number {
  if (gpus === undefined) return matchesCard(filter) ? amountOf(capacity, "gpus") : 0;
  let count = 0;
  for (const card of gpus.cards) if (isAvailable(card) && matchesCard(filter, card)) count += 1;
  return count;
}

/** The indexes of the task's GPUs. It avoids those that the node keeps for a waiting task. */
export function placeOnGpus(
  demand: Demand,
  room: Room,
): { readonly fit: Fit; readonly chosen: readonly number[] } {
  const [free, cards] = [gpusFreeIn(room), room.gpus?.cards];
  const chosen = chooseGpus(demand, free, cards);
  if (chosen === undefined) return { fit: "later", chosen: [] };
  if (room.held === undefined) return { fit: "now", chosen };
  const waiting = { resources: room.held, ...room.heldGpus };
  const share = gpuShareOf(demand.resources);
  const after = free.map((left, index) => (chosen.includes(index) ? left - share : left));
  if (chooseGpus(waiting, after, cards)) return { fit: "now", chosen };
  const unwanted = free.map((left, index) => (matchesCard(waiting, cards?.[index]) ? 0 : left));
  const others = chooseGpus(demand, unwanted, cards);
  return others ? { fit: "now", chosen: others } : { fit: "held", chosen };
}

/** Compares the cards that nodes would give a task that fits. Lower is better. */
export function costOfGpus(demand: Demand, room: Room | undefined): number {
  if (room?.gpus === undefined) return 0;
  const { cards } = room.gpus;
  if (cards.every((card) => costOfCard(demand, card) === 0)) return 0;
  const { chosen } = placeOnGpus(demand, room);
  return chosen.reduce((sum, index) => sum + costOfCard(demand, cards[index]), 0);
}

/** What a node keeps for a waiting task. */
export function holdFor(demand: Demand): Pick<Occupancy, "held" | "heldGpus"> {
  return demand.resources ? { held: demand.resources, heldGpus: pickGpuOptions(demand) } : {};
}

export function withoutHold(room: Room): Room {
  const { used, gpusFree } = room;
  return { ...idleRoom(room), used, ...(gpusFree && { gpusFree }) };
}

/** The cards that the waiting task would get, or all that it accepts if it lacks some. */
export function heldCards(room: Room): readonly string[] {
  const cards = room.gpus?.cards ?? [];
  const waiting = { resources: room.held, ...room.heldGpus };
  const chosen = chooseGpus(waiting, gpusFreeIn(room), cards);
  return cards
    .filter(
      (card, index) => chosen?.includes(index) ?? (isAvailable(card) && matchesCard(waiting, card)),
    )
    .map(({ id }) => id);
}

/**
 * The cards that a task sees if it declares nothing: the free ones, or else the unreserved ones.
 * Undefined if that is all or none. With none, a forgotten `--gpus` would train on the CPU.
 */
export function spareCards(
  room: Room,
  busy: readonly string[] = [],
): readonly string[] | undefined {
  const cards = room.gpus?.cards;
  if (cards === undefined) return undefined;
  const unreserved = cards
    .filter(
      ({ state }, index) => state !== "broken" && (room.gpusFree?.[index] ?? wholeGpu) === wholeGpu,
    )
    .map(({ id }) => id);
  const free = unreserved.filter((id) => !busy.includes(id));
  const spare = free.length > 0 ? free : unreserved;
  return spare.length > 0 && spare.length < cards.length ? spare : undefined;
}

/** The same node without any attempts. */
export function idleRoom({ capacity, gpus }: Room): Room {
  return { capacity, used: {}, ...(gpus && { gpus }) };
}

/** Whether the task could ever fit, if all cards became available. Unknown cards may be any. */
export function mayFitOnCards(demand: Demand, room: Room): boolean {
  if (namesWith("never", demand, room).some((name) => name !== "gpus")) return false;
  const { cards = [], problem } = room.gpus ?? {};
  if (cards.length === 0) return problem !== undefined;
  const matching = cards.filter((card) => matchesCard(demand, card));
  return matching.length >= amountOf(demand.resources, "gpus");
}

export function gpusFreeIn({ capacity, used, gpusFree }: Room): GpusFree {
  if (gpusFree !== undefined) return gpusFree;
  const idle = amountOf(capacity, "gpus") - amountOf(used, "gpus");
  const free: number[] = [];
  while (free.length < idle) free.push(wholeGpu);
  return free;
}

export function totalOf(capacity: Resources, name: string): number {
  return isPortResource(name) ? 1 : amountOf(capacity, name);
}

/** Nodes have no capacity of `pids`, which only limits a task. A share is part of `gpus`. */
export function isReserved(name: string): boolean {
  return name !== "pids" && name !== gpuShareKey;
}

/** The resources because of which the task's fit is `fit`. */
export function namesWith(fit: Fit, demand: Demand, room: Room): readonly string[] {
  return Object.keys(demand.resources ?? {}).filter((name) => fitOfOne(name, demand, room) === fit);
}

/** How many such tasks an idle node can run at once, slots aside. */
export function countThatFit(demand: Demand, room: Room | undefined): number {
  const needed = demand.resources;
  if (needed === undefined || room?.isUnbounded) return Infinity;
  if (room === undefined) return 0;
  const perGpu = Math.floor(wholeGpu / gpuShareOf(needed));
  return Math.min(
    ...Object.entries(needed)
      .filter(([name]) => isReserved(name))
      .map(([name, amount]) =>
        name === "gpus"
          ? Math.floor(countUsableGpus(demand, room) / amount) * perGpu
          : Math.floor(totalOf(room.capacity, name) / amount),
      ),
  );
}

/** The room as it is gossiped. In `used`, a shared GPU counts once. */
export function toOccupancy({ capacity: _capacity, gpus: _gpus, ...occupancy }: Room): Occupancy {
  const { used, gpusFree } = occupancy;
  if (gpusFree === undefined || !(gpuShareKey in used)) return occupancy;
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
