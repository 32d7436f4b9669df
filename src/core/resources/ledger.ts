import type { RunLimits } from "./enforcement.ts";
import type { Demand, GpuCards, GpusFree } from "./gpus.ts";
import type { OomPolicy } from "./oom-policy.ts";
import { isPortResource, portResources } from "./ports.ts";
import { amountOf, gpuShareKey, gpuShareOf, type Resources, wholeGpu } from "./resources.ts";
import { type Capacity, isReserved, type Occupancy, placeOnGpus, type Room } from "./room.ts";

/** One attempt's share of its node. It is in the start journal, so it survives a restart. */
export interface Reservation {
  readonly amounts: Resources;
  /** The GPUs that it may use. Absent on a node without any. */
  readonly gpus?: readonly string[];
  /** The numbers of its ports, by name. */
  readonly ports?: Resources;
}

/** A task that declares only a limit, such as `pids`, has an empty reservation. */
export function reservesAny(reservation: Reservation | undefined): boolean {
  return reservation !== undefined && Object.keys(reservation.amounts).length > 0;
}

export type Hold = Omit<Occupancy, "used" | "gpusFree">;

/**
 * The reservations on this node. They are told apart by identity, so taking or returning the same
 * one twice changes nothing.
 */
export interface Ledger {
  room(): Room;
  /** The reservation for a task that fits now. Take it in the same event loop turn. */
  plan(demand: Demand, ports?: Resources): Reservation;
  /** A reservation of the whole node, for an attempt whose own is unknown. */
  everything(): Reservation;
  /** Never refuses: an adopted attempt runs even if the node has become smaller. */
  take(reservation: Reservation | undefined): void;
  giveBack(reservation: Reservation | undefined): void;
  /** Replaces what the node keeps for a waiting task. */
  hold(hold: Hold): void;
  /** Replaces the cards, and with them the count of GPUs. Reservations stay. */
  setGpus(gpus: GpuCards): void;
  clear(): void;
}

export function createLedger({ amounts: capacity, gpus: ids }: Capacity): Ledger {
  const taken = new Set<Reservation>();
  const cards = ids.map((id) => ({ id }));
  let idle: Room = { capacity, used: {}, ...(cards.length > 0 && { gpus: { cards } }) };
  let hold: Hold = {};
  let occupied: Room | undefined;
  let current: Room | undefined;
  const room = (): Room => (current ??= { ...(occupied ??= roomWith(idle, taken)), ...hold });
  function changed(): void {
    occupied = undefined;
    current = undefined;
  }

  return {
    room,
    plan: (demand, ports) => planReservation(demand, room(), ports),
    everything: () => ({ amounts: idle.capacity, gpus: idsOf(idle) }),
    take(reservation) {
      if (reservation === undefined) return;
      taken.add(reservation);
      changed();
    },
    giveBack(reservation) {
      if (reservation !== undefined && taken.delete(reservation)) changed();
    },
    hold(next) {
      hold = next;
      current = undefined;
    },
    setGpus(gpus) {
      const { length } = gpus.cards;
      const count = (length > 0 || "gpus" in capacity) && { gpus: length };
      idle = { capacity: { ...capacity, ...count }, used: {}, gpus };
      changed();
    },
    clear() {
      taken.clear();
      hold = {};
      changed();
    },
  };
}

/** What is left of an `idle` room beside these reservations. */
export function roomWith(idle: Room, taken: Iterable<Reservation>): Room {
  const used: Record<string, number> = {};
  for (const { amounts } of taken) {
    for (const name in amounts) {
      const amount = amounts[name] ?? 0;
      if (amount > 0) used[name] = amountOf(used, name) + amount;
    }
  }
  const { capacity, gpus } = idle;
  if (gpus === undefined) return { capacity, used };
  if (used["gpus"] === undefined) return { capacity, used, gpus };
  return { capacity, used, gpus, gpusFree: gpusLeft(gpus, taken) };
}

export function planReservation(demand: Demand, room: Room, ports?: Resources): Reservation {
  const { resources: needed = {} } = demand;
  const amounts = Object.entries(needed).filter(
    ([name]) => isReserved(name) || name === gpuShareKey,
  );
  const isOnlyPorts = ports !== undefined && Object.keys(needed).every(isPortResource);
  const ids = idsOf(room);
  const gpus = placeOnGpus(demand, room).chosen.flatMap((index) => ids[index] ?? []);
  return {
    amounts: { ...Object.fromEntries(amounts), ...portResources(Object.values(ports ?? {})) },
    ...(ids.length > 0 && !isOnlyPorts && { gpus }),
    ...(ports && { ports }),
  };
}

function idsOf({ gpus }: Room): readonly string[] {
  return gpus?.cards.map(({ id }) => id) ?? [];
}

function gpusLeft({ cards }: GpuCards, taken: Iterable<Reservation>): GpusFree {
  const left = cards.map(() => wholeGpu);
  const unlisted: string[] = [];
  for (const { amounts, gpus: own } of taken) {
    if (own === undefined) continue;
    for (const gpu of own) {
      let isListed = false;
      for (let index = 0; index < cards.length; index += 1) {
        const card = cards[index];
        // An adopted attempt may have the whole card, and use any of its MIG instances.
        if (card?.id !== gpu && card?.parent !== gpu) continue;
        left[index] = Math.max((left[index] ?? 0) - gpuShareOf(amounts), 0);
        isListed = true;
      }
      if (!isListed && !unlisted.includes(gpu)) unlisted.push(gpu);
    }
  }
  // An adopted attempt may be on a GPU that is no longer listed. It counts against an idle one.
  for (let count = 0; count < unlisted.length && left.includes(wholeGpu); count += 1) {
    left[left.lastIndexOf(wholeGpu)] = 0;
  }
  return left;
}

/** The field of a run request. */
export function runLimits(
  { cpus, memory, pids }: Resources = {},
  oomPolicy: OomPolicy = "kill",
): { readonly limits?: RunLimits } {
  if (cpus === undefined && memory === undefined && pids === undefined) return {};
  return {
    limits: {
      ...(cpus !== undefined && { milliCpus: cpus }),
      ...(memory !== undefined && { memoryBytes: memory }),
      ...(pids !== undefined && { pids }),
      ...(memory !== undefined && oomPolicy === "continue" && { oomPolicy }),
    },
  };
}
