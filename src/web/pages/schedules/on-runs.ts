import type { EventView } from "../../../core/events/event.ts";

/** For `on`: an event does not name its schedule, but a run is never the member of a group. */
export function onRuns(event: EventView): boolean {
  return "parent" in event && event.parent === null;
}
