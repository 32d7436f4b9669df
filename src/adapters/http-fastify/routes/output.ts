import type { FastifyInstance, FastifyReply } from "fastify";

import { nameOf } from "../../../archive/name-bytes.ts";
import {
  formatLogPosition,
  type LogChoice,
  parseLogPosition,
} from "../../../contract/rest/log-position.ts";
import { listItems } from "../../../contract/routes/items.ts";
import {
  findInLog,
  followLog,
  listResults,
  logLosses,
  logOrder,
  packResults,
  rawLog,
  searchLog,
  showResult,
  tailLog,
  followLogBytes,
} from "../../../contract/routes/output.ts";
import { restrictionOf } from "../../../core/access/caller.ts";
import { BlanketError } from "../../../core/errors.ts";
import { encodedName, hasNul, hasRawBytes, shownName } from "../../../core/file-name.ts";
import { isSearchText, type LogFindings, searchTextAdvice } from "../../../core/log/search.ts";
import type { LogPiece } from "../../../core/pack/item-view.ts";
import { rfc3339 } from "../../../core/rfc3339.ts";
import type { LogStream } from "../../../core/task/results.ts";
import type {
  FoundPlaces,
  LogEvent,
  LogPosition,
  LogControl,
  LogRequest,
  LogByteEvent,
  OnTailOnly,
  OutputControl,
} from "../../../ports/control/logs.ts";
import type { ResultNode } from "../../../ports/files.ts";
import { formatEvent, formatLogEvent, heartbeat, sendEvents } from "../event-stream.ts";
import { plainText, sendArchive, sendFile } from "../file-answer.ts";
import { serve, type RouteDeps } from "../serve.ts";

const tailDefault = 100;

export function serveOutput(app: FastifyInstance, deps: RouteDeps<LogControl>): void {
  const { control } = deps;
  serveFollow(app, deps, followLog, "log");
  serveFollow(app, deps, followLogBytes, "logBytes");
  serveSearch(app, deps);
  serveItems(app, control);
  serveResults(app, deps);

  serve(app, tailLog, async ({ params, query }, reply) => {
    const { stream = "both", n = tailDefault, attempt } = query;
    const streams = streamsOf(stream);
    return plainText(
      reply,
      await outputFor(control, reply, query).logTail(
        params.id,
        streams,
        n,
        attempt,
        tailOnly(reply),
      ),
    );
  });

  serve(app, rawLog, async ({ params, query }, reply) => {
    const { stream = "stdout", offset = 0, attempt } = query;
    const node = await outputFor(control, reply, query).rawLog(
      params.id,
      stream,
      offset,
      attempt,
      tailOnly(reply),
    );
    return node === undefined ? plainText(reply, "") : sendFile(reply, { node, path: "log.txt" });
  });

  serve(app, logLosses, ({ params, query }, reply) =>
    outputFor(control, reply, query).logLosses(params.id, query.attempt),
  );

  serve(app, logOrder, ({ params, query }, reply) =>
    outputFor(control, reply, query).logOrder(params.id, query.attempt),
  );
}

function serveResults(app: FastifyInstance, deps: RouteDeps<LogControl>): void {
  const { control } = deps;
  serve(app, packResults, async ({ params, query }, reply) => {
    const hold = deps.holds.hold(reply, "finite");
    try {
      const { attempt, have, exclude, item: _item, ...rest } = query;
      const part = {
        ...rest,
        ...(have && { have: have.split(",") }),
        ...(exclude !== undefined && { exclude: [exclude].flat() }),
      };
      const { id, bytes, tarBytes } = await outputFor(control, reply, query).archive(
        params.id,
        attempt,
        hold.signal,
        part,
      );
      if (tarBytes !== undefined) reply.header("x-blanket-tar-bytes", tarBytes);
      return sendArchive(reply, hold, { name: `${id}.tar.gz`, bytes });
    } catch (error) {
      hold.release();
      throw error;
    }
  });

  const showPath = async (
    request: {
      params: { id: string; "*"?: string };
      query: { attempt?: number; item?: number; outputs?: boolean };
    },
    reply: FastifyReply,
  ) => {
    const { id, "*": rest = "" } = request.params;
    const path = resultPath(rest);
    const { attempt, outputs } = request.query;
    const node = await outputFor(control, reply, request.query).result(id, path, attempt, outputs);
    if (node.kind === "file") return sendFile(reply, { node, path: shownName(path) });
    // The body is a bare array, so truncation is reported in a header.
    if (node.isCut === true) reply.header("x-blanket-cut", node.entries.length);
    return listing(node);
  };
  serve(app, showResult, showPath);
  serve(app, listResults, showPath);
}

function outputFor(
  control: LogControl,
  { request }: FastifyReply,
  { item: index }: { readonly item?: number },
): OutputControl {
  if (index === undefined) return control;
  return control.outputOf({ index, types: restrictionOf(request.caller) });
}

function serveItems(app: FastifyInstance, control: LogControl): void {
  serve(app, listItems, async ({ params, query, caller }) => {
    const items = await control.items(params.id, { ...query, types: restrictionOf(caller) });
    return items.map(({ log, ...item }) => Object.assign(item, log && { log: log.map(encoded) }));
  });
}

function encoded(piece: LogPiece) {
  if (piece.kind === "cut") return piece;
  const { kind, stream, bytes } = piece;
  return { kind, stream, data: Buffer.from(bytes).toString("base64") };
}

/** If the headers have already been sent, the stream's `cut` marker reports it instead. */
function tailOnly(reply: FastifyReply): OnTailOnly {
  return () => void reply.header("x-blanket-tail-only", "true");
}

function serveFollow(
  app: FastifyInstance,
  { control, holds }: RouteDeps<LogControl>,
  route: typeof followLog | typeof followLogBytes,
  method: "log" | "logBytes",
): void {
  serve(app, route, async ({ params, query, headers }, reply) => {
    const choice = query.stream ?? "both";
    const from = startOf(headers["last-event-id"], choice);
    const range = rangeOf(query, choice, Boolean(headers["last-event-id"]));
    const hold = holds.hold(reply);
    try {
      const events = await outputFor(control, reply, query)[method](
        params.id,
        { streams: streamsOf(choice), from, follow: query.follow ?? false, ...range },
        hold.signal,
        tailOnly(reply),
      );
      return sendEvents(reply, hold, formatted(events, choice));
    } catch (error) {
      hold.release();
      throw error;
    }
  });
}

function serveSearch(app: FastifyInstance, { control, holds }: RouteDeps<LogControl>): void {
  async function send(
    reply: FastifyReply,
    text: string,
    search: (signal: AbortSignal) => Promise<LogFindings<Finding>>,
  ) {
    if (!isSearchText(text)) throw invalid("text", `text is not valid; ${searchTextAdvice}.`);
    const hold = holds.hold(reply, "finite");
    try {
      return sendEvents(reply, hold, findingEvents(await search(hold.signal)));
    } catch (error) {
      hold.release();
      throw error;
    }
  }

  serve(app, searchLog, ({ params, query: { stream = "both", ...query } }, reply) => {
    const request = { ...query, streams: streamsOf(stream) };
    const output = outputFor(control, reply, query);
    return send(reply, query.text, (signal) => output.searchLog(params.id, request, signal));
  });

  serve(app, findInLog, ({ params, query: { stream = "both", around, ...query } }, reply) => {
    const position =
      around === undefined ? undefined : positionIn("around", around, stream, query.attempt);
    const place = position && { around: position, attempt: position.attempt ?? 1 };
    const request = { ...query, ...place, streams: streamsOf(stream) };
    const output = outputFor(control, reply, query);
    return send(reply, query.text, async (signal) =>
      withIds(await output.findInLog(params.id, request, signal), stream),
    );
  });
}

/** Its kind is the name of the event. */
interface Finding {
  readonly kind: string;
}

async function* withIds(found: LogFindings<FoundPlaces>, choice: LogChoice): LogFindings<Finding> {
  for await (const batch of found) {
    yield batch.map(({ kind, total, skipped, places, attempt }) => ({
      kind,
      total,
      skipped,
      places: places.map(({ stream, from, to, position }) => ({
        stream,
        from,
        to,
        position: formatLogPosition({ ...position, attempt }, choice),
      })),
    }));
  }
}

async function* findingEvents(findings: LogFindings<Finding>): AsyncGenerator<string> {
  // With the headers sent, a client cannot mistake a failed search for the loss of this node.
  yield heartbeat;
  for await (const batch of findings) {
    const events = batch.map(({ kind, ...data }) =>
      formatEvent({ name: kind, data: JSON.stringify(data) }),
    );
    yield events.join("") || heartbeat;
  }
  yield formatEvent({ name: "end", data: "{}" });
}

interface RangeQuery {
  readonly follow?: boolean;
  readonly attempt?: number;
  readonly tail?: number;
  readonly tailBytes?: number;
  readonly before?: string;
  readonly skipOverwritten?: boolean;
}

/** A client that resumes continues where it was, and not at the tail. @throws QUERY_INVALID */
function rangeOf(query: RangeQuery, choice: LogChoice, isResumed: boolean): Partial<LogRequest> {
  const { tail, tailBytes } = query;
  if (tail !== undefined && (tailBytes ?? query.before) !== undefined)
    throw invalid("tail", "tail cannot be used with tailBytes or before; remove one of them.");
  const before = endOf(query, choice);
  const attempt = before?.attempt ?? query.attempt;
  return {
    ...(tail === undefined || isResumed ? {} : { tailLines: tail }),
    ...(tailBytes === undefined || isResumed ? {} : { tailBytes }),
    ...(before === undefined ? {} : { before }),
    ...(attempt === undefined ? {} : { attempt }),
    ...(query.skipOverwritten && { skipOverwritten: true }),
  };
}

function endOf(
  { before, follow, attempt }: RangeQuery,
  choice: LogChoice,
): LogPosition | undefined {
  if (before === undefined) return undefined;
  if (follow) throw invalid("before", "before cannot be used with follow; remove one of them.");
  return positionIn("before", before, choice, attempt);
}

/** @throws QUERY_INVALID */
function positionIn(
  field: string,
  text: string,
  choice: LogChoice,
  attempt: number | undefined,
): LogPosition {
  const position = parseLogPosition(text, choice);
  if (position === undefined)
    throw invalid(field, `${field} is not valid for this stream; send ${positionForm(choice)}.`);
  if (attempt === undefined || attempt === position.attempt) return position;
  throw invalid(
    field,
    `${field} is in attempt ${position.attempt}, not ${attempt}; remove attempt.`,
  );
}

function invalid(field: string, message: string): BlanketError {
  return new BlanketError("QUERY_INVALID", message, { field });
}

function positionForm(choice: LogChoice): string {
  return choice === "both" ? "OUT-ERR in bytes, such as 120-0" : "a byte offset, such as 120";
}

/**
 * Reads one event ahead and starts at once, because a source that never started cannot clean up.
 * The initial heartbeat flushes the headers before the first log line.
 */
async function* formatted(
  events: AsyncIterable<LogEvent | LogByteEvent>,
  choice: LogChoice,
): AsyncGenerator<string> {
  const iterator = events[Symbol.asyncIterator]();
  let next = iterator.next();
  try {
    yield heartbeat;
    for (let event = await next; event.done !== true; event = await next) {
      next = iterator.next();
      yield formatLogEvent(event.value, choice);
    }
  } finally {
    next.catch(() => undefined);
    await iterator.return?.();
  }
}

function streamsOf(choice: LogChoice): readonly LogStream[] {
  return choice === "both" ? ["stdout", "stderr"] : [choice];
}

function startOf(header: string | string[] | undefined, choice: LogChoice): LogPosition {
  if (header === undefined || header === "") return { stdout: 0, stderr: 0 };
  const position = parseLogPosition(String(header), choice);
  if (position !== undefined) return position;
  throw invalid(
    "Last-Event-ID",
    `Last-Event-ID is not valid for this stream; send ${positionForm(choice)}, or omit the header to read from the start.`,
  );
}

/**
 * The router rejects percent-encoded bytes that are not UTF-8. In the path of a result file, this
 * rewrites them to the form of `core/file-name.ts`.
 */
export function withRawBytes(url: string): string {
  if (!url.startsWith("/results/")) return url;
  return url.replace(/^[^?]*/, (path) =>
    path.replaceAll(/(?:%[89a-f][0-9a-f])+/gi, (run) =>
      encodeURIComponent(nameOf(Buffer.from(run.replaceAll("%", ""), "hex"))),
    ),
  );
}

/** Validates the wildcard as a path in the task's directory. @throws FILE_UNKNOWN */
function resultPath(rest: string): string {
  const path = rest.replace(/\/$/, "");
  const parts = path === "" ? [] : path.split("/");
  if (!hasNul(path) && parts.every((part) => part !== "" && part !== "." && part !== "..")) {
    return path;
  }
  throw new BlanketError(
    "FILE_UNKNOWN",
    'the path is not valid in a task\'s directory; remove empty, "." and ".." segments.',
  );
}

function listing({ entries }: Extract<ResultNode, { kind: "directory" }>) {
  return entries.map(({ name, kind, sizeBytes, modifiedAt }) => ({
    name: shownName(name),
    ...(hasRawBytes(name) ? { encodedName: encodedName(name) } : {}),
    kind,
    sizeBytes,
    modifiedAt: rfc3339(modifiedAt),
  }));
}
