// Chooses the attempts to stop for waiting tasks. @see docs/protocol.md#preemption
import { compareData } from "../compare.ts";
import type { NodeId, TaskId } from "../ids.ts";
import { planReservation, type Reservation, roomWith } from "../resources/ledger.ts";
import { costOfGpus, fitOf, holdFor, type Room } from "../resources/room.ts";
import { hasTags, type Needs } from "./eligible.ts";
import type { WaitingTask } from "./ready-queue.ts";

/** The slots of a node that have the same tags. */
export interface Slots {
  readonly tags: ReadonlySet<string>;
  readonly count: number;
}

/** An attempt that has a place on a node. */
export interface Occupant {
  readonly id: TaskId;
  readonly priority: number;
  /** Undefined if its end frees no slot. */
  readonly slots: Slots | undefined;
  readonly reserved: Reservation;
  /** Its start in Unix milliseconds. Set only if it may be preempted. */
  readonly preemptibleSince?: number | undefined;
}

export interface Host {
  readonly id: NodeId;
  readonly idle: Room;
  readonly slots: readonly Slots[];
  /** Without those that are being stopped. */
  readonly occupants: readonly Occupant[];
}

export interface Placement {
  readonly task: WaitingTask;
  readonly host: Host;
  /** Empty if there is room, or will be once the stops under way have ended. */
  readonly victims: readonly Occupant[];
}

/**
 * Places the tasks in order, each on one of its nodes. Nodes with the same view get the same plan,
 * so a task empties only one place.
 */
export function planPreemptions(
  all: readonly Host[],
  waiting: readonly WaitingTask[],
  nodesFor: (task: WaitingTask) => readonly NodeId[],
): readonly Placement[] {
  const hosts = new Map(all.map((host) => [host.id, host]));
  const placements: Placement[] = [];
  for (const task of waiting) {
    const own = nodesFor(task).flatMap((id) => hosts.get(id) ?? []);
    const [best] = own
      .flatMap((host) => placementsOn(host, task))
      .map((placement) => ({ placement, cost: costOf(placement) }))
      .toSorted((a, b) => compareData(a.cost, b.cost))
      .map(({ placement }) => placement);
    const changed = best
      ? [withTask(without(best.host, best.victims), task)]
      : own.map((host) => keptFor(host, task.needs));
    for (const host of changed) hosts.set(host.id, host);
    if (best) placements.push(best);
  }
  return placements;
}

/** Fewest victims, then the best card, then the least loss. */
function costOf({ task, host, victims }: Placement): readonly (number | string)[] {
  const card = costOfGpus(task.needs, roomOn(without(host, victims)));
  const { priority = 0, preemptibleSince = 0 } = victims[0] ?? {};
  return [victims.length, card, priority, -preemptibleSince, host.id];
}

function placementsOn(host: Host, task: WaitingTask): readonly Placement[] {
  const { needs } = task;
  if (fits(host, needs)) return [{ task, host, victims: [] }];
  if (needs.preemptible) return [];
  const candidates = host.occupants
    .filter((each) => each.preemptibleSince !== undefined && each.priority <= task.priority)
    .toSorted(
      (a, b) =>
        b.priority - a.priority ||
        compareData([a.preemptibleSince, a.id], [b.preemptibleSince, b.id]),
    );
  const emptied = without(host, candidates);
  if (!fits(emptied, needs)) return [];
  // Spare one after another, the most valuable first: once for the best card, and once for any.
  return [costOfGpus(needs, roomOn(emptied)), Infinity].map((costMax) => {
    let victims = candidates;
    for (const spared of candidates) {
      const fewer = victims.filter((each) => each !== spared);
      const rest = without(host, fewer);
      if (fits(rest, needs) && costOfGpus(needs, roomOn(rest)) <= costMax) victims = fewer;
    }
    return { task, host, victims };
  });
}

/** A task that must go on waiting would take what is freed for those behind it. */
function keptFor(host: Host, needs: Needs): Host {
  if (needs.resources !== undefined) return { ...host, idle: { ...holdFor(needs), ...host.idle } };
  return { ...host, slots: host.slots.filter(({ tags }) => !hasTags(needs.tags, tags)) };
}

/** Gives the task a slot and resources as its node would, unless `known` says which it has. */
export function withTask(
  host: Host,
  { id, priority, needs }: Pick<WaitingTask, "id" | "priority" | "needs">,
  known: Partial<Occupant> = {},
): Host {
  const reserved = known.reserved ?? planReservation(needs, roomOn(host));
  const occupant = { id, priority, slots: freeSlotsFor(host, needs), reserved, ...known };
  return { ...host, occupants: [...host.occupants, occupant] };
}

function without(host: Host, victims: readonly Occupant[]): Host {
  const gone = new Set(victims);
  return { ...host, occupants: host.occupants.filter((each) => !gone.has(each)) };
}

function fits(host: Host, needs: Needs): boolean {
  return freeSlotsFor(host, needs) !== undefined && fitOf(needs, roomOn(host)) === "now";
}

function freeSlotsFor({ slots: all, occupants }: Host, { tags }: Needs): Slots | undefined {
  return all.find(
    (slots) =>
      hasTags(tags, slots.tags) &&
      occupants.filter((each) => each.slots === slots).length < slots.count,
  );
}

function roomOn({ idle, occupants }: Host): Room {
  const taken = occupants.map(({ reserved }) => reserved);
  return roomWith(idle, taken);
}
