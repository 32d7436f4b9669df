import type { IncomingMessage } from "node:http";

import type { LogChoice } from "../contract/rest/log-position.ts";
import { BlanketError } from "../core/errors.ts";
import { logIncomplete, type LogLoss, logLossesHeader, lossOfCut } from "../core/log/loss.ts";
import type { LogPiece, PackItem } from "../core/pack/item-view.ts";
import type { LogStream } from "../core/task/results.ts";
import { isFinal, type TaskState } from "../core/task/state.ts";
import { apiOf } from "./api/call.ts";
import { endpoint, type Params } from "./api/endpoint.ts";
import type { ServerEvent } from "./event-reader.ts";
import { followStream, readStream } from "./event-stream.ts";
import { mayPass, hasCode } from "./failures.ts";
import type { Http } from "./http.ts";

interface EndItem {
  readonly kind: "end";
  readonly state: TaskState;
  /** Missing output that no earlier item has marked. */
  readonly losses?: readonly LogLoss[];
}

export type LogItem =
  /** `text` excludes the line terminator. With `loss`, it is a marker for missing output. */
  | {
      readonly kind: "line";
      readonly stream: LogStream;
      readonly text: string;
      readonly loss?: LogLoss;
    }
  | EndItem;

export type OutputItem =
  | { readonly kind: "bytes"; readonly stream: LogStream; readonly bytes: Uint8Array }
  /** This many bytes are missing here: the log exceeded its size limit, or only its end is left. */
  | {
      readonly kind: "cut";
      readonly stream: LogStream;
      readonly sizeBytes: number;
      readonly isTailOnly?: true;
    }
  | EndItem;

/** The missing output that an item reports. */
export function lossesOf(item: LogItem | OutputItem): readonly LogLoss[] {
  if (item.kind === "end") return item.losses ?? [];
  if (item.kind === "cut") return [lossOfCut(item)];
  return item.kind === "line" && item.loss ? [item.loss] : [];
}

/** The losses that a response with the bytes of a log states. */
export function statedLosses({ headers }: IncomingMessage): readonly LogLoss[] {
  return JSON.parse(String(headers[logLossesHeader] ?? "[]"));
}

export interface LogOptions {
  readonly stream: LogChoice;
  /** Start at this many lines before the end. */
  readonly tail?: number | undefined;
  readonly attempt?: number | undefined;
  /** Only the item of a pack that has this index. */
  readonly item?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called if only the end of the log is available, because no reachable node has all of it. */
  readonly onTailOnly?: (() => void) | undefined;
  /** Called once if a follower has moved to another node, and waits for the one with the log. */
  readonly onAway?: (() => void) | undefined;
}

/** Calls `onTailOnly` for each response that has only the end of a log. */
export function watchingTailOnly(http: Http, onTailOnly: LogOptions["onTailOnly"]): Http {
  return {
    ...http,
    async open(request) {
      const answer = await http.open(request);
      if (answer.headers["x-blanket-tail-only"] !== undefined) onTailOnly?.();
      return answer;
    },
  };
}

/** The lost node may be the one that runs the task, which goes on while that node restarts. */
function waitsForNode(http: Http, id: string, { onAway, signal }: LogOptions) {
  let [isSaid, hasEnded] = [false, false];
  return async (error: unknown): Promise<boolean> => {
    if (!hasCode(error, "NODE_AWAY") || hasEnded || http.urls.length === 1) return false;
    if (!isSaid) onAway?.();
    isSaid = true;
    try {
      hasEnded = isFinal((await apiOf(http)("GET /task/:id", { id }, undefined, { signal })).state);
    } catch (failure) {
      if (!mayPass(failure)) throw failure;
    }
    // An ended task gets one more try, because its node may have just returned with that news.
    return true;
  };
}

/** The lines of a task's log until the task has ended. */
export async function* followLog(
  http: Http,
  id: string,
  options: LogOptions,
): AsyncGenerator<LogItem> {
  const { stream, signal } = options;
  const { path } = logEndpoint("log", id, options, true);
  const waitsOut = waitsForNode(http, id, options);
  for await (const event of followStream(http, { path, signal, waitsOut })) {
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
  const { stream, signal } = options;
  const { path } = logEndpoint("log", id, options, false);
  for await (const event of readStream(http, { path, signal })) yield logItem(event, stream);
}

/** A task's exact output: with `follow` until the task ends, and otherwise what is there now. */
export async function* readOutput(
  http: Http,
  id: string,
  options: LogOptions & { readonly follow: boolean },
): AsyncGenerator<OutputItem> {
  const { follow, signal } = options;
  const { path } = logEndpoint("log/bytes", id, options, follow);
  const stream = { path, signal, waitsOut: waitsForNode(http, id, options) };
  for await (const event of (follow ? followStream : readStream)(http, stream)) {
    const item = outputItem(event);
    if (item !== undefined) yield item;
    if (item?.kind === "end") return;
  }
}

/**
 * One log file. If its node is lost, the next one sends it from the start. That beginning is
 * compared and skipped, because the log may have been cut or replaced since.
 * @throws LOG_INCOMPLETE after the last byte, if the log lacks some output
 */
export async function readRawLog(
  http: Http,
  params: Params<"GET /task/:id/log/raw">,
): Promise<AsyncIterable<Uint8Array>> {
  async function* checked(answer: IncomingMessage): AsyncGenerator<Uint8Array> {
    yield* answer;
    const losses = statedLosses(answer);
    if (losses.length > 0) throw logIncomplete(params.id, losses);
  }
  const open = (): Promise<AsyncIterable<Uint8Array>> =>
    http.open(endpoint("GET /task/:id/log/raw", params)).then(checked);
  const first = await open();
  if (http.urls.length === 1) return first;
  const { crc32 } = process.getBuiltinModule("node:zlib");
  const passed = { bytes: 0, sum: 0 };

  async function* newBytes(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    let [bytes, sum] = [0, 0];
    for await (const chunk of chunks) {
      const known = chunk.subarray(0, passed.bytes - bytes);
      if (known.length > 0) [bytes, sum] = [bytes + known.length, crc32(known, sum)];
      if (known.length === chunk.length) continue;
      if (sum !== passed.sum) break;
      const rest = chunk.subarray(known.length);
      passed.bytes = bytes += rest.length;
      passed.sum = sum = crc32(rest, sum);
      yield rest;
    }
    if (bytes === passed.bytes && sum === passed.sum) return;
    throw new BlanketError(
      "DOWNLOAD_FAILED",
      "the log broke off, and has changed since; read it again.",
    );
  }

  return (async function* () {
    for (let tries = 1, chunks = first; ; tries += 1, chunks = await open()) {
      try {
        return yield* newBytes(chunks);
      } catch (error) {
        if (error instanceof BlanketError || tries === http.urls.length) throw error;
      }
    }
  })();
}

/** Ignores events that a later version may add. */
function outputItem({ name, data }: ServerEvent): OutputItem | undefined {
  if (name === "stdout" || name === "stderr")
    return { kind: "bytes", stream: name, bytes: Buffer.from(data, "base64") };
  return name === "cut" || name === "end"
    ? ({ ...JSON.parse(data), kind: name } as OutputItem)
    : undefined;
}

export async function listItems(http: Http, id: string, logs?: boolean): Promise<PackItem[]> {
  const items = await apiOf(http)("GET /task/:id/items", { id, logs });
  return items.map(({ log, ...item }) => {
    const pieces = log?.map((piece): LogPiece => {
      if (piece.kind === "cut") return piece;
      return { kind: "bytes", stream: piece.stream, bytes: Buffer.from(piece.data, "base64") };
    });
    return Object.assign(item, pieces && { log: pieces });
  });
}

function logEndpoint(route: "log" | "log/bytes", id: string, options: LogOptions, follow: boolean) {
  const { stream, attempt, tail, item } = options;
  return endpoint(`GET /task/:id/${route}`, { id, stream, follow, attempt, tail, item });
}

function logItem({ name, data, loss }: ServerEvent, choice: LogChoice): LogItem {
  if (name === "end") return { ...JSON.parse(data), kind: "end" };
  const stream = name === "stderr" || choice === "stderr" ? "stderr" : "stdout";
  return { kind: "line", stream, text: data, ...(loss && { loss: JSON.parse(loss) }) };
}
