import type { GpuOptions } from "./gpu-options.ts";
import { amountOf, gpuShareOf, type Resources, wholeGpu } from "./resources.ts";

/** What placement knows about a GPU. It is gossiped, so it has no live figures. */
export interface GpuCard {
  /** Its value for `CUDA_VISIBLE_DEVICES`. */
  readonly id: string;
  readonly model?: string;
  readonly memoryBytes?: number;
  /** For a MIG instance, the index of its card. */
  readonly parent?: string;
  /**
   * - `outside`: a program outside Blanket uses it, so it is chosen last
   * - `busy`: that use has reached `gpu_busy_memory`, so it is not handed out
   */
  readonly state?: "outside" | "busy" | "broken";
  /** The program or task that has most of a busy card's memory, if it is known. */
  readonly usedBy?: string;
}

export interface GpuCards {
  readonly cards: readonly GpuCard[];
  /** Why cards are broken, or why none was found. */
  readonly problem?: string;
  /** GPU tasks wait for a slow answer of `nvidia-smi`. */
  readonly isReading?: boolean;
}

/** What a task asks of a node's capacity. */
export interface Demand extends GpuOptions {
  readonly resources?: Resources | undefined;
}

/** The thousandths that are free on each of a node's GPUs. */
export type GpusFree = readonly number[];

/** Firmware and error correction take some memory: an A10G of "24 GB" reports 23.8. */
const memoryTolerance = 1.01;

export function isMigInstance(id: string): boolean {
  return id.startsWith("MIG-");
}

/** CUDA gives a process that sees a MIG instance no second GPU. */
export function isRuledOutByMig({ resources }: Demand, card: GpuCard | undefined): boolean {
  return card !== undefined && isMigInstance(card.id) && amountOf(resources, "gpus") > 1;
}

/** Whatever the card's state. A card of unknown size or model passes no filter on that. */
export function matchesCard(demand: Demand, card?: GpuCard): boolean {
  const { gpuMemory = 0, gpuModel } = demand;
  if (isRuledOutByMig(demand, card)) return false;
  if ((card?.memoryBytes ?? 0) * memoryTolerance < gpuMemory) return false;
  return gpuModel?.some((name) => isModel(name, card?.model ?? "")) ?? true;
}

/** Whole words in a row, however they are joined: `rtx4090` is an RTX 4090, but `l4` is no L40S. */
function isModel(name: string, model: string): boolean {
  const [wanted, words] = [wordsOf(name).join(""), wordsOf(model)];
  return words.some((_first, start) =>
    words.some((_last, end) => end >= start && words.slice(start, end + 1).join("") === wanted),
  );
}

function wordsOf(text: string): readonly string[] {
  return text.toLowerCase().match(/[a-z\d]+/g) ?? [];
}

export function isAvailable(card: GpuCard | undefined): boolean {
  return card?.state === undefined || card.state === "outside";
}

/** More than any sum of sizes. */
const outsideCost = 2 ** 46;

/** Lower is better. A task that names no size must not be sent to the weakest card. */
export function costOfCard({ gpuMemory }: GpuOptions, card: GpuCard | undefined): number {
  const size = gpuMemory === undefined ? 0 : (card?.memoryBytes ?? 0);
  return (card?.state === "outside" ? outsideCost : 0) + size;
}

/**
 * The indexes of the GPUs for a task, or undefined if it does not fit. Among equal cards, a share
 * takes the fullest that has room for it, which leaves the others to larger tasks.
 */
export function chooseGpus(
  demand: Demand,
  free: GpusFree,
  cards: readonly GpuCard[] = [],
): readonly number[] | undefined {
  const count = amountOf(demand.resources, "gpus");
  if (count === 0) return [];
  const usable = gpusWithRoom(demand, free, cards);
  if (usable.length < count) return undefined;
  const cost = (index: number): number => costOfCard(demand, cards[index]);
  const left = (index: number): number => free[index] ?? 0;
  return usable.toSorted((a, b) => cost(a) - cost(b) || left(a) - left(b)).slice(0, count);
}

/** The indexes of all GPUs that the task could take. */
export function gpusWithRoom(
  demand: Demand,
  free: GpusFree,
  cards: readonly GpuCard[] = [],
): readonly number[] {
  const share = gpuShareOf(demand.resources);
  const indexes: number[] = [];
  free.forEach((left, index) => {
    const card = cards[index];
    if (left >= share && isAvailable(card) && matchesCard(demand, card)) indexes.push(index);
  });
  return indexes;
}

export function countIdleGpus(free: GpusFree): number {
  return free.filter((left) => left === wholeGpu).length;
}
