import type { GpuOptions } from "./gpu-options.ts";
import { countIdleGpus, type Demand, isAvailable, isRuledOutByMig, matchesCard } from "./gpus.ts";
import { amountOf, amountText, wholeGpu } from "./resources.ts";
import { gpusFreeIn, namesWith, type Room } from "./room.ts";

// The phrases for `why` that are about cards.

/** ` (h100 or l40s, at least 40 GB)`, or empty. */
export function describeGpuFilter({ gpuMemory, gpuModel }: GpuOptions): string {
  const size = gpuMemory && `at least ${amountText("memory", gpuMemory)}`;
  const parts = [gpuModel?.join(" or "), size].filter(Boolean);
  return parts.length === 0 ? "" : ` (${parts.join(", ")})`;
}

/** `2 × NVIDIA L40S (48 GB), 1 × NVIDIA H100 (85 GB)`. */
export function describeCards(rooms: readonly Room[]): string {
  const cards = [...new Set(rooms.map(({ gpus }) => gpus))].flatMap((gpus) => gpus?.cards ?? []);
  const kinds = Map.groupBy(cards, ({ model = "unknown model", memoryBytes }) =>
    memoryBytes === undefined ? model : `${model} (${amountText("memory", memoryBytes)})`,
  );
  const texts = [...kinds].map(([kind, { length }]) => `${length} × ${kind}`);
  return texts.join(", ") || "GPUs of unknown models";
}

/** A clause to append, or empty. */
export function describeMigRule(demand: Demand, rooms: readonly Room[]): string {
  const applies = rooms.some(({ gpus }) =>
    gpus?.cards.some((card) => isRuledOutByMig(demand, card)),
  );
  return applies ? "; a task with several GPUs cannot use MIG instances" : "";
}

/** Set if only busy or broken cards keep the node from ever running the task. */
export function whyUnavailable(demand: Demand, room: Room | undefined): string | undefined {
  if (!room?.gpus || namesWith("never", demand, room).join() !== "gpus") return undefined;
  const { cards, problem } = room.gpus;
  if (problem !== undefined && cards.every(({ model }) => model === undefined)) return problem;
  const matching = cards.filter((card) => matchesCard(demand, card));
  if (matching.length < amountOf(demand.resources, "gpus")) return undefined;
  const busy = matching.filter(({ state }) => state === "busy").map(({ id }) => id);
  if (matching.some(({ state }) => state === "broken")) return problem ?? "a GPU is broken";
  const which = busy.length === 1 ? `GPU ${busy.join()} is` : `GPUs ${busy.join(", ")} are`;
  return `${which} in use outside the queue`;
}

/** The sum of what is free would mislead, because a task cannot combine parts of GPUs. */
export function describeFreeGpus(filter: Demand, rooms: readonly Room[]): string {
  const free = rooms.map((room) =>
    gpusFreeIn(room).filter((_left, index) => {
      const card = room.gpus?.cards[index];
      return isAvailable(card) && matchesCard(filter, card);
    }),
  );
  const isAnyOut = rooms.some(({ gpus }) =>
    gpus?.cards.some((card) => !isAvailable(card) && matchesCard(filter, card)),
  );
  const apart = isAnyOut ? ", apart from busy or broken ones (blanket ls gpus)" : "";
  const note = apart + describeMigRule(filter, rooms);
  const most = Math.max(0, ...free.flat());
  if (most === 0) return `none is free${note}`;
  if (most < wholeGpu) return `no GPU has more than ${most / wholeGpu} free${note}`;
  const idle = amountText("gpus", Math.max(...free.map(countIdleGpus)));
  return `${rooms.length > 1 ? "at most" : "only"} ${idle} entirely free${note}`;
}
