import type { EventView } from "../core/events/event.ts";
import { limits } from "../core/limits.ts";
import { endpoint } from "./api/endpoint.ts";
import { followStream } from "./event-stream.ts";
import type { Http } from "./http.ts";

/** Streams cluster events until `signal` aborts. */
export async function* followEvents(
  http: Http,
  types: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<EventView> {
  const { path } = endpoint("GET /events", { types });
  const repeats = http.urls.length > 1 ? createRepeats() : undefined;
  for await (const { data } of followStream(http, {
    path,
    signal,
    onResume: () => repeats?.expect(),
  })) {
    // The payload includes the event's name.
    const event = JSON.parse(data) as EventView;
    if (repeats?.has(event) !== true) yield event;
  }
}

/** Two nodes report the same change within this time, if they are connected. */
const sameChangeMs = 2_000;

/**
 * The next node resumes from a position that is a little behind, and so repeats some events. If in
 * doubt, an event is passed on.
 */
function createRepeats() {
  let recent: EventView[] = [];
  const expected = new Map<string, number[]>();
  return {
    expect(): void {
      expected.clear();
      for (const event of recent) {
        const content = contentOf(event);
        const times = expected.get(content) ?? [];
        times.push(Date.parse(event.at));
        expected.set(content, times);
      }
    },
    has(event: EventView): boolean {
      // Other events can have the same content twice within moments, such as a second pause.
      if (!["task:created", "task:ended", "task:removed"].includes(event.event)) return false;
      const times = expected.get(contentOf(event)) ?? [];
      const index = times.findIndex((at) => Math.abs(at - Date.parse(event.at)) <= sameChangeMs);
      if (index >= 0) times.splice(index, 1);
      else if (recent.push(event) > 2 * limits.eventsMax) recent = recent.slice(-limits.eventsMax);
      return index >= 0;
    },
  };
}

/** Nodes first see a new task in different states. */
function contentOf(event: EventView): string {
  return event.event === "task:created" ? event.id : JSON.stringify({ ...event, at: undefined });
}
