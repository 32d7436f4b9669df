// A node that lacks CPU time cannot tell a late response from its own late reading of it. Retries
// and reconnects would add to its load, so it waits longer (docs/protocol.md#overload).

/** Measures how far a process is behind, from the delays of its timers. Times are monotonic. */
export interface LagMeter {
  fired(dueAt: number, now: number): void;
  /** The third longest of the recent delays, less a normal one. One or two stalls are no lag. */
  lagMs(now: number): number;
}

const normalDelayMs = 100;
const delaysMin = 3;
/** A delay counts for this long, and a long one up to three times as long. */
const recentMs = 15_000;

export function createLagMeter(): LagMeter {
  /** Longest first. */
  let delays: readonly { readonly ms: number; readonly until: number }[] = [];
  let stalledUntil = Number.NEGATIVE_INFINITY;
  const recent = (now: number) => delays.filter(({ until }) => until > now);
  return {
    fired(dueAt, now) {
      // One stall delays many timers, and counts once.
      const ms = now - Math.max(dueAt, stalledUntil) - normalDelayMs;
      if (ms <= 0) return;
      stalledUntil = now;
      const until = now + recentMs + 2 * Math.min(ms, recentMs);
      delays = [...recent(now), { ms, until }].toSorted((a, b) => b.ms - a.ms);
    },
    lagMs(now) {
      if (delays.length >= delaysMin) delays = recent(now);
      return delays[delaysMin - 1]?.ms ?? 0;
    },
  };
}

/** Part of the Clock port. */
export interface Lagging {
  lagMs?(): number;
}

export function lagOf(clock: Lagging): number {
  return clock.lagMs?.() ?? 0;
}

/** A slow node also puts off work that can wait. */
export function isSlow(clock: Lagging): boolean {
  return lagOf(clock) > normalDelayMs;
}

/** An exchange takes many turns of the event loop on each side, and each turn may be late. */
const lagsPerGrace = 30;
/** Even a node that stays slow must notice a failure. */
const graceMsMax = 60_000;

/** How much longer a node with this lag waits for a peer. */
export function graceMs(lagMs: number): number {
  return Math.min(graceMsMax, Math.ceil(lagsPerGrace * lagMs));
}

/** Like `clock.after`, but adds the grace that applies at the end, up to `extraMsMax`. */
export function afterGrace(
  clock: Lagging & { after(delayMs: number, act: () => void): () => void },
  delayMs: number,
  act: () => void,
  extraMsMax: number = graceMsMax,
): () => void {
  let grantedMs = 0;
  function expire(): void {
    const moreMs = Math.min(extraMsMax, graceMs(lagOf(clock))) - grantedMs;
    if (moreMs <= 0) return act();
    grantedMs += moreMs;
    cancel = clock.after(moreMs, expire);
  }
  let cancel = clock.after(delayMs, expire);
  return () => cancel();
}
