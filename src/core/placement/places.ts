// Finds and compares the places where a task could start. @see docs/protocol.md#placement

import { compareData } from "../compare.ts";
import { isAvailable } from "../resources/gpus.ts";
import { costOfGpus, gpusFreeIn, placeOnGpus } from "../resources/room.ts";
import type { Needs } from "../spec/needs.ts";
import { needsGpus } from "./eligible.ts";
import { beforeStops, type Clearance, fits, type Host, type Occupant } from "./host.ts";
import { type Claimant, victimChoices } from "./preemption.ts";

export interface Place {
  readonly host: Host;
  /** The attempts to stop first. */
  readonly victims: readonly Occupant[];
  /** False until those, and any that are already stopping, have made room. */
  readonly isReady: boolean;
  /** For these two, lower is better. */
  readonly cardCost: number;
  readonly loadCost: number;
}

/** Gets the node as it would be without the victims. */
type IsAllowed = (rest: Host) => boolean;

/** The place on one node for which nothing more has to stop. */
export function freePlaceOn(host: Host, task: Claimant, isAllowed: IsAllowed): Place | undefined {
  if (!fits(host, task.needs) || !isAllowed(host)) return undefined;
  return placeWithout(host, { ending: [], rest: host }, task);
}

/** The best place on a node that has no free one. */
export function takenPlaceOn(host: Host, task: Claimant, isAllowed: IsAllowed): Place | undefined {
  const places = victimChoices(host, task, isAllowed).map((each) => placeWithout(host, each, task));
  return leastBy(places, (a, b) => compareDelay(a, b) || compareCardAndLoss(a, b));
}

function placeWithout(
  host: Host,
  { ending: victims, rest }: Clearance,
  { needs }: Claimant,
): Place {
  const isReady =
    victims.length === 0 && (!host.stopping?.length || fits(beforeStops(host), needs));
  const cardCost = costOfGpus(needs, rest.room);
  return { host, victims, isReady, cardCost, loadCost: loadCostOf(rest, needs) };
}

/** More than the free thousandths of any node's GPUs. */
const cardWeight = 1e6;

/** GPU tasks are packed: the fullest card, then the fullest node. Other tasks spread. */
function loadCostOf({ room, slots, occupants }: Host, needs: Needs): number {
  if (!needsGpus(needs)) return occupants.length / slots.reduce((sum, { count }) => sum + count, 0);
  const free = gpusFreeIn(room);
  const [card = 0] = placeOnGpus(needs, room).chosen;
  const usable = free.filter((_left, index) => isAvailable(room.gpus?.cards[index]));
  return (free[card] ?? 0) * cardWeight + usable.reduce((sum, left) => sum + left, 0);
}

export function compareDelay(a: Place, b: Place): number {
  return a.victims.length - b.victims.length || Number(b.isReady) - Number(a.isReady);
}

/** The better card, then the victim of lower priority, then the younger victim. */
export function compareCardAndLoss(a: Place, b: Place): number {
  const [ofA, ofB] = [a.victims[0], b.victims[0]];
  return (
    a.cardCost - b.cardCost ||
    compareData(ofA?.priority, ofB?.priority) ||
    compareData(ofB?.startedAt, ofA?.startedAt)
  );
}

export function leastBy<T>(items: readonly T[], compare: (a: T, b: T) => number): T | undefined {
  let least: T | undefined;
  for (const item of items) if (least === undefined || compare(item, least) < 0) least = item;
  return least;
}
