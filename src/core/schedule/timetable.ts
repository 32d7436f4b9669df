/** When a schedule is due. */
export type Timing = {
  /** A cron expression, a macro such as `@always`, `@every …`, `@at …`, or an ISO 8601 repeat. */
  readonly when: string;
  /** An IANA name. */
  readonly timezone: string;
  /** The schedule's name, from which `H` and `?` are derived. */
  readonly seed: string;
  /** `@every` ticks at this time, and at each whole interval before and after it. Unix ms. */
  readonly anchor: number;
};

/**
 * A tick as a wall clock shows it. Unlike an instant, it means the same tick on nodes whose time
 * zone data differs.
 */
export type NominalTime = {
  /** The local date and time in milliseconds, as if it were UTC. */
  readonly wall: number;
  /** The second of two instants with this wall time, after the clocks were set back. */
  readonly isRepeat?: true;
};

/** The ticks of one timing. Instants are Unix milliseconds. */
export interface Timetable {
  /** The first tick strictly after `after`; undefined if there is none. */
  next(after: number): number | undefined;
  /** Works for any instant. If the timing does not depend on the zone, `wall` is the instant. */
  nominal(instant: number): NominalTime;
  /** The inverse of `nominal`. A skipped wall time gives the instant of the clock change. */
  instant(nominal: NominalTime): number;
  /** In words, such as "at 02:30 every day". */
  describe(): string;
}
