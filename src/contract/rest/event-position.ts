import type { EventPosition, HeardFrom } from "../../core/events/position.ts";

/**
 * The id of an event: `NODE.BOOT.NUMBER` for each node that can go on from there, with `~` between
 * them. Readers hand it back as it is; what its parts mean is between nodes.
 */
export function formatEventPosition(position: EventPosition): string {
  return position.map(({ node, boot, number }) => `${node}.${boot}.${number}`).join("~");
}

/**
 * Reads an id of {@link formatEventPosition}, as `Last-Event-ID` brings it; undefined if it is
 * none.
 */
export function parseEventPosition(text: string): EventPosition | undefined {
  const parts = text.trim().split("~").map(parsePart);
  return parts.every((part) => part !== undefined) ? parts : undefined;
}

function parsePart(text: string): HeardFrom | undefined {
  const match = /^([A-Za-z0-9]{1,8})\.(\d{1,15})\.(\d{1,15})$/.exec(text);
  const [, node, boot, number] = match ?? [];
  return node === undefined ? undefined : { node, boot: Number(boot), number: Number(number) };
}
