import type { LogChoice } from "../contract/rest/log-position.ts";
import { BlanketError } from "../core/errors.ts";
import type { LogOrder } from "../core/log/order.ts";
import type { TaskState } from "../core/task/state.ts";
import { readEvents, type ServerEvent } from "./event-reader.ts";
import { followStream } from "./event-stream.ts";
import type { Http } from "./http.ts";

export type LogItem =
  /** `text` excludes the line terminator. */
  | { readonly kind: "line"; readonly stream: "stdout" | "stderr"; readonly text: string }
  | { readonly kind: "end"; readonly state: TaskState };

export interface LogOptions {
  readonly stream: LogChoice;
  readonly attempt?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The lines of a task's log until the task has ended. */
export async function* followLog(
  http: Http,
  id: string,
  options: LogOptions,
): AsyncGenerator<LogItem> {
  const { stream, signal } = options;
  for await (const event of followStream(http, { path: logPath(id, options, true), signal })) {
    const item = logItem(event, stream);
    yield item;
    if (item.kind === "end") return;
  }
}

/** The lines that are there now. */
export async function* logLines(
  http: Http,
  id: string,
  options: LogOptions,
): AsyncGenerator<LogItem> {
  const answer = await http.open({
    method: "GET",
    path: logPath(id, options, false),
    signal: options.signal,
  });
  for await (const event of readEvents(answer.setEncoding("utf8")))
    yield logItem(event, options.stream);
}

/** Returns how stdout and stderr interleave, or [] if the node is too old to report it. */
export async function logOrder(http: Http, id: string, attempt?: number): Promise<LogOrder> {
  const query = attempt === undefined ? "" : `?attempt=${attempt}`;
  const path = `/task/${encodeURIComponent(id)}/log/order${query}`;
  try {
    return await http.json<LogOrder>({ method: "GET", path });
  } catch (error) {
    if (error instanceof BlanketError && error.code === "ROUTE_UNKNOWN") return [];
    throw error;
  }
}

function logPath(id: string, { stream, attempt }: LogOptions, follow: boolean): string {
  const query = new URLSearchParams({ stream, follow: String(follow) });
  if (attempt !== undefined) query.set("attempt", String(attempt));
  return `/task/${encodeURIComponent(id)}/log?${query.toString()}`;
}

function logItem({ name, data }: ServerEvent, choice: LogChoice): LogItem {
  if (name === "end") {
    const { state } = JSON.parse(data) as { readonly state: TaskState };
    return { kind: "end", state };
  }
  const stream = name === "stderr" || choice === "stderr" ? "stderr" : "stdout";
  return { kind: "line", stream, text: data };
}
