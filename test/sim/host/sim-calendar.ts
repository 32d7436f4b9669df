import { timetable } from "../../../src/calendar/calendar.ts";
import { cronTicks } from "../../../src/calendar/cron.ts";
import { fixedZone, instantIn, nominalIn } from "../../../src/calendar/zone.ts";
import type { Calendar } from "../../../src/ports/calendar.ts";

/** A zone whose offset is 0, except on machines with other time zone data. For cron only. */
export const disputedZone = "Atlantic/Reykjavik";

/** Not a multiple of any simulated interval, so a tick's instant shows which data computed it. */
export const disputedOffsetMs = 7_000;

export function createSimCalendar(hasOtherZoneData: boolean): Calendar {
  const zone = fixedZone(disputedZone, hasOtherZoneData ? disputedOffsetMs : 0);
  return {
    timetable(timing) {
      if (timing.timezone !== disputedZone) return timetable(timing);
      return {
        ...cronTicks(timing, zone),
        nominal: (instant) => nominalIn(zone, instant),
        instant: (nominal) => instantIn(zone, nominal),
      };
    },
  };
}
