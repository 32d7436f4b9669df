// The room that a node keeps for a task that fits nowhere. @see docs/protocol.md#placement

import { compareData } from "../compare.ts";
import type { TaskId } from "../ids.ts";
import { amountOf } from "../resources/resources.ts";
import { fitOf, holdFor, namesWith } from "../resources/room.ts";
import { firstPassing } from "../sorted-list.ts";
import { longestStopMs } from "../stop/grace.ts";
import { suits } from "./eligible.ts";
import {
  beforeStops,
  countFreeSlots,
  fewestToEnd,
  fits,
  freeSlotsFor,
  type Host,
  hostWith,
  noTimeLimit,
  type Occupant,
  type TimeLimit,
  withArrivals,
  without,
} from "./host.ts";
import { type Claimant, makesWayAt, mayPreempt } from "./preemption.ts";

/** Most tasks end long before their timeouts, so a longer one would often delay the large task. */
export const backfillMsMax = 3_600_000;

/** The field of a `WaitingTask`. */
export function timeoutClassOf(timeoutMs: number): { readonly timeoutClass?: number } {
  return timeoutMs <= backfillMsMax ? { timeoutClass: Math.ceil(timeoutMs / 60_000) } : {};
}

export interface KeptRoom {
  readonly task: Claimant;
  /** False if the node stops nothing for this task. */
  readonly canPreempt: boolean;
  /** By then, the tasks in its way have reached their timeouts. */
  readonly until: number;
  /** The resources that the task waits for: all of its own, if it lacks only a slot or its turn. */
  readonly scarce: readonly string[];
  /** Whether the task also needs the node's last free slot. */
  readonly needsSlot: boolean;
}

export function keepRoom(host: Host, task: Claimant, canPreempt: boolean, now: number): KeptRoom {
  const until = roomAt(host, task, (each) => timeoutAt(each, now)) ?? now;
  const lacking = namesWith("later", task.needs, host.room);
  const scarce = lacking.length > 0 ? lacking : Object.keys(task.needs.resources ?? {});
  return { task, canPreempt, until, scarce, needsSlot: needsSlot(host, task, lacking) };
}

/**
 * A gang cannot start before the last of its `count` nodes has room, so short tasks may use all of
 * them until then.
 */
export function untilLast(rooms: readonly KeptRoom[], count: number): number {
  return rooms.length < count ? Infinity : Math.max(...rooms.map(({ until }) => until));
}

export function competesFor({ scarce }: KeptRoom, { needs }: Claimant): boolean {
  return scarce.some((name) => amountOf(needs.resources, name) > 0);
}

/** Orders nodes by when they are likely to have room, and drops those that never will. */
export function soonestFirst<Site extends { readonly host: Host }>(
  sites: readonly Site[],
  estimate: typeof likelyRoomAt,
  task: Claimant,
  now: number,
): readonly Site[] {
  // A task that lines up has only one node, and the estimate is costly.
  if (sites.length === 1) return sites.filter(({ host }) => fits(hostWith(host, []), task.needs));
  return sites
    .map((site) => ({ site, at: estimate(site.host, task, now) }))
    .filter(({ at }) => at !== undefined)
    .toSorted((a, b) => compareData(a.at, b.at) || compareData(a.site.host.id, b.site.host.id))
    .map(({ site }) => site);
}

/** When the node is likely to have room. Undefined if it never will. */
export function likelyRoomAt(host: Host, task: Claimant, now: number): number | undefined {
  return roomAt(host, task, (each) => likelyEndOf(each, now));
}

/**
 * Like `likelyRoomAt`, but adds the greatest age for each further attempt in the way.
 * Any one of them may run longer, while the resources of the others stay idle.
 */
export function cautiousRoomAt(host: Host, task: Claimant, now: number): number | undefined {
  const leavesAt = leavingTimes(task, (each) => likelyEndOf(each, now));
  const ending = firstToEnd(host, task, leavesAt);
  if (ending === undefined) return undefined;
  const lacking = namesWith("later", task.needs, host.room);
  const inTheWay = ending.filter((each) => leavesAt(each) > now && holdsAny(each, lacking));
  const ageMs = Math.max(0, ...inTheWay.map((each) => ageOf(each, now)));
  const extraMs = ageMs * Math.max(0, inTheWay.length - 1);
  const latest = roomAt(host, task, (each) => timeoutAt(each, now)) ?? Infinity;
  return Math.min(Math.max(now, ...ending.map(leavesAt)) + extraMs, latest);
}

/** Age says little about a young attempt, so a part of its timeout counts too. */
const timeoutHint = { share: 0.1, msMax: 24 * 3_600_000 };

function ageOf({ startedAt }: Occupant, now: number): number {
  return now - (startedAt ?? now);
}

/** An attempt is supposed to run about as long again as it has run. */
function likelyEndOf(attempt: Occupant, now: number): number {
  const hintMs = Math.min(attempt.limit.timeoutMs * timeoutHint.share, timeoutHint.msMax);
  return Math.min(timeoutAt(attempt, now), now + ageOf(attempt, now) + hintMs);
}

/** Whether `other`, which fits, must leave its place to the task for which the room is kept. */
export function isKeptFrom(
  kept: KeptRoom,
  host: Host,
  other: Claimant & { readonly limit: TimeLimit },
  now: number,
): boolean {
  const { needs } = other;
  if (mayBackfill(kept, other, now)) return false;
  const isInTheWay =
    fitOf(needs, { ...host.room, ...holdFor(kept.task.needs) }) === "held" ||
    (keepsLastSlot(kept, host) &&
      freeSlotsFor(host, needs) === freeSlotsFor(host, kept.task.needs));
  return isInTheWay && !canPreemptBeside(kept, host, other);
}

/** Whether the kept room would hold `other` back, even after all that it may preempt. */
export function waitsBehind(
  kept: KeptRoom,
  host: Host,
  other: Claimant & { readonly limit: TimeLimit },
  now: number,
): boolean {
  const victims = host.occupants.filter((each) => mayPreempt(other, each));
  return isKeptFrom(kept, without(host, victims), other, now);
}

/** A task that waits for another node can still get its place here from preemptible attempts. */
function canPreemptBeside(
  { task, canPreempt }: KeptRoom,
  host: Host,
  { needs, priority }: Claimant,
): boolean {
  if (!canPreempt) return false;
  const victims = host.occupants.filter((each) => mayPreempt(task, each));
  if (victims.length === 0) return false;
  const after = withArrivals(host, [{ id: "" as TaskId, priority, needs, limit: noTimeLimit }]);
  return fits(without(after, victims), task.needs);
}

/** Whether `other` would leave the kept room in time. */
export function mayBackfill(
  kept: KeptRoom,
  other: Claimant & { readonly limit: TimeLimit },
  now: number,
): boolean {
  const { needs, priority, limit } = other;
  const isPreemptible = needs.preemptible === true;
  if (kept.canPreempt && mayPreempt(kept.task, { priority, isPreemptible })) return true;
  const isShort = limit.timeoutMs <= backfillMsMax;
  return isShort && now + limit.timeoutMs + longestStopMs(limit.graceMs) < kept.until;
}

/** The longest timeout in whole minutes with which a task may still backfill a minute from now. */
export function advisedTimeoutMs(kept: KeptRoom, graceMs: number, now: number): number | undefined {
  const minutes = Math.floor((kept.until - now - longestStopMs(graceMs)) / 60_000) - 1;
  return minutes < 1 ? undefined : Math.min(backfillMsMax, minutes * 60_000);
}

export function keepsLastSlot(kept: KeptRoom, host: Host): boolean {
  return kept.needsSlot && countFreeSlots(host, kept.task.needs) === 1;
}

export interface Outlook {
  /** The attempts whose timeouts make room first, in the order of those. */
  readonly blockers: readonly Occupant[];
  /** The attempts that it may stop once those have ended. */
  readonly victims: readonly Occupant[];
  /** Unix milliseconds. Infinity if a blocker has no deadline, or should have ended by now. */
  readonly startsBy: number;
}

/** What the task waits for on the node that keeps room for it. Undefined if it will never fit. */
export function outlookOf(node: Host, kept: KeptRoom, now: number): Outlook | undefined {
  const { task, canPreempt } = kept;
  const host = beforeStops(node);
  const victims = host.occupants.filter((each) => canPreempt && mayPreempt(task, each));
  const rest = without(host, victims);
  const ending = firstToEnd(rest, task, (each) => deadlineFor(kept, each, now));
  if (ending === undefined) return undefined;
  const emptied = without(rest, ending);
  const blockers = fewestToEnd(emptied, ending, (left) => fits(left, task.needs)).ending;
  const ends = blockers.map((each) => deadlineFor(kept, each) + longestStopMs(each.limit.graceMs));
  const stopMs = Math.max(0, ...victims.map(({ limit }) => longestStopMs(limit.graceMs)));
  const isOverdue = ends.some((end) => end < now);
  return { blockers, victims, startsBy: isOverdue ? Infinity : Math.max(now, ...ends) + stopMs };
}

/** When the attempt times out, or has to make way for the task. Infinity if that is not known. */
export function deadlineFor(kept: KeptRoom, occupant: Occupant, startsAt = Infinity): number {
  const stoppedAt = kept.canPreempt ? makesWayAt(kept.task, occupant) : Infinity;
  return Math.min(timeoutAt(occupant, startsAt), stoppedAt);
}

function timeoutAt({ startedAt, limit }: Occupant, startsAt: number): number {
  return (startedAt ?? startsAt) + limit.timeoutMs;
}

type EndOf = (occupant: Occupant) => number;

/** An attempt leaves when it ends, or when the task may stop it. */
function leavingTimes(task: Claimant, endOf: EndOf): EndOf {
  return (each) => Math.min(makesWayAt(task, each), endOf(each));
}

function roomAt(host: Host, task: Claimant, endOf: EndOf): number | undefined {
  const leavesAt = leavingTimes(task, endOf);
  const ending = firstToEnd(host, task, leavesAt);
  return ending && Math.max(0, ...ending.map(leavesAt));
}

/** The attempts that end until the task fits. Undefined if it would not fit even without any. */
function firstToEnd(host: Host, { needs }: Claimant, endOf: EndOf): Occupant[] | undefined {
  if (fits(host, needs)) return [];
  const byEnd = host.occupants
    .map((occupant) => ({ occupant, end: endOf(occupant) }))
    .toSorted((a, b) => compareData(a.end, b.end))
    .map(({ occupant }) => occupant);
  const isEnough = (count: number): boolean => fits(hostWith(host, byEnd.slice(count)), needs);
  // The first end is often enough, and each try adds up all the other attempts.
  const count = byEnd.length > 0 && isEnough(1) ? 1 : firstPassing(2, byEnd.length + 1, isEnough);
  return count > byEnd.length ? undefined : byEnd.slice(0, count);
}

/** An attempt frees its slot together with its resources, but the task may be unable to use it. */
function needsSlot({ occupants }: Host, task: Claimant, lacking: readonly string[]): boolean {
  const { needs, gang } = task;
  // A single task takes the next free slot. A gang may have to wait for its other nodes.
  if (lacking.length === 0) return gang !== undefined;
  return occupants.some(
    (each) => !(each.slots && suits(each.slots, needs)) && holdsAny(each, lacking),
  );
}

function holdsAny({ reserved }: Occupant, names: readonly string[]): boolean {
  return names.some((name) => amountOf(reserved.amounts, name) > 0);
}
