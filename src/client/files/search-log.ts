import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { logStreams } from "../../core/log/live.ts";
import { type LogFinding, searchLog } from "../../core/log/search.ts";
import { endpoint } from "../api/endpoint.ts";
import { readEvents } from "../event-reader.ts";
import type { Http } from "../http.ts";
import { type LogOptions, readOutput } from "../log.ts";

export type SearchOptions = Partial<Pick<LogOptions, "stream" | "attempt" | "item" | "signal">>;

export async function* findInLog(
  http: Http,
  id: string,
  text: string,
  { stream = "both", attempt, item, signal }: SearchOptions = {},
): AsyncGenerator<LogFinding> {
  const request = endpoint("GET /task/:id/log/search", { id, text, stream, attempt, item });
  const answer = await http.open({ ...request, signal }).catch(undefinedIf("ROUTE_UNKNOWN"));
  if (answer !== undefined) return yield* findingsOf(answer.setEncoding("utf8"));
  // A node before 0.3.0 can only send the whole log.
  for (const one of stream === "both" ? logStreams : [stream]) {
    const parts = readOutput(http, id, { stream: one, attempt, signal, follow: false });
    for await (const batch of searchLog(parts, one, text)) yield* batch;
  }
}

async function* findingsOf(answer: AsyncIterable<string>): AsyncGenerator<LogFinding> {
  let isComplete = false;
  let cause: unknown;
  try {
    for await (const { name, data } of readEvents(answer)) {
      if (name === "match" || name === "cut")
        yield { ...JSON.parse(data), kind: name } as LogFinding;
      isComplete ||= name === "end";
    }
  } catch (error) {
    cause = error;
  }
  if (isComplete) return;
  const message = "the search broke off before the end of the log; try again.";
  throw new BlanketError("DOWNLOAD_FAILED", message, {}, cause);
}
