// How long a failing receiver is left alone. Only one message then probes it, however many wait.
// Times are monotonic. @see docs/notifications-reference.md#when-a-receiver-fails

import { type Backoff, backoffMs } from "../backoff.ts";
import { limits } from "../limits.ts";

/**
 * A `busy` receiver has answered "not now". One that has `refused` will do so again until somebody
 * corrects something, and may ban an address that keeps asking.
 */
export type FailureKind = "unreachable" | "busy" | "refused";

export interface Failure {
  readonly kind: FailureKind;
  /** The wait that the receiver has asked for, or 0. */
  readonly retryAfterMs: number;
  /** The message has failed before, or has reached others. So the fault may be its own. */
  readonly isRepeat: boolean;
  /** The sender's place among the nodes that have the channel, from 0. */
  readonly turn: number;
  /** Shortens the longest pause, for messages that expire sooner. */
  readonly pauseMsMax: number;
}

/** A receiver has one from its first failure until it accepts a message. */
export interface Pause {
  /** The failures so far that waiting can cure, and the others. */
  readonly failures: number;
  readonly refusals: number;
  /** When a message may be tried that has failed before, and when one that has not. */
  readonly repeatAt: number;
  readonly newAt: number;
}

export const noPause: Pause = { failures: 0, refusals: 0, repeatAt: 0, newAt: 0 };

const backoffs: Readonly<Record<FailureKind, Backoff>> = {
  unreachable: { first: 1_000, max: limits.messageRetryMsMax },
  // Pushover asks for 5 s after a server error, and ntfy allows one request in that time.
  busy: { first: 5_000, max: limits.messageRetryMsMax },
  // Mail servers commonly ban an address after three failed logins in ten minutes.
  refused: { first: 300_000, max: limits.channelPauseMsMax },
};

/** A repeat does not hold back new messages, or one bad message would delay every alert. */
export function afterFailure(pause: Pause, failure: Failure, now: number): Pause {
  const { kind, retryAfterMs, isRepeat } = failure;
  const isRefusal = kind === "refused";
  const endsAt = now + Math.max(retryAfterMs, pauseMs(pause, failure));
  return {
    failures: pause.failures + Number(!isRefusal),
    refusals: pause.refusals + Number(isRefusal),
    repeatAt: endsAt,
    newAt: isRepeat ? now + retryAfterMs : endsAt,
  };
}

function pauseMs({ failures, refusals }: Pause, failure: Failure): number {
  const { kind, retryAfterMs, turn, pauseMsMax } = failure;
  // Later nodes wait longer, because they often share the first one's settings and its address.
  if (kind === "refused") return Math.min(backoffMs(backoffs.refused, refusals + turn), pauseMsMax);
  // A receiver that names its wait needs no guess, unless that wait keeps being too short.
  return backoffMs(backoffs[retryAfterMs > 0 ? "unreachable" : kind], failures);
}

export function nextTryAt({ repeatAt, newAt }: Pause, isRepeat: boolean): number {
  return isRepeat ? repeatAt : newAt;
}
