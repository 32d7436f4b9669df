import { didYouMean } from "../did-you-mean.ts";
import { formatDuration } from "../duration.ts";
import { BlanketError } from "../errors.ts";
import { formatRate, type PoolRule } from "../spec/pool-rule.ts";
import type { TaskState } from "../task/state.ts";
import type { Shortage } from "./pool.ts";

/** A task that holds a permit or waits for one. */
export interface PoolTaskView {
  readonly id: string;
  /** `type` and `state` are null if the responding node does not have the task yet. */
  readonly type: string | null;
  readonly name: string | null;
  readonly state: TaskState | null;
  readonly node: string | null;
  /** Its value of the variable that `per` names, masked if the name looks like a secret. */
  readonly value: string | null;
}

/** A `[concurrency]` table of a type, or of one of its steps. */
export interface PoolTableView {
  readonly type: string;
  readonly limit: number | null;
  readonly rate: string | null;
  readonly per: string | null;
}

/** A pool as the REST API returns it. */
export interface PoolView {
  readonly name: string;
  /** The limit in force. Null if there is only a rate, or if the pool grants nothing. */
  readonly limit: number | null;
  /** The limit in the types, which `limit` returns to after a reset. */
  readonly declaredLimit: number | null;
  /** Whether `limit` was set with `blanket pool set`. */
  readonly overridden: boolean;
  readonly per: string | null;
  readonly rate: string | null;
  /** The types on the responding node that declare the pool. */
  readonly types: readonly string[];
  readonly tables: readonly PoolTableView[];
  readonly holders: readonly PoolTaskView[];
  /** The number of tasks that lack only a permit, and the first of them. */
  readonly waiting: number;
  readonly waiters: readonly PoolTaskView[];
  /** The paused types that have tasks waiting in the pool. `waiting` does not count those. */
  readonly pausedTypes?: readonly { readonly type: string; readonly waiting: number }[];
  /** Why no permit can be granted or returned now; null if the pool has a quorum. */
  readonly held: string | null;
}

/** The result of pausing or resuming a task type. */
export interface TypePauseView {
  readonly name: string;
  readonly paused: boolean;
  /** False if the type was already in that state. */
  readonly changed: boolean;
  /** The nodes that did not confirm the change. They act on it once they are reachable. */
  readonly unconfirmed: readonly string[];
}

/** Why a task waits for its pool. It names no other task, because restricted tokens see it. */
export function describeShortage(
  rule: PoolRule,
  shortage: Shortage | undefined,
  now: number,
): string {
  const pool = `the pool ${rule.pool}`;
  const part = rule.per === undefined ? "" : ` for its ${rule.per}`;
  switch (shortage?.kind) {
    case "limit":
      return `${pool} is full${part} (${shortage.held} of ${shortage.limit} in use)`;
    case "rate": {
      const inMs = Math.ceil((shortage.nextAt - now) / 1_000) * 1_000;
      const next = inMs > 0 && inMs < Infinity ? `; next start in ${formatDuration(inMs)}` : "";
      return `${pool} has reached its rate${rule.rate ? ` of ${formatRate(rule.rate)}` : ""}${part}${next}`;
    }
    case "size":
      return `${pool} tracks as many running and recently started tasks as one pool can`;
    case "undefined":
      return `${pool} grants no permits until it is given a limit (blanket pool set ${rule.pool} N)`;
    case undefined:
      return `${pool} has not granted it a permit yet`;
  }
}

export function unknownPool(name: string, known: readonly string[]): BlanketError {
  const meant = didYouMean(name, known);
  const advice = meant === undefined ? "run `blanket ls pools`." : `did you mean ${meant}?`;
  const message = `there is no pool ${JSON.stringify(name.slice(0, 80))}; ${advice}`;
  return new BlanketError("POOL_UNKNOWN", message, { name });
}

export function describePausedType(type: string): string {
  return `the task type ${type} is paused (blanket resume type ${type})`;
}
