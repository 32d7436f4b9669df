import type { EventView, EventName } from "../../core/events/event.ts";
import type { EventPosition } from "../../core/events/position.ts";

/** An item of the event stream. A reader can resume from its `position` on any node. */
export type EventItem =
  | { readonly kind: "event"; readonly event: EventView; readonly position: EventPosition }
  /** Sent when there are no events, to keep the connection open and the position current. */
  | { readonly kind: "idle"; readonly position: EventPosition };

/** Streams cluster events. */
export interface EventControl {
  /**
   * Streams events from now, or from `after`, until `signal` aborts. A task's events arrive in
   * order, and its end is reported at least once. A `gap` event means that events may be missing.
   * @throws STREAMS_TOO_MANY
   */
  events(
    names: ReadonlySet<EventName>,
    after: EventPosition | undefined,
    signal: AbortSignal,
  ): Promise<AsyncIterable<EventItem>>;
}
