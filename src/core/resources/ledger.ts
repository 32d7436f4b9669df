import { isPortResource, portResources } from "../stream/ports.ts";
import type { RunLimits } from "./enforcement.ts";
import { chooseGpus, type GpusFree } from "./gpus.ts";
import type { OomPolicy } from "./oom-policy.ts";
import { amountOf, gpuShareKey, gpuShareOf, type Resources, wholeGpu } from "./resources.ts";
import { type Capacity, isReserved, type Occupancy, type Room } from "./room.ts";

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
  plan(needed: Resources, ports?: Resources): Reservation;
  /** A reservation of the whole node, for an attempt whose own is unknown. */
  everything(): Reservation;
  /** Never refuses: an adopted attempt runs even if the node has become smaller. */
  take(reservation: Reservation | undefined): void;
  giveBack(reservation: Reservation | undefined): void;
  /** Replaces what the node keeps for a waiting task. */
  hold(hold: Hold): void;
  clear(): void;
}

export function createLedger({ amounts: capacity, gpus }: Capacity): Ledger {
  const taken = new Set<Reservation>();
  let room: Room = { capacity, used: {} };

  function count({ amounts }: Reservation, sign: 1 | -1): void {
    const sums = Object.keys({ ...room.used, ...amounts }).map(
      (name) => [name, amountOf(room.used, name) + sign * amountOf(amounts, name)] as const,
    );
    const used = Object.fromEntries(sums.filter(([, sum]) => sum > 0));
    const { gpusFree: _before, ...rest } = room;
    room = { ...rest, used, ...(gpuShareKey in used && { gpusFree: gpusLeft(gpus, taken) }) };
  }

  function gpusFor(needed: Resources): readonly string[] {
    if (amountOf(needed, "gpus") === 0) return [];
    return chooseGpus(needed, gpusLeft(gpus, taken)).flatMap((index) => gpus[index] ?? []);
  }

  return {
    room: () => room,
    plan(needed, ports) {
      const amounts = Object.entries(needed).filter(
        ([name]) => isReserved(name) || name === gpuShareKey,
      );
      const isOnlyPorts = ports !== undefined && Object.keys(needed).every(isPortResource);
      return {
        amounts: { ...Object.fromEntries(amounts), ...portResources(Object.values(ports ?? {})) },
        ...(gpus.length > 0 && !isOnlyPorts && { gpus: gpusFor(needed) }),
        ...(ports && { ports }),
      };
    },
    everything: () => ({ amounts: capacity, gpus }),
    take(reservation) {
      if (reservation === undefined || taken.has(reservation)) return;
      taken.add(reservation);
      count(reservation, 1);
    },
    giveBack(reservation) {
      if (reservation !== undefined && taken.delete(reservation)) count(reservation, -1);
    },
    hold(hold) {
      const { used, gpusFree } = room;
      room = { capacity, used, ...(gpusFree && { gpusFree }), ...hold };
    },
    clear() {
      taken.clear();
      room = { capacity, used: {} };
    },
  };
}

function gpusLeft(gpus: readonly string[], taken: Iterable<Reservation>): GpusFree {
  const left = new Map(gpus.map((gpu) => [gpu, wholeGpu]));
  for (const { amounts, gpus: own = [] } of taken) {
    for (const gpu of own) left.set(gpu, Math.max((left.get(gpu) ?? 0) - gpuShareOf(amounts), 0));
  }
  // An adopted attempt may be on a GPU that is no longer listed. It counts against an idle one.
  const idle = gpus.filter((gpu) => left.get(gpu) === wholeGpu);
  for (const gpu of idle.toReversed().slice(0, left.size - gpus.length)) left.set(gpu, 0);
  return gpus.map((gpu) => left.get(gpu) ?? 0);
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
