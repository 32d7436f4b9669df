import type { EventPosition, HeardFrom } from "../../core/events/position.ts";

/**
 * Formats an event id: `NODE.BOOT.NUMBER` for each node that can resume the stream from there,
 * joined by `~`. The id is opaque to clients.
 */
export function formatEventPosition(position: EventPosition): string {
  return position.map(({ node, boot, number }) => `${node}.${boot}.${number}`).join("~");
}

/** Parses a `Last-Event-ID` header. Returns undefined if it is malformed. */
export function parseEventPosition(text: string): EventPosition | undefined {
  const parts = text.trim().split("~").map(parsePart);
  return parts.every((part) => part !== undefined) ? parts : undefined;
}

function parsePart(text: string): HeardFrom | undefined {
  const match = /^([A-Za-z0-9]{1,8})\.(\d{1,15})\.(\d{1,15})$/.exec(text);
  const [, node, boot, number] = match ?? [];
  return node === undefined ? undefined : { node, boot: Number(boot), number: Number(number) };
}
