import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { LogLoss } from "../../core/log/loss.ts";
import { offsetInRest } from "../../core/log/rest.ts";
import type { LogFindings } from "../../core/log/search.ts";
import { newestAttemptOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type {
  FindRequest,
  ItemChoice,
  OnTailOnly,
  OutputControl,
  LogByteEvent,
  LogEvent,
  LogRequest,
  LogControl,
  LogPosition,
  SearchRequest,
} from "../../ports/control/logs.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { StreamSlots } from "../base/stream-slots.ts";
import type { ResultFiles } from "../files/remote-files.ts";
import { listItems } from "../items/list-items.ts";
import { type OpenItem, openItem } from "../items/open-item.ts";
import { findInStreams } from "../logs/find.ts";
import { createLogFiles } from "../logs/kept-tail.ts";
import { readLogEvents } from "../logs/line-reader.ts";
import {
  allLosses,
  type AttemptLogs,
  cutsOfItems,
  lossesOfEnded,
  openLog,
  refuseDeleted,
} from "../logs/losses.ts";
import { readLogOrder } from "../logs/order.ts";
import { isLogAway, readLogBytes, type ReaderDeps, type LogReading } from "../logs/reader.ts";
import { bytePosition, logTail, tailPosition } from "../logs/tail.ts";
import type { Members } from "../membership/members.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import { gatherHistory } from "../stats/usage-history.ts";
import { openResult, packResults, type ResultsDeps } from "./results.ts";

export interface LogApiDeps extends ResultsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly streamSlots: StreamSlots;
  readonly replica: Replica;
  readonly members: Members;
  readonly presenter: TaskPresenter;
  readonly lookup: Lookup;
}

/** The task or the item that a request reads. */
interface State {
  readonly deps: LogApiDeps;
  readonly id: TaskId;
  readonly files: Required<ResultFiles>;
  readonly item?: OpenItem;
}

export function createLogApi(given: LogApiDeps): LogControl {
  const deps = { ...given, sources: new Map() };
  const { lookup } = deps;
  return {
    ...outputApi(deps),
    async usageHistory(idOrPrefix) {
      const id = await findAttempt(deps, idOrPrefix, undefined);
      return gatherHistory(deps, await lookup.record(id));
    },
    outputOf: (item) => outputApi(deps, item),
    items: async (idOrPrefix, request) => listItems(deps, await lookup.record(idOrPrefix), request),
    findItem: async (idOrPrefix, item) =>
      (await openItem(deps, await lookup.record(idOrPrefix), item)).view(),
  };
}

function opener(deps: LogApiDeps, choice: ItemChoice | undefined) {
  return async (idOrPrefix: string, attempt?: number, onTailOnly?: OnTailOnly): Promise<State> => {
    if (choice === undefined) {
      const id = await findAttempt(deps, idOrPrefix, attempt);
      return { deps, id, files: createLogFiles(deps, onTailOnly) };
    }
    const item = await openItem(deps, await deps.lookup.record(idOrPrefix), choice);
    const { state, attempt: last } = item.view();
    if (attempt !== undefined && attempt > last && isFinal(state))
      throw noAttempt(item.id, attempt, last);
    return { deps, id: item.id, files: item.files, item };
  };
}

function outputApi(deps: LogApiDeps, choice?: ItemChoice): OutputControl {
  const open = opener(deps, choice);
  return {
    log: async (id, request, signal, onTailOnly) =>
      openStream(await open(id, request.attempt, onTailOnly), request, signal, readLogEvents),
    logBytes: async (id, request, signal, onTailOnly) =>
      openStream(await open(id, request.attempt, onTailOnly), request, signal, readLogBytes),
    async rawLog(idOrPrefix, stream, offset, attempt, onTailOnly) {
      const logs = logsOf(await open(idOrPrefix, attempt, onTailOnly), attempt);
      return openLog(logs, stream, offset);
    },
    logLosses: async (id, attempt) => allLosses(logsOf(await open(id, attempt), attempt)),
    async isLogLarger(idOrPrefix, bytesMax, attempt) {
      const { id, files } = await open(idOrPrefix, attempt);
      if ((await files.logSize(id, "stdout", attempt)) > bytesMax) return true;
      return (await files.logSize(id, "stderr", attempt)) > bytesMax;
    },
    searchLog: async (id, request, signal) =>
      searchLog(await open(id, request.attempt), request, signal),
    findInLog: async (id, request, signal) =>
      findInLog(await open(id, request.attempt), request, signal),
    async logOrder(idOrPrefix, attempt) {
      const { id, files } = await open(idOrPrefix, attempt);
      const order = await readLogOrder(files, id, attempt);
      if (order.length === 0) return order;
      const outHole = await files.logHole(id, "stdout", attempt);
      const errHole = await files.logHole(id, "stderr", attempt);
      return order.map(({ stdout, stderr }) => ({
        stdout: offsetInRest(stdout, outHole),
        stderr: offsetInRest(stderr, errHole),
      }));
    },
    async logTail(idOrPrefix, streams, lines, attempt, onTailOnly) {
      const logs = logsOf(await open(idOrPrefix, attempt, onTailOnly), attempt);
      await refuseDeleted(logs, streams);
      return logTail(logs, { id: logs.id, streams, lines, attempt });
    },
    async result(idOrPrefix, path, attempt, outputs) {
      const { id, item } = await open(idOrPrefix, attempt);
      return openResult(deps, { id, attempt, outputs, item }, path);
    },
    async archive(idOrPrefix, attempt, signal, { outputs, isUnmeasured, ...part } = {}) {
      const { id, item } = await open(idOrPrefix, attempt);
      const archive = await packResults(deps, { id, attempt, outputs, item, isUnmeasured }, part);
      return { ...archive, bytes: withSlot(archive.bytes, deps.streamSlots.take(signal)) };
    },
  };
}

function logsOf({ deps, id, files, item }: State, attempt: number | undefined): AttemptLogs {
  return { replica: deps.replica, members: deps.members, id, attempt, files, item };
}

async function searchLog(state: State, request: SearchRequest, signal: AbortSignal) {
  const { attempt, ended } = await startSearch(state, request);
  const losses = [...ended, ...(await cutsOfItems(logsOf(state, attempt), request.streams))];
  const findings = findingsOf(state, request, attempt, losses);
  return withSlot(findings, state.deps.streamSlots.take(signal));
}

/** Not a closure, because V8 creates a prototype for each generator function. */
async function* findingsOf(
  { id, files }: State,
  { text, streams }: SearchRequest,
  attempt: number,
  losses: readonly LogLoss[],
): LogFindings {
  for (const stream of streams) {
    // Most tasks leave one log empty.
    if ((await files.logSize(id, stream, attempt)) === 0) continue;
    for await (const batch of await files.searchLog({ id, stream, attempt, text }))
      yield batch.filter((finding) => finding.kind !== "places");
  }
  if (losses.length > 0) yield losses.map((loss) => ({ kind: "loss", ...loss }));
}

async function findInLog(state: State, request: FindRequest, signal: AbortSignal) {
  const { attempt } = await startSearch(state, request);
  const found = findInStreams(state.files, state.id, { ...request, attempt });
  return withSlot(found, state.deps.streamSlots.take(signal));
}

/** Returns the attempt to search, and its losses as `lossesOfEnded` has them. */
async function startSearch(state: State, { streams, attempt: given }: SearchRequest) {
  const { deps, id, files, item } = state;
  const record = await deps.lookup.record(id);
  // The search must stay with its attempt if another one starts now.
  const attempt = given ?? Math.max(1, item?.view().attempt ?? newestAttemptOf(record));
  // As for a stream of lines, an unreachable node must fail the request before it has a status.
  await files.logSize(id, "stdout", attempt);
  return { attempt, ended: await refuseDeleted(logsOf(state, attempt), streams) };
}

type Read<Event> = (deps: ReaderDeps, reading: LogReading) => AsyncGenerator<Event>;

async function openStream<Event extends LogEvent | LogByteEvent>(
  state: State,
  request: LogRequest,
  signal: AbortSignal,
  read: Read<Event>,
): Promise<AsyncIterable<Event>> {
  const { deps, id, files } = state;
  // Fail now if the node with the log is unreachable. Once streaming starts, it is too late to
  // return an error status.
  const from = await files
    .logSize(id, "stdout", request.attempt ?? request.from.attempt)
    .then(async () => {
      // A follower may get a later attempt, and learns of a deletion with the last event.
      if (!request.follow) await refuseDeleted(logsOf(state, request.attempt), request.streams);
      return startOf(state, request);
    })
    .catch(async (error: unknown) => {
      if (!(await awaitsNextAttempt(deps, id, request, error))) throw error;
      return request.from;
    });
  const releaseSlot = deps.streamSlots.take(signal);
  return events(state, { ...request, id, from, signal }, read, releaseSlot);
}

/** Whether a follower that cannot read an attempt can expect the output of a later one. */
async function awaitsNextAttempt(
  deps: LogApiDeps,
  id: TaskId,
  { follow, attempt, from }: LogRequest,
  error: unknown,
): Promise<boolean> {
  if (!follow || attempt !== undefined || !isLogAway(error)) return false;
  const record = await deps.lookup.record(id);
  const { spec, value } = record.decided;
  if ((from.attempt ?? value.n) < value.n) return true;
  if (isFinal(deps.presenter.stateOf(record))) return false;
  return error.code === "FILES_GONE" || spec.onLost === "rerun" || value.phase === "OPEN";
}

async function startOf(
  { deps, id, files, item }: State,
  request: LogRequest,
): Promise<LogPosition> {
  const { streams, from, tailLines: lines, tailBytes, before } = request;
  if (lines === undefined && tailBytes === undefined) return from;
  // The offsets must stay with their attempt if another one starts now.
  const attempt =
    request.attempt ??
    Math.max(1, item?.view().attempt ?? (await deps.lookup.record(id)).decided.value.n);
  return lines === undefined
    ? bytePosition(files, { id, streams, attempt, before, sizeBytes: tailBytes ?? 0 })
    : tailPosition(files, { id, streams, lines, attempt });
}

/**
 * Resolves the task id, and rejects an attempt that a finished task never had, so that it does not
 * look like an empty log. An unfinished task may reach that attempt later, or may already have on
 * another node. Rejects a group, which has no attempts.
 */
async function findAttempt(
  deps: LogApiDeps,
  idOrPrefix: string,
  attempt: number | undefined,
): Promise<TaskId> {
  const id = await deps.lookup.id(idOrPrefix);
  const record = await deps.lookup.record(id).catch((error: unknown) => {
    // The files of a damaged record are still readable.
    const isDamaged = error instanceof BlanketError && error.code === "RECORD_DAMAGED";
    if (attempt !== undefined || !isDamaged) throw error;
  });
  if (record === undefined) return id;
  const { array, workflow } = record.decided.spec;
  if (array !== undefined || workflow !== undefined) throw groupHasNoFiles(id);
  if (attempt === undefined) return id;
  const { n } = record.decided.value;
  if (attempt <= n || !isFinal(deps.presenter.stateOf(record))) return id;
  throw noAttempt(id, attempt, n);
}

function noAttempt(id: TaskId, attempt: number, n: number): BlanketError {
  const last = n === 0 ? "it never started" : `its last attempt was ${n}`;
  return new BlanketError("FILE_UNKNOWN", `${id} has no attempt ${attempt}: ${last}.`, { id });
}

function groupHasNoFiles(id: TaskId): BlanketError {
  const message = `${id} is a group and has no logs or files of its own; read those of its members, which \`GET /task/?parent=${id}\` lists.`;
  return new BlanketError("FILE_UNKNOWN", message, { id, isGroup: true });
}

export async function* withSlot<T>(
  items: AsyncIterable<T>,
  releaseSlot: () => void,
): AsyncGenerator<T> {
  try {
    yield* items;
  } finally {
    releaseSlot();
  }
}

/**
 * Streams log events until the task is closed. A watcher wakes the reader as soon as that happens.
 */
async function* events<Event extends LogEvent | LogByteEvent>(
  state: State,
  request: Omit<LogReading, "isEnded" | "newestAttempt">,
  read: Read<Event>,
  releaseSlot: () => void,
): AsyncGenerator<Event> {
  const { id } = request;
  const { replica, ports } = state.deps;
  let updated: TaskRecord | undefined;
  let found: TaskRecord | undefined;
  let wake: (() => void) | undefined;
  const stop = replica.watch(id, (next) => {
    updated = next;
    wake?.();
  });
  const last = (): TaskRecord | undefined => updated ?? found;
  const isEnded = (): TaskState | undefined => {
    const record = last();
    const taskState = state.item?.view().state ?? (record && state.deps.presenter.stateOf(record));
    return taskState !== undefined && isFinal(taskState) ? taskState : undefined;
  };
  const newestAttempt = (): number =>
    Math.max(1, state.item?.view().attempt ?? last()?.decided.value.n ?? 1);
  const onEnd = (call: () => void): void => {
    wake = call;
  };
  try {
    // Fetch after starting to watch, because the task may have ended since the request was
    // accepted.
    found = await replica.fetch(id);
    const reader = { files: state.files, clock: ports.clock };
    for await (const event of read(reader, { ...request, isEnded, newestAttempt, onEnd })) {
      const losses = event.kind === "end" ? await closingLosses(state, request) : [];
      yield losses.length === 0 ? event : { ...event, losses };
    }
  } finally {
    releaseSlot();
    stop();
  }
}

/** The losses that have no place in a stream. */
async function closingLosses(state: State, request: LogRequest) {
  const { attempt, streams, tailLines, tailBytes } = request;
  const logs = logsOf(state, attempt);
  const isWhole = (tailLines ?? tailBytes) === undefined;
  const cuts = isWhole ? await cutsOfItems(logs, streams) : [];
  return [...cuts, ...(await lossesOfEnded(logs, streams))];
}
