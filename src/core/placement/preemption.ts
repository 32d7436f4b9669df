// Chooses the attempts to stop for a waiting task. @see docs/protocol.md#preemption
import { compareData } from "../compare.ts";
import { costOfGpus } from "../resources/room.ts";
import { needsKey } from "../spec/needs.ts";
import { type Clearance, fewestToEnd, fits, type Host, type Occupant, without } from "./host.ts";
import type { WaitingTask } from "./ready-queue.ts";

export type Claimant = Pick<WaitingTask, "needs" | "priority" | "gang"> & {
  readonly owner?: string;
};

/** Tasks with the same key need the same place, and may stop the same attempts. */
export function claimantKey({ needs, priority, owner }: Claimant): string {
  return `${needsKey(needs)} ${priority} ${needs.preemptible ? owner : ""}`;
}

type Rival = Pick<Occupant, "isPreemptible" | "priority" | "allowance">;
type Limited = Pick<Occupant, "allowance">;

/** Otherwise the members of a long sweep would stop each other, and none would ever end. */
function sharesAllowance(task: Claimant, { allowance }: Limited): boolean {
  return task.needs.preemptible === true && allowance?.owner === task.owner;
}

export function isOverdueFor(task: Claimant, other: Limited): boolean {
  return other.allowance?.isOver === true && !sharesAllowance(task, other);
}

/** Whether the place that is free in `rest` comes from an overdue attempt of the task's owner. */
export function isClosedTo(task: Claimant, host: Host, rest: Host): boolean {
  if (!task.needs.preemptible || rest === host) return false;
  return host.occupants.some(
    (each) =>
      each.allowance?.isOver && sharesAllowance(task, each) && !rest.occupants.includes(each),
  );
}

/** From when the task may stop the attempt, in Unix milliseconds. 0 is now, and Infinity never. */
export function makesWayAt(task: Claimant, other: Rival): number {
  if (mayPreempt(task, other)) return 0;
  return sharesAllowance(task, other) ? Infinity : (other.allowance?.endsAt ?? Infinity);
}

export function mayPreempt(task: Claimant, other: Rival): boolean {
  if (isOverdueFor(task, other)) return true;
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
): readonly Clearance[] {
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
  const any = fewestToEnd(emptied, candidates, hasPlace);
  const costMin = costOfGpus(needs, emptied.room);
  const hasBestCard = (rest: Host): boolean => costOfGpus(needs, rest.room) <= costMin;
  if (hasBestCard(any.rest)) return [any];
  return [any, fewestToEnd(emptied, candidates, (rest) => hasPlace(rest) && hasBestCard(rest))];
}
