// Which members a group creates next. @see docs/protocol.md#groups

import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import {
  type Active,
  type GroupOutbox,
  type Launch,
  type Progress,
  stepCodes,
  type Tally,
} from "../spec/progress.ts";
import { hasItemsLeft, hasTooManyFailures, isTornDown, verdictOn, withCode } from "./advance.ts";
import type { Items } from "./items.ts";
import type { StateOf } from "./member-state.ts";
import { isGrowing } from "./pack-tally.ts";
import type { Plan, PlanStep } from "./plan.ts";

/** The shortest queue of an array. It lasts while the next members are being created. */
const windowMin = 64;

/** A step that may create up to `room` members now. */
export interface Opening {
  readonly step: number;
  readonly room: number;
}

/** The members of an earlier round, by their `BLANKET_INDEX`; a step that is no array has 0. */
export type Earlier = ReadonlyMap<
  number,
  { readonly id: string; readonly round: number; readonly isKept: boolean }
>;

/** What becomes of an item of an array that follows another. */
export type Fate = "launch" | "skip" | "wait";

/** Whether a member of an array with `maxParallel` counts against it. */
function holdsPlace(member: Active, stateOf: StateOf): boolean {
  const state = stateOf(member);
  return !("tries" in state) || state.tries <= member[4];
}

/** Gives free places to the members whose retry is due, before any new member gets one. */
export function grantPlaces(progress: Progress, plan: Plan, stateOf: StateOf): Progress {
  const holders = countBy(progress.active.filter((member) => holdsPlace(member, stateOf)));
  const active = progress.active.map((member): Active => {
    const [source, seq, step, position, granted] = member;
    const state = stateOf(member);
    const places = plan[step]?.maxParallel ?? 0;
    const held = holders.get(step) ?? 0;
    if (state.kind !== "waiting" || state.tries <= granted || held >= places) return member;
    holders.set(step, held + 1);
    return [source, seq, step, position, state.tries];
  });
  return { ...progress, active };
}

function countBy(members: readonly Active[]): Map<number, number> {
  const counts = new Map<number, number>();
  for (const [, , step] of members) counts.set(step, (counts.get(step) ?? 0) + 1);
  return counts;
}

/** The steps with members to create. `slotsFor` is the number of workers that can run a step. */
export function openings(
  progress: Progress,
  plan: Plan,
  stateOf: StateOf,
  slotsFor: (step: PlanStep) => number,
): readonly Opening[] {
  const isLimited = ([, , step]: Active): boolean => plan[step]?.maxParallel !== undefined;
  const busy = countBy(
    progress.active.filter((member) =>
      isLimited(member) ? holdsPlace(member, stateOf) : stateOf(member).kind !== "delayed",
    ),
  );
  const ready: (readonly [number, PlanStep])[] = [];
  plan.forEach((step, number) => {
    if (isReady(progress, number, step)) ready.push([number, step]);
  });
  // Arrays share the limit, so that one whose members cannot start does not starve the others.
  const arrays = ready.filter(([, { items }]) => items !== undefined).length;
  const share = Math.floor(activeMax(plan) / Math.max(arrays, 1));
  return ready.flatMap(([number, step]) => {
    const window =
      step.items === undefined
        ? 1
        : Math.min(windowOf(step, slotsFor(step), progress.tallies[number]), share);
    const room = window - (busy.get(number) ?? 0);
    return room > 0 ? { step: number, room } : [];
  });
}

export function activeMax(plan: Plan): number {
  return plan.some(({ pack }) => pack) ? limits.activePacksMax : limits.activeMembersMax;
}

function isReady(progress: Progress, number: number, step: PlanStep): boolean {
  const code = progress.steps[number];
  if (code !== stepCodes.pending) {
    return code === stepCodes.running && hasItemsLeft(progress, number, step);
  }
  const approval = progress.approvals?.[number];
  if (approval !== undefined && approval.answer?.isApproved !== true) return false;
  return verdictOn(step, progress) === "run" && !isTornDown(progress, step);
}

/** With `maxFailures` nothing is queued ahead, or it would start before a failure is counted. */
function windowOf(
  { maxParallel = Infinity, maxFailures, pack }: PlanStep,
  slots: number,
  tally: Tally | undefined,
): number {
  // Packs last longer, and `auto` sizes each from those that have ended.
  const queued = Math.max(pack === undefined ? windowMin : 2, 2 * slots);
  // A pack that is cut later can be larger.
  const isProbing = pack === "auto" && isGrowing(tally);
  const window = maxFailures === undefined && !isProbing ? queued : Math.max(slots, 1);
  return Math.min(window, maxParallel);
}

/**
 * Starts the step if necessary, and takes its next items. `items` is undefined for a single task.
 */
export function takeItems(
  progress: Progress,
  { step, room }: Opening,
  items: Items | undefined,
  earlier: Earlier,
  fateOf: (position: number) => Fate = () => "launch",
): { readonly progress: Progress; readonly positions: readonly number[] } {
  const steps = withCode(progress.steps, step, stepCodes.running);
  if (items === undefined) return { progress: { ...progress, steps }, positions: [0] };
  const tally = progress.tallies[step] ?? firstTally(items.count);
  const positions: number[] = [];
  let { next, skipped = 0 } = tally;
  for (; next < tally.total && positions.length < room; next += 1) {
    const position = positionAt(tally, next);
    if (earlier.get(items.indexAt(position))?.isKept === true) continue;
    const fate = fateOf(position);
    if (fate === "wait") break;
    if (fate === "skip") skipped += 1;
    else positions.push(position);
  }
  const counts = { ...tally, next, ...(skipped > 0 && { skipped }) };
  const tallies = { ...progress.tallies, [step]: counts };
  return { progress: { ...progress, steps, tallies }, positions };
}

export function firstTally(total: number): Tally {
  return { total, next: 0, succeeded: 0, failed: 0, cancelled: 0 };
}

/** The position of the item that has this turn. */
function positionAt({ total, later = [] }: Tally, turn: number): number {
  const others = total - later.length;
  if (turn >= others) return later[turn - others] ?? turn;
  return later.reduce((position, passed) => position + Number(passed <= position), turn);
}

/** The node that proposes a launch, and the voters that the members get. */
export interface Launcher {
  readonly origin: NodeId;
  readonly boot: number;
  readonly voters: readonly NodeId[];
  readonly now: number;
}

/** Replaces the outbox, which must have been delivered, and makes its members active. */
export function withLaunches(
  progress: Progress,
  launches: readonly Launch[],
  { now, ...launcher }: Launcher,
): Progress {
  const { outbox: _delivered, ...rest } = progress;
  const added = launches.flatMap(({ step, seq, positions }) =>
    positions.map((position, offset): Active => [-1, seq + offset, step, position, 0]),
  );
  const used = [...new Set([...progress.active, ...added].map(([source]) => source))];
  const own = [launcher.origin, launcher.boot] as const;
  const pairs = used.map((source) => progress.sources[source] ?? own);
  const sources = [...new Map(pairs.map((pair) => [pair.join("/"), pair])).values()];
  const renumbered = new Map(
    used.map((source, place) => [
      source,
      sources.findIndex(
        ([origin, boot]) => origin === pairs[place]?.[0] && boot === pairs[place][1],
      ),
    ]),
  );
  const active = [...progress.active, ...added].map(([source, ...member]): Active => [
    renumbered.get(source) ?? 0,
    ...member,
  ]);
  if (added.length === 0) return { ...rest, sources, active };
  // Lists and queues are ordered by creation time. Count back, so that few times lie in the future.
  const createdAt = Math.max(progress.launchedAt + 1, progress.startedAt, now - added.length + 1);
  const outbox: GroupOutbox = { ...launcher, createdAt, launches };
  return { ...rest, sources, active, outbox, launchedAt: createdAt + added.length - 1 };
}

/**
 * How a group ends a member. `withdraw` applies only if the member has not started, which its own
 * register decides. `teardown` lets a nested run clean up.
 */
export type Stop = "cancel" | "teardown" | "withdraw";

/** How the member must end, if it must not go on. */
export function stopOf(
  progress: Progress,
  plan: Plan,
  [, , number]: Active,
  isCancelled: boolean,
): Stop | undefined {
  if (isCancelled || progress.gang?.stop !== undefined) return "cancel";
  const [step, tally] = [plan[number], progress.tallies[number]];
  if (step && isTornDown(progress, step)) return "teardown";
  return step && tally && hasTooManyFailures(step, tally) ? "withdraw" : undefined;
}
