import type { FastifyInstance } from "fastify";

import { parseEventNames } from "../../../contract/rest/event-names.ts";
import { formatEventPosition, parseEventPosition } from "../../../contract/rest/event-position.ts";
import { followEvents } from "../../../contract/routes/events.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { EventPosition } from "../../../core/events/position.ts";
import type { EventItem, EventControl } from "../../../ports/control/events.ts";
import { formatEvent, sendEvents } from "../event-stream.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";

export function serveEvents(
  app: FastifyInstance,
  { control, holds }: RouteDeps<EventControl>,
): void {
  serve(app, followEvents, async (request, reply) => {
    const { query, headers } = request;
    const names = parseEventNames(query.types);
    const behind = positionIn(headers["last-event-id"]);
    const hold = holds.hold(reply);
    try {
      const events = await controlFor(request, control).events(names, behind, hold.signal);
      return sendEvents(reply, hold, formatted(events));
    } catch (error) {
      hold.release();
      throw error;
    }
  });
}

async function* formatted(events: AsyncIterable<EventItem>): AsyncGenerator<string> {
  for await (const item of events) yield formatItem(item);
}

/** An idle item is an id without data: browsers record the id but dispatch no event. */
function formatItem(item: EventItem): string {
  const id = formatEventPosition(item.position);
  if (item.kind === "idle") return `id: ${id}\n\n`;
  return formatEvent({ name: item.event.event, id, data: JSON.stringify(item.event) });
}

function positionIn(header: string | string[] | undefined): EventPosition | undefined {
  if (header === undefined || header === "") return undefined;
  const position = parseEventPosition(String(header));
  if (position !== undefined) return position;
  throw new BlanketError(
    "QUERY_INVALID",
    "Last-Event-ID is not a valid event id; send an id exactly as received, or omit the header to get only new events.",
    { field: "Last-Event-ID" },
  );
}
