import { createParser } from "eventsource-parser";

/** One server-sent event. */
export interface ServerEvent {
  /** Empty if the event has no name. */
  readonly name: string;
  readonly data: string;
  /** The field `loss`, with which a log stream marks missing output. */
  readonly loss?: string;
}

/**
 * Parses server-sent events, dropping an incomplete last event. `seenId` receives the
 * `Last-Event-ID` to resume from, just before the event is yielded.
 */
export async function* readEvents(
  chunks: AsyncIterable<string>,
  seenId: (id: string) => void = () => undefined,
): AsyncGenerator<ServerEvent> {
  // Ids wait in line with the events, so that a reader that stops early resumes without a gap.
  const parsed: (ServerEvent | string)[] = [];
  let loss: string | undefined;
  const parser = createParser({
    onId: (id) => parsed.push(id),
    // The parser reports a field that the standard lacks as an error.
    onError: ({ field, value }) => field === "loss" && (loss = value),
    onEvent({ event = "", data }) {
      parsed.push({ name: event, data, ...(loss && { loss }) });
      loss = undefined;
    },
  });
  for await (const chunk of chunks) {
    parser.feed(chunk);
    for (const each of parsed.splice(0)) {
      if (typeof each === "string") seenId(each);
      else yield each;
    }
  }
}
