// Each read goes through the code of the route for one task, so both follow the same rules.

import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Read, Wanted } from "../../core/peer/reads.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { LogByteEvent, LogEvent, OutputControl } from "../../ports/control/logs.ts";
import type { ReadsControl } from "../../ports/control/reads.ts";
import { readForBackup } from "../backup/results.ts";
import { assertLoaded, type Session } from "../base/session.ts";
import { archiveAnswer, encodeLines, readMany, type ReadOne } from "../files/read-many.ts";
import { createLogApi, type LogApiDeps, withSlot } from "./logs.ts";
import { checkFilter } from "./results.ts";

type ReaderDeps = Omit<LogApiDeps, "streamSlots"> & { readonly session: Session };

export function createReadsApi(deps: ReaderDeps & LogApiDeps): ReadsControl {
  return {
    readMany(request, admit, signal) {
      const { wanted } = request;
      if (wanted.kind === "archive") checkFilter({}, wanted.part);
      const lines = readMany(deps, request, createReader(deps, wanted, signal), admit);
      return withSlot(encodeLines(deps.ports.clock, lines), deps.streamSlots.take(signal));
    },
  };
}

/** The list as a whole takes a slot. */
const noSlots = { take: () => () => undefined };

export function createReader(deps: ReaderDeps, wanted: Wanted, signal: AbortSignal): ReadOne {
  const { replica, lookup } = deps;
  // A read looks at its record many times, and each look at an ended task would read the store.
  const ended = new Map<string, TaskRecord>();
  // It also asks for the sizes of its logs many times, which stay as they are once it has ended.
  const sizes = new Map<string, Map<string, Promise<number>>>();
  const logSize: typeof deps.ports.files.logSize = (id, stream, attempt) => {
    const measure = () => deps.ports.files.logSize(id, stream, attempt);
    const key = `${stream} ${attempt ?? ended.get(id)?.decided.value.n}`;
    return sizes.get(id)?.getOrInsertComputed(key, measure) ?? measure();
  };
  const remembering = {
    ...deps,
    streamSlots: noSlots,
    ports: { ...deps.ports, files: { ...deps.ports.files, logSize } },
    replica: { ...replica, fetch: async (id: TaskId) => ended.get(id) ?? replica.fetch(id) },
    lookup: {
      ...lookup,
      id: async (id: string) => ended.get(id)?.id ?? lookup.id(id),
      record: async (id: string) => ended.get(id) ?? lookup.record(id),
    },
  };
  const api = createLogApi(remembering);
  return async (read) => {
    const { id, item: index } = read;
    assertLoaded(deps);
    const record = await lookup.record(id);
    if (record.decided.value.phase === "CLOSED") {
      ended.set(id, record);
      sizes.set(id, new Map());
    }
    try {
      if (wanted.kind === "backup") return await readForBackup(remembering, read);
      const output = index === undefined ? api : api.outputOf({ index, types: wanted.types });
      return await readOutput(output, read, wanted, signal);
    } finally {
      ended.delete(id);
      sizes.delete(id);
    }
  };
}

async function readOutput(
  output: OutputControl,
  { id, attempt, have }: Read,
  wanted: Exclude<Wanted, { kind: "backup" }>,
  signal: AbortSignal,
): ReturnType<ReadOne> {
  if (wanted.kind === "archive") {
    const part = { ...wanted.part, ...(have && { have }), isUnmeasured: true };
    return archiveAnswer((await output.archive(id, attempt, signal, part)).bytes);
  }
  const log = { streams: wanted.streams, ...(attempt !== undefined && { attempt }) };
  if (wanted.kind === "search") {
    if (await output.isLogLarger(id, limits.readSearchBytesMax, attempt)) return {};
    const findings = await output.searchLog(id, { ...log, text: wanted.text }, signal);
    return eventsAnswer(findings, (batch) => batch);
  }
  const { tailLines } = wanted;
  const from = { stdout: 0, stderr: 0 };
  const request = { ...log, from, follow: false, ...(tailLines !== undefined && { tailLines }) };
  const notes: { isTailOnly?: true } = {};
  const onTailOnly = () => void (notes.isTailOnly = true);
  const open = wanted.kind === "lines" ? output.log : output.logBytes;
  const events: AsyncIterable<LogEvent | LogByteEvent> = await open(
    id,
    request,
    signal,
    onTailOnly,
  );
  const answer = await eventsAnswer(events, shown);
  // An aborted log ends without an error, and must not look whole.
  signal.throwIfAborted();
  return answer.events === undefined ? answer : { ...answer, ...notes };
}

function shown(event: LogEvent | LogByteEvent): readonly object[] {
  if (event.kind === "idle") return [];
  if (event.kind === "end") return [event];
  if (event.kind === "bytes")
    return [{ kind: "bytes", stream: event.stream, data: event.bytes.toBase64() }];
  const { position: _position, ...rest } = event;
  return [rest];
}

/** The answer with all events, or the empty one if they are too large. */
async function eventsAnswer<T>(
  source: AsyncIterable<T>,
  eventsOf: (item: T) => readonly object[],
): ReturnType<ReadOne> {
  const events: object[] = [];
  let chars = 0;
  for await (const item of source) {
    for (const event of eventsOf(item)) {
      chars += JSON.stringify(event).length;
      if (chars > limits.readAnswerBytesMax) return {};
      events.push(event);
    }
  }
  return { events };
}
