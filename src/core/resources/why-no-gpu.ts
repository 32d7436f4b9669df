import type { GpuOptions } from "./gpu-options.ts";
import {
  countIdleGpus,
  type Demand,
  type GpuCard,
  isAvailable,
  isRuledOutByMig,
  matchesCard,
} from "./gpus.ts";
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
  if (matching.some(({ state }) => state === "broken")) return problem ?? "a GPU is broken";
  return describeBusyCards(matching.filter(({ state }) => state === "busy"));
}

/** Ids mean nothing across nodes, so such cards are only counted. */
function describeBusyCards(busy: readonly GpuCard[], isOneNode = true): string {
  const ids = busy.map(({ id }) => id).join(", ");
  const listed = busy.length === 1 ? `GPU ${ids}` : `GPUs ${ids}`;
  const which = isOneNode ? listed : amountText("gpus", busy.length);
  const users = [...new Set(busy.map(({ usedBy = "another program" }) => usedBy))];
  const who = users.length > 2 ? `${users[0]} and others` : users.join(" and ");
  return `${who} ${users.length === 1 ? "uses" : "use"} more than gpu_busy_memory on ${which}`;
}

/** Clauses to append, or empty. */
function describeUnavailable(filter: Demand, rooms: readonly Room[]): string {
  const nodes = [...new Set(rooms.map(({ gpus }) => gpus))];
  const cards = nodes
    .flatMap((gpus) => gpus?.cards ?? [])
    .filter((card) => matchesCard(filter, card));
  const busy = cards.filter(({ state }) => state === "busy");
  const isAnyBroken = cards.some(({ state }) => state === "broken");
  const apart = isAnyBroken ? ", apart from broken ones (blanket ls gpus)" : "";
  return busy.length === 0 ? apart : `${apart}; ${describeBusyCards(busy, nodes.length === 1)}`;
}

/** The sum of what is free would mislead, because a task cannot combine parts of GPUs. */
export function describeFreeGpus(filter: Demand, rooms: readonly Room[]): string {
  const free = rooms.map((room) =>
    gpusFreeIn(room).filter((_left, index) => {
      const card = room.gpus?.cards[index];
      return isAvailable(card) && matchesCard(filter, card);
    }),
  );
  const note = describeUnavailable(filter, rooms) + describeMigRule(filter, rooms);
  const most = Math.max(0, ...free.flat());
  if (most === 0) return `none is free${note}`;
  if (most < wholeGpu) return `no GPU has more than ${most / wholeGpu} free${note}`;
  const idle = amountText("gpus", Math.max(...free.map(countIdleGpus)));
  return `${rooms.length > 1 ? "at most" : "only"} ${idle} entirely free${note}`;
}
