// Chooses the attempts to stop for a waiting task. @see docs/protocol.md#preemption
import { compareData } from "../compare.ts";
import { costOfGpus } from "../resources/room.ts";
import { fewestToEnd, fits, type Host, type Occupant, without } from "./host.ts";
import type { WaitingTask } from "./ready-queue.ts";

export type Claimant = Pick<WaitingTask, "needs" | "priority" | "gang">;

export function mayPreempt(
  task: Claimant,
  other: Pick<Occupant, "isPreemptible" | "priority">,
): boolean {
  return !task.needs.preemptible && other.isPreemptible === true && other.priority <= task.priority;
}

/**
 * The sets of attempts whose end gives the task a place that `isAllowed`: one for the best card,
 * and one for any. Each begins with its most valuable attempt.
 */
export function victimChoices(
  host: Host,
  task: Claimant,
  isAllowed: (rest: Host) => boolean,
): readonly (readonly Occupant[])[] {
  const { needs } = task;
  const hasPlace = (rest: Host): boolean => fits(rest, needs) && isAllowed(rest);
  const stoppable = host.occupants.filter((each) => mayPreempt(task, each));
  const emptied = without(host, stoppable);
  if (stoppable.length === 0 || !hasPlace(emptied)) return [];
  // An attempt that has not started cannot be stopped yet, so it is spared like the oldest.
  const candidates = stoppable.toSorted(
    (a, b) =>
      b.priority - a.priority || compareData(a.startedAt, b.startedAt) || compareData(a.id, b.id),
  );
  const any = fewestToEnd(host, candidates, hasPlace);
  const costMin = costOfGpus(needs, emptied.room);
  const hasBestCard = (rest: Host): boolean => costOfGpus(needs, rest.room) <= costMin;
  if (hasBestCard(without(host, any))) return [any];
  return [any, fewestToEnd(host, candidates, (rest) => hasPlace(rest) && hasBestCard(rest))];
}
