import { uptime } from "node:os";

import { extendedLease } from "../contract/keeper/protocol.ts";
import { setLongTimeout, nothing } from "./timer.ts";

/** `leaseUntilMs` is in milliseconds since boot. Undefined means no lease. */
interface Leased {
  leaseUntilMs: number | undefined;
}

/** Enforces leases, with or without a connected daemon. */
export interface Leases<T extends Leased> {
  isOver(leaseUntilMs: number | undefined): boolean;
  /** Watches the lease for as long as `all()` includes it. */
  keep(one: T): void;
  /** An expired lease cannot be extended, even if the expiry has not been acted on yet. */
  extend(one: T, untilMs: number): void;
}

/**
 * Timers stop during suspend, so poll the boot clock, which does not. A run can outlive its lease,
 * or a resume, by up to this long.
 */
const lookMs = 100;

/** Calls `lapsed` with the expired members of `all()` at every check until they are gone. */
export function createLeases<T extends Leased>(
  all: () => Iterable<T>,
  lapsed: (ones: readonly T[]) => void,
  sinceBootMs = (): number => uptime() * 1_000,
): Leases<T> {
  let isLooking = false;
  let cancel = nothing;

  function isOver(leaseUntilMs: number | undefined): boolean {
    return leaseUntilMs !== undefined && leaseUntilMs <= sinceBootMs();
  }

  function scheduleCheck(delayMs: number): void {
    isLooking = true;
    cancel();
    cancel = setLongTimeout(delayMs, look);
  }

  function look(): void {
    isLooking = false;
    const now = sinceBootMs();
    const over: T[] = [];
    for (const one of all()) {
      if (one.leaseUntilMs === undefined) continue;
      if (!isLooking) scheduleCheck(lookMs);
      if (one.leaseUntilMs <= now) over.push(one);
    }
    if (over.length > 0) lapsed(over);
  }

  function keep({ leaseUntilMs }: T): void {
    if (isOver(leaseUntilMs)) scheduleCheck(0);
    else if (leaseUntilMs !== undefined && !isLooking) scheduleCheck(lookMs);
  }

  return {
    isOver,
    keep,
    extend(one, untilMs) {
      if (!isOver(one.leaseUntilMs)) one.leaseUntilMs = extendedLease(one.leaseUntilMs, untilMs);
      keep(one);
    },
  };
}
