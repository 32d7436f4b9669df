import { readEvents, type ServerEvent } from "../../client/event-reader.ts";

/** A node sends a heartbeat every 15 s. */
const silenceMsMax = 35_000;

/**
 * The server-sent events of a response. `EventSource` cannot send an access token, so this reads
 * the body instead. It ends when the connection closes or falls silent.
 */
export function serverEvents(
  response: Response,
  seenId?: (id: string) => void,
): AsyncGenerator<ServerEvent> {
  return readEvents(chunksOf(response), seenId);
}

async function* chunksOf({ body }: Response): AsyncGenerator<string> {
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  const cancel = (): void => void reader.cancel().catch(() => undefined);
  try {
    for (;;) {
      const timer = setTimeout(cancel, silenceMsMax);
      const { done, value } = await reader.read().finally(() => clearTimeout(timer));
      if (done) return;
      yield value;
    }
  } finally {
    cancel();
  }
}
