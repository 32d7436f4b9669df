import type { EventView, EventName } from "../../core/events/event.ts";
import type { EventPosition } from "../../core/events/position.ts";

/** What a reader of events gets; `position` is where one that has it goes on, on any node. */
export type EventItem =
  | { readonly kind: "event"; readonly event: EventView; readonly position: EventPosition }
  /** Nothing to tell for a while: keeps connection and position alive. */
  | { readonly kind: "idle"; readonly position: EventPosition };

/** Streams cluster events. */
export interface EventControl {
  /**
   * What happens in the cluster from now on, or behind a position. That a task has ended is told at
   * least once, and what is told of one task comes in order; where anything may be missing a `gap`
   * says so. Ends when `signal` aborts. @throws STREAMS_TOO_MANY
   */
  events(
    names: ReadonlySet<EventName>,
    behind: EventPosition | undefined,
    signal: AbortSignal,
  ): Promise<AsyncIterable<EventItem>>;
}
