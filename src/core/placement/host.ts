// The planner's model of a node: its slots, its resources and the attempts that use them.

import type { NodeId, TaskId } from "../ids.ts";
import { planReservation, type Reservation, roomWith } from "../resources/ledger.ts";
import { fitOf, type Room } from "../resources/room.ts";
import type { Needs } from "../spec/needs.ts";
import { type SlotKind, suits } from "./eligible.ts";

/** The slots of a node that take the same tasks. */
export interface Slots extends SlotKind {
  readonly count: number;
}

/** How long an attempt may last. */
export interface TimeLimit {
  /** Infinity if it has none, or if that is unknown. */
  readonly timeoutMs: number;
  readonly graceMs: number;
}

export const noTimeLimit: TimeLimit = { timeoutMs: Infinity, graceMs: 0 };

/** The time for which `timeout_max` lets a preemptible attempt run. After it, that is overdue. */
export interface Allowance {
  readonly owner: string;
  /** Unix milliseconds. */
  readonly endsAt: number;
  readonly isOver: boolean;
}

/** An attempt that has a place on a node. */
export interface Occupant {
  readonly id: TaskId;
  readonly priority: number;
  /** Undefined if its end frees no slot. */
  readonly slots: Slots | undefined;
  readonly reserved: Reservation;
  readonly limit: TimeLimit;
  /** Unix milliseconds. Undefined until its command has started. */
  readonly startedAt?: number | undefined;
  readonly isPreemptible?: boolean;
  readonly allowance?: Allowance | undefined;
}

/** An attempt whose place is not known yet. */
export type Arrival = Omit<Occupant, "slots" | "reserved"> & {
  readonly needs: Needs;
  /** The GPUs that it is known to have. */
  readonly gpus?: readonly string[] | undefined;
};

export interface EmptyHost {
  readonly id: NodeId;
  readonly idle: Room;
  readonly slots: readonly Slots[];
  /** The attempts in their grace period. They count as gone. */
  readonly stopping?: readonly Occupant[];
}

export interface Host extends EmptyHost {
  readonly occupants: readonly Occupant[];
  /** It follows from the occupants. */
  readonly room: Room;
}

export function hostWith(empty: EmptyHost, occupants: readonly Occupant[]): Host {
  const { id, idle, slots, stopping = [] } = empty;
  return { id, idle, slots, stopping, occupants, room: roomBeside(empty, occupants) };
}

function roomBeside({ idle }: EmptyHost, occupants: readonly Occupant[]): Room {
  const taken = occupants.map(({ reserved }) => reserved);
  return roomWith(idle, taken);
}

/** Gives each attempt a slot and resources, as its node would. */
export function withArrivals(host: Host, arrivals: readonly Arrival[]): Host {
  const occupants = [...host.occupants];
  for (const arrival of arrivals) {
    const {
      id,
      priority,
      limit,
      startedAt,
      isPreemptible = false,
      allowance,
      needs,
      gpus,
    } = arrival;
    const slots = freeSlotsFor({ slots: host.slots, occupants }, needs);
    const amounts = needs.resources ?? {};
    const reserved =
      gpus === undefined && "gpus" in amounts
        ? planReservation(needs, roomBeside(host, occupants))
        : { amounts, ...(gpus && { gpus }) };
    occupants.push({ id, priority, limit, startedAt, isPreemptible, allowance, slots, reserved });
  }
  return hostWith(host, occupants);
}

export function without(host: Host, gone: readonly Occupant[]): Host {
  if (gone.length === 0) return host;
  const set = new Set(gone);
  const staying = host.occupants.filter((each) => !set.has(each));
  return hostWith(host, staying);
}

export function withStopping(host: Host, stopped: readonly Occupant[]): Host {
  if (stopped.length === 0) return host;
  return { ...without(host, stopped), stopping: [...(host.stopping ?? []), ...stopped] };
}

/** The node as it is until its stopping attempts have ended. */
export function beforeStops(host: Host): Host {
  const { occupants, stopping = [] } = host;
  if (stopping.length === 0) return host;
  return hostWith({ ...host, stopping: [] }, [...occupants, ...stopping]);
}

export function fits(host: Host, needs: Needs): boolean {
  return fitOf(needs, host.room) === "now" && freeSlotsFor(host, needs) !== undefined;
}

/** A GPU task leaves the general slots to other tasks if it can. */
export function freeSlotsFor(
  { slots: all, occupants }: Pick<Host, "slots" | "occupants">,
  needs: Needs,
): Slots | undefined {
  const isFree = (slots: Slots): boolean => suits(slots, needs) && countFree(slots, occupants) > 0;
  return all.find((slots) => slots.isForGpus && isFree(slots)) ?? all.find(isFree);
}

export function countFreeSlots({ slots: all, occupants }: Host, needs: Needs): number {
  return all
    .filter((slots) => suits(slots, needs))
    .reduce((sum, slots) => sum + countFree(slots, occupants), 0);
}

function countFree(slots: Slots, occupants: readonly Occupant[]): number {
  let free = slots.count;
  for (const each of occupants) if (each.slots === slots) free -= 1;
  return Math.max(0, free);
}

/** Some attempts, and their node without them. */
export interface Clearance {
  readonly ending: readonly Occupant[];
  readonly rest: Host;
}

/** Puts one candidate after another back on the `emptied` node, as long as the rest `isEnough`. */
export function fewestToEnd(
  emptied: Host,
  candidates: readonly Occupant[],
  isEnough: (rest: Host) => boolean,
): Clearance {
  const ending: Occupant[] = [];
  let rest = emptied;
  for (const candidate of candidates) {
    const spared = hostWith(emptied, [...rest.occupants, candidate]);
    if (isEnough(spared)) rest = spared;
    else ending.push(candidate);
  }
  return { ending, rest };
}
