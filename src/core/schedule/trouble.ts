// Whether a schedule's ticks start. @see docs/schedules.md#when-a-tick-does-not-start

export const troubleCauses = [
  "quorum",
  "clock",
  "waiting",
  "overlap",
  "refused",
  "missed",
] as const;

/** Why a schedule's ticks do not start. */
export interface Trouble {
  readonly cause: (typeof troubleCauses)[number];
  readonly reason: string;
  /** The first tick that it affects. */
  readonly tick: number;
}

/** How long a tick may wait before that is reported. */
export const startGraceMs = 30_000;

/** A run that keeps ticks from starting is hung once it is older than this. */
export function hungAfterMs(successDurationsMs: readonly number[]): number {
  return Math.max(45_000, 1.5 * Math.max(...successDurationsMs));
}

/** What one node has seen of a schedule, and whom it must tell. */
export interface Watch {
  readonly to: readonly string[];
  /** The latest trouble. It stays when that is over, so that a short one is still reported. */
  readonly alarm?: Trouble & {
    readonly since: number;
    /** When the schedule had last worked. All trouble after that time is one message. */
    readonly workedAt: number;
  };
  /** The time of the latest success, unless there is trouble or no recovery is to be sent. */
  readonly recoveredAt?: number;
}
