import type { EventView } from "../core/events/event.ts";
import { followStream } from "./event-stream.ts";
import type { Http } from "./http.ts";

/** Streams cluster events until `signal` aborts. */
export async function* followEvents(
  http: Http,
  types: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<EventView> {
  const query = types === undefined ? "" : `?types=${encodeURIComponent(types)}`;
  const path = `/events${query}`;
  // The payload includes the event's name.
  for await (const { data } of followStream(http, { path, signal })) {
    yield JSON.parse(data) as EventView;
  }
}
