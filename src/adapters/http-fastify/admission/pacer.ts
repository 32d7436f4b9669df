import type { Clock } from "../../../ports/clock.ts";
import { createTurnGate } from "./turn-gate.ts";
import { createWindow } from "./window.ts";

/** Runs `create` once it has a slot. Slots are given in the order of the calls. */
export type Pace = <T>(create: () => Promise<T>) => Promise<T>;

/**
 * A submission loses its slot after this long. It is then waiting for something other than CPU,
 * such as the copy of a large upload, and must not block the others.
 */
const slotMsMax = 1_000;
const startsPerTurn = { min: 8, max: 64 };

interface Slot {
  readonly takenAt: number;
}

/**
 * Bounds the tasks that all requests together create at once, so that voters respond in time. A
 * slot is reused only in a later turn of the event loop, so reads, votes and probes run in between,
 * even if every submission is rejected without any I/O.
 */
export function createPacer(clock: Clock): Pace {
  const window = createWindow();
  const gate = createTurnGate(clock, startsPerTurn);
  /** Oldest first. */
  const taken = new Set<Slot>();
  const ended: Slot[] = [];
  const waiting: ((slot: Slot) => void)[] = [];
  let cancelTimer: (() => void) | undefined;

  function take(): Slot {
    const slot = { takenAt: clock.monotonic() };
    taken.add(slot);
    return slot;
  }

  function refill(): void {
    for (const slot of ended.splice(0)) taken.delete(slot);
    const now = clock.monotonic();
    for (const slot of taken) {
      if (now - slot.takenAt < slotMsMax) break;
      taken.delete(slot);
    }
    const free = Math.max(0, window.size(now) - taken.size);
    for (const start of waiting.splice(0, free)) start(take());
    cancelTimer?.();
    cancelTimer = waiting.length > 0 ? clock.after(slotMsMax, refill) : undefined;
  }

  function nextFree(): Promise<Slot> {
    cancelTimer ??= clock.after(slotMsMax, refill);
    return new Promise((resolve) => waiting.push(resolve));
  }

  return async (create) => {
    const isFree = waiting.length === 0 && taken.size < window.size(clock.monotonic());
    const slot = isFree ? take() : await nextFree();
    try {
      await gate();
      const created = await create();
      window.onCreated(slot.takenAt, clock.monotonic());
      return created;
    } finally {
      if (ended.push(slot) === 1) setImmediate(refill);
    }
  };
}
