import { BlanketError } from "../../core/errors.ts";
import { type LogFinding } from "../../core/log/search.ts";
import { endpoint } from "../api/endpoint.ts";
import { readEvents } from "../event-reader.ts";
import type { Http } from "../http.ts";
import { type LogOptions } from "../log.ts";

export type SearchOptions = Partial<Pick<LogOptions, "stream" | "attempt" | "item" | "signal">>;

export async function* findInLog(
  http: Http,
  id: string,
  text: string,
  { stream = "both", attempt, item, signal }: SearchOptions = {},
): AsyncGenerator<LogFinding> {
  const request = endpoint("GET /task/:id/log/search", { id, text, stream, attempt, item });
  const answer = await http.open({ ...request, signal });
  yield* findingsOf(answer.setEncoding("utf8"));
}

async function* findingsOf(answer: AsyncIterable<string>): AsyncGenerator<LogFinding> {
  let isComplete = false;
  let cause: unknown;
  try {
    for await (const { name, data } of readEvents(answer)) {
      if (name === "match" || name === "cut" || name === "loss")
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
