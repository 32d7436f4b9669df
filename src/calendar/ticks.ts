import type { Zone } from "./zone.ts";

/** One form of `when`, parsed. */
export interface Ticks {
  /** The wall clock that the ticks follow. It is UTC if they do not depend on a zone. */
  readonly zone: Zone;
  /** The first tick strictly after `after`, which is a whole number of milliseconds. */
  readonly next: (after: number) => number | undefined;
  readonly describe: () => string;
}
