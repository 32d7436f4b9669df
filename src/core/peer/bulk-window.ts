/** The data in flight on a link's bulk streams, in bytes. */
export const windowBytes = {
  /** 130 ms at 1 Mbit/s. Smaller windows would mostly carry headers. */
  min: 16 * 1024,
  /** Twice what TCP starts with, so that TCP sets the pace of a new transfer. */
  first: 32 * 1024,
  /** 1 Gbit/s with a round trip of 130 ms. */
  max: 16 * 1024 * 1024,
} as const;

/** How long bulk data may delay a control message on a short link. */
export const queueMsMin = 60;

/** A ping that was sent behind bulk data. Its reply proves that the data has arrived. */
export interface WindowSample {
  readonly inFlightBytes: number;
  readonly roundTripMs: number;
}

/**
 * The round trip to aim for during a transfer, given that of the empty link. A long link may
 * double it, because TCP needs that much queued to speed up and to recover from losses.
 */
export function targetRoundTripMs(baseMs: number): number {
  return baseMs + Math.max(queueMsMin, baseMs);
}

/**
 * Sizes the window as the measured rate times the target round trip. It grows to at most twice
 * what was in flight, because a short burst can pass a link faster than its sustained rate.
 */
export function nextWindow(
  window: number,
  { inFlightBytes, roundTripMs }: WindowSample,
  targetMs: number,
): number {
  const fitting = inFlightBytes * Math.min(2, targetMs / roundTripMs);
  // A sender that had little to send has learned nothing about the link's limit.
  const next = roundTripMs > targetMs ? Math.min(window, fitting) : Math.max(window, fitting);
  return Math.round(Math.min(windowBytes.max, Math.max(windowBytes.min, next)));
}
