// One change of a pool: return permits, count starts and grant permits.

import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { TaskRecord } from "../record/record.ts";
import { carried, type MovedValue, type Value } from "../register/value.ts";
import type { PoolRule } from "../spec/pool-rule.ts";
import { addPermit, type Permit, type Pool, shortageOf, type Starts, sumUp } from "./pool.ts";

/**
 * What a task's record says about its permit. The record may be outdated, so only `spent` and
 * `void`, which no later decision can undo, end a permit.
 */
export type PermitState =
  /** This node has no record of the task, or an older one than the permit is for. */
  | "unknown"
  | "unclaimed"
  | "claimed"
  | "started"
  /** The attempt was closed as skipped while its node was away, and may still be running there. */
  | "abandoned"
  /** The attempt is over. */
  | "spent"
  /** The attempt can never be claimed with this permit. */
  | "void";

export function permitState(permit: Permit, record: TaskRecord | undefined): PermitState {
  const [, createdAt, attempt] = permit;
  if (record === undefined || record.createdAt < createdAt) return "unknown";
  // An operator who gives a task up accepts that it may still be running.
  if (record.createdAt > createdAt || record.forced || record.removed) return "spent";
  const decided = record.decided.value;
  const value = carried(decided);
  // A run holds its permit from the change that begins a round until the round ends.
  const hasBegun = value.n + 1 === attempt && record.decided.spec.progress?.round === value.n;
  if (hasBegun) return value.phase === "CLOSED" ? "spent" : "started";
  return value.n < attempt ? beforeClaim(permit, value) : afterClaim(permit, value, record);
}

type Current = Exclude<Value, MovedValue>;

function beforeClaim([, , attempt, revision]: Permit, value: Current): PermitState {
  if (value.phase === "CLOSED" || value.rev > revision) return "void";
  const isNext = value.phase === "OPEN" && value.n + 1 === attempt && value.rev === revision;
  return isNext ? "unclaimed" : "unknown";
}

/** The revision says nothing here, because it can rise while the attempt runs. */
function afterClaim([, , attempt]: Permit, value: Current, record: TaskRecord): PermitState {
  if (value.n > attempt || value.phase === "OPEN") return "spent";
  if (value.phase === "CLAIMED") return attempt in record.started ? "started" : "claimed";
  return value.why === "skipped" && !(attempt in record.late) ? "abandoned" : "spent";
}

/** An open task that lacks only a permit. */
export interface Applicant {
  readonly id: TaskId;
  readonly createdAt: number;
  readonly attempt: number;
  readonly revision: number;
  readonly lane: string;
  readonly rule: PoolRule;
}

/** Starts within this fraction of a period share an entry, which lowers a rate by as much. */
const entriesPerPeriod = 64;
/** An entry that ends this much later than it could came from a clock that has been corrected. */
const clockOffMsMax = 30_000;

/**
 * Removes the permits that have ended, and moves the starts that were seen into `starts`. Returns
 * the same object if nothing changes. `now` is the latest time that it can be.
 */
export function settle(
  pool: Pool,
  stateOf: (permit: Permit) => PermitState,
  now: number,
  isOver: (entry: Starts) => boolean,
): Pool {
  const permits: Permit[] = [];
  const starts = pool.starts.flatMap((entry): Starts[] => {
    const [lane, until, count, periodMs] = entry;
    if (isOver(entry)) return [];
    const latest = endOf(now, periodMs);
    return [until > latest + clockOffMsMax ? [lane, latest, count, periodMs] : entry];
  });
  for (const permit of pool.permits) {
    const [task, createdAt, attempt, revision, lane, limit, periodMs] = permit;
    const state = stateOf(permit);
    const isCounted = periodMs > 0 && (state === "started" || state === "spent");
    if (isCounted) countStart(starts, lane, endOf(now, periodMs), periodMs);
    if (state === "spent" || state === "void") continue;
    permits.push(isCounted ? [task, createdAt, attempt, revision, lane, limit, 0] : permit);
  }
  const isSame = hasSameItems(permits, pool.permits) && hasSameItems(starts, pool.starts);
  return isSame ? pool : { ...pool, permits, starts };
}

function endOf(now: number, periodMs: number): number {
  const grainMs = Math.ceil(periodMs / entriesPerPeriod);
  return Math.ceil((now + periodMs) / grainMs) * grainMs;
}

function countStart(starts: Starts[], lane: string, until: number, periodMs: number): void {
  const index = starts.findLastIndex(([ofLane, ofUntil]) => ofLane === lane && ofUntil === until);
  const [, , count = 0, longestMs = 0] = starts[index] ?? [];
  starts[index < 0 ? starts.length : index] = [
    lane,
    until,
    count + 1,
    Math.max(periodMs, longestMs),
  ];
}

function hasSameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}

/**
 * Grants permits in the order of `applicants`. One that must wait holds up the rest of its lane, or
 * tasks with a larger limit would starve it. Returns the same object if nothing is granted.
 */
export function grant(pool: Pool, applicants: readonly Applicant[]): Pool {
  const use = sumUp(pool);
  const granted: Permit[] = [];
  const blocked = new Set<string>();
  for (const { id, createdAt, attempt, revision, lane, rule } of applicants) {
    if (use.permits.has(id) || blocked.has(lane)) continue;
    const shortage = shortageOf(pool, use, rule, lane);
    if (shortage !== undefined) {
      if (shortage.kind !== "undefined") blocked.add(lane);
      continue;
    }
    // An imported spec has not been through the parser.
    const limit = Math.min(rule.limit ?? 0, limits.poolLimitMax);
    const periodMs = Math.min(rule.rate?.periodMs ?? 0, limits.ratePeriodMsMax);
    const permit: Permit = [id, createdAt, attempt, revision, lane, limit, periodMs];
    addPermit(use, permit);
    granted.push(permit);
  }
  return granted.length === 0 ? pool : { ...pool, permits: [...pool.permits, ...granted] };
}
