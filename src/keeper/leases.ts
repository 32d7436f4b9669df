import { uptime } from "node:os";

import { extendedLease } from "../contract/keeper/protocol.ts";
import { setLongTimeout, nothing } from "./timer.ts";

/** Something that may live until a time, in milliseconds since the kernel started, or for ever. */
interface Leased {
  leaseUntilMs: number | undefined;
}

/** Sees to it that nothing outlives its lease, whether a daemon lives or not. */
export interface Leases<T extends Leased> {
  isOver(leaseUntilMs: number | undefined): boolean;
  /** From now on it is watched, as long as it is there. */
  keep(one: T): void;
  /** Lets it live until then. A lease that is over stays so, even where nobody has noticed yet. */
  extend(one: T, untilMs: number): void;
}

/**
 * Timers stand still while the machine sleeps, and so does what is leased. The clock that does not
 * is read this often: that long a run may go on after its lease, or after the machine woke up.
 */
const lookMs = 100;

/** Calls `lapsed` with those of `all()` whose lease is over, at each look until they are gone. */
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

  function diagnoseDisconnect(delayMs: number): void {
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
      if (!isLooking) diagnoseDisconnect(lookMs);
      if (one.leaseUntilMs <= now) over.push(one);
    }
    if (over.length > 0) lapsed(over);
  }

  function keep({ leaseUntilMs }: T): void {
    if (isOver(leaseUntilMs)) diagnoseDisconnect(0);
    else if (leaseUntilMs !== undefined && !isLooking) diagnoseDisconnect(lookMs);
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
