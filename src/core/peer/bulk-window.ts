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

/** A lost packet delays replies briefly. Only a queue keeps them late for this many targets. */
const lateTargets = 3;

export interface BulkWindow {
  readonly bytes: number;
  /** Set while replies miss the target: since when, and the largest window that one supports. */
  readonly late?: { readonly since: number; readonly best: number };
}

/** A ping that was sent behind bulk data. Its reply proves that the data has arrived. */
export interface WindowSample {
  /** When the reply arrived, in monotonic milliseconds. */
  readonly at: number;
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
  window: BulkWindow,
  { at, inFlightBytes, roundTripMs }: WindowSample,
  targetMs: number,
): BulkWindow {
  const fitting = inFlightBytes * Math.min(2, targetMs / roundTripMs);
  // A sender that had little to send has learned nothing about the link's limit.
  if (roundTripMs <= targetMs) return { bytes: bounded(Math.max(window.bytes, fitting)) };
  const since = window.late?.since ?? at;
  const best = Math.max(fitting, window.late?.best ?? 0);
  if (at - since < lateTargets * targetMs) return { bytes: window.bytes, late: { since, best } };
  return { bytes: bounded(Math.min(window.bytes, best)) };
}

function bounded(bytes: number): number {
  return Math.round(Math.min(windowBytes.max, Math.max(windowBytes.min, bytes)));
}
