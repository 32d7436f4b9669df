import type { Demand } from "./gpus.ts";
import { amountOf, amountText, inOrder, resourcesText } from "./resources.ts";
import { isReserved, namesWith, type Room, totalOf } from "./room.ts";
import {
  describeGpuFilter,
  describeFreeGpus,
  describeCards,
  describeMigRule,
  whyUnavailable,
} from "./why-no-gpu.ts";

// Phrases for `why`. A room is undefined for workers that take no task with resources.

type Rooms = readonly (Room | undefined)[];

/** For a task that none of the rooms can ever hold. `noun` names their nodes. */
export function whyTooLarge(demand: Demand, rooms: Rooms, noun: string): string {
  const known = rooms.filter((room) => room !== undefined);
  if (known.length === 0)
    return "only external workers match it, and they take no task with resources";
  const reserved = inOrder(demand.resources ?? {}).filter(([name]) => isReserved(name));
  for (const [name, amount] of reserved) {
    const most = Math.max(...known.map(({ capacity }) => totalOf(capacity, name)));
    if (amount <= most) continue;
    const [wanted, had] = distinctTexts(name, amount, most);
    return `needs ${wanted}; ${most === 0 ? `no live ${noun} has any` : `the largest ${noun} has ${had}`}`;
  }
  const wanted = resourcesText(Object.fromEntries(reserved)) + describeGpuFilter(demand);
  if (known.every((room) => namesWith("never", demand, room).includes("gpus")))
    return `needs ${wanted}; the live ${noun}s have ${describeCards(known)}${describeMigRule(demand, known)}`;
  return `needs ${wanted}; no live ${noun} has all of that`;
}

/** The same for one node, as a phrase that follows its name. */
export function whyTooLargeHere(demand: Demand, rooms: Rooms): string {
  const room = rooms.find((each) => each !== undefined);
  if (room === undefined) return "its external workers take no task with resources";
  const unavailable = whyUnavailable(demand, room);
  if (unavailable !== undefined) return unavailable;
  const lacks = namesWith("never", demand, room).map((name) => {
    const [amount, total] = [amountOf(demand.resources, name), totalOf(room.capacity, name)];
    if (amount <= total) return `only ${describeCards([room])}`;
    const [wanted, had] = distinctTexts(name, amount, total);
    return total === 0
      ? `no ${name === "gpus" ? "GPU" : name}`
      : `only ${had} of the ${wanted} needed`;
  });
  return `has ${lacks.join(", and ")}${describeMigRule(demand, [room])}`;
}

/** For a task that must wait although each of these rooms has a free slot. */
export function whyNoRoom(
  demand: Demand,
  rooms: Rooms,
  keptFor = "a task that is ahead of it",
): string {
  const needed = demand.resources;
  const known = rooms.filter((room) => room !== undefined);
  const short = known.map((room) => namesWith("later", demand, room));
  if (needed === undefined || short.some((names) => names.length === 0)) {
    const kept = needed === undefined ? "the last free slot is" : "what it needs is";
    return `${kept} kept for ${keptFor}`;
  }
  const lacking = inOrder(needed).filter(([name]) => short.some((names) => names.includes(name)));
  const wanted = resourcesText(Object.fromEntries(lacking));
  const [name] = lacking.length === 1 ? (lacking[0] ?? []) : [];
  if (name === undefined) return `needs ${wanted}; not enough is free`;
  if (name === "gpus")
    return `needs ${wanted}${describeGpuFilter(demand)}; ${describeFreeGpus(demand, known)}`;
  const free = Math.max(
    ...known.map(({ capacity, used }) => totalOf(capacity, name) - amountOf(used, name)),
  );
  if (free <= 0) return `needs ${wanted}; none is free`;
  const texts = distinctTexts(name, amountOf(needed, name), free);
  return `needs ${texts[0]}; ${known.length > 1 ? "at most" : "only"} ${texts[1]} free`;
}

/** Rounding must not produce "needs 32 GB; the largest node has 32 GB". */
function distinctTexts(name: string, a: number, b: number): readonly [string, string] {
  const texts = [amountText(name, a), amountText(name, b)] as const;
  return texts[0] === texts[1] ? [`${a} bytes`, `${b} bytes`] : texts;
}
