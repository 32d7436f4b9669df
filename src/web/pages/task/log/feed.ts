import { backoffMs } from "../../../../core/backoff.ts";
import { BlanketError, errorKinds } from "../../../../core/errors.ts";
import type { LogSizes } from "../../../../core/log/order.ts";
import { type Chunk, createLogBuffer, endOf, type Line } from "./buffer.ts";

export interface LogRange {
  readonly from?: LogSizes;
  readonly before?: LogSizes;
  readonly tailBytes?: number;
  readonly follow: boolean;
}

export type SourceEvent =
  | { readonly kind: "open"; readonly isTailOnly: boolean }
  | { readonly kind: "chunk"; readonly chunk: Chunk }
  | { readonly kind: "end" };

export type LogSource = (range: LogRange, signal: AbortSignal) => AsyncIterable<SourceEvent>;

interface Status {
  /** `paused`: the buffer does not reach the end of the log, and has no room for more. */
  readonly stream: "opening" | "live" | "paused" | "ended" | "failed";
  readonly error: Error | undefined;
  readonly isFollowing: boolean;
  readonly isTailOnly: boolean;
  readonly isLoadingEarlier: boolean;
  /** Counts the jumps to another part of the log. The keys of lines start again with each. */
  readonly generation: number;
}

export interface LogView extends Status {
  readonly lines: readonly Line[];
  readonly sizeBytes: number;
  readonly hasEarlier: boolean;
}

/** Keeps a buffer filled with the part of a log that the user looks at. */
export interface LogFeed {
  view(): LogView;
  /**
   * An inactive feed holds no connection, and later continues where it was. A polling feed holds
   * one only while it reads the output that exists.
   */
  setActive(isActive: boolean, isPolling?: boolean): void;
  /** While following, old output makes room for new. Otherwise a full buffer pauses the stream. */
  setFollowing(isFollowing: boolean): void;
  showStart(): void;
  /** Resolves with whether it loaded anything. @throws if the request fails */
  loadEarlier(): Promise<boolean>;
  loadLater(): void;
}

const firstPageBytes = 256 * 1024;
const pageBytes = 1024 * 1024;
const retryMs = { first: 250, max: 3_000 };

/** A full buffer shrinks to this share, so that it need not shrink for every chunk. */
const shrunkShare = 0.7;

/**
 * Nobody can read a log that fills this share of the buffer within `burstMs`. A follower then waits
 * for the rest of that time and starts again at the end, which bounds both its work and its lag.
 */
const burstShare = 0.25;
const burstMs = 500;

/** The time until the next read, by the outcome of the last. */
const pauseMs = { behind: burstMs, polled: 1_000 };

interface State {
  readonly source: LogSource;
  readonly onChange: () => void;
  buffer: ReturnType<typeof createLogBuffer>;
  status: Status;
  isActive: boolean;
  isPolling: boolean;
  /** If set, the next chunk replaces the buffer. Until then the old output stays on the screen. */
  jumpTo: "start" | "end" | undefined;
  connection: AbortController;
}

export function createLogFeed(source: LogSource, onChange: () => void): LogFeed {
  const state: State = {
    source,
    onChange,
    buffer: createLogBuffer(),
    status: {
      stream: "opening",
      error: undefined,
      isFollowing: true,
      isTailOnly: false,
      isLoadingEarlier: false,
      generation: 0,
    },
    isActive: false,
    isPolling: false,
    jumpTo: "end",
    connection: new AbortController(),
  };
  return {
    view() {
      const { buffer, status } = state;
      const hasEarlier = !isAt(buffer.start() ?? logStart, logStart);
      return { ...status, lines: buffer.lines(), sizeBytes: buffer.sizeBytes(), hasEarlier };
    },
    setActive(isActive, isPolling = false) {
      Object.assign(state, { isActive, isPolling });
      if (state.status.stream !== "paused" && state.status.stream !== "ended") connect(state);
    },
    setFollowing(isFollowing) {
      if (isFollowing === state.status.isFollowing) return;
      update(state, { isFollowing });
      if (isFollowing && (state.status.stream === "paused" || state.jumpTo === "start")) {
        state.jumpTo = "end";
        connect(state);
      } else if (!isFollowing && state.jumpTo === "end" && state.buffer.end() !== undefined) {
        state.jumpTo = undefined;
        connect(state);
      }
    },
    showStart() {
      update(state, { isFollowing: false });
      state.jumpTo = "start";
      connect(state);
    },
    loadEarlier: () => loadEarlier(state),
    loadLater() {
      if (state.status.stream !== "paused") return;
      state.buffer.shrink("start", shrunkShare);
      connect(state);
    },
  };
}

const logStart: LogSizes = { stdout: 0, stderr: 0 };

function isAt(a: LogSizes | undefined, b: LogSizes): boolean {
  return a?.stdout === b.stdout && a.stderr === b.stderr;
}

function update(state: State, change: Partial<Status>): void {
  state.status = { ...state.status, ...change };
  state.onChange();
}

function connect(state: State): void {
  state.connection.abort();
  state.connection = new AbortController();
  if (!state.isActive) return;
  update(state, { stream: "opening" });
  void keepReading(state, state.connection.signal);
}

async function keepReading(state: State, signal: AbortSignal): Promise<void> {
  let failures = 0;
  while (!signal.aborted) {
    const outcome = await read(state, signal).catch((error: unknown) => error as Error);
    if (signal.aborted) return;
    if (outcome === "ended" || outcome === "paused") return update(state, { stream: outcome });
    if (outcome instanceof Error) {
      const isFinal = outcome instanceof BlanketError && isPermanent(outcome);
      if (state.status.stream === "live") failures = 0;
      update(state, { stream: isFinal ? "failed" : "opening", error: outcome });
      if (isFinal) return;
      failures += 1;
    }
    const delayMs = outcome instanceof Error ? backoffMs(retryMs, failures) : pauseMs[outcome];
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
}

function isPermanent({ code }: BlanketError): boolean {
  return code === "FILES_GONE" || errorKinds[code] === "unknown";
}

type Outcome = "ended" | "paused" | "behind" | "polled";

async function read(state: State, signal: AbortSignal): Promise<Outcome> {
  const from = state.jumpTo === "start" ? logStart : (state.buffer.end() ?? logStart);
  const start = state.jumpTo === "end" ? { tailBytes: firstPageBytes } : { from };
  // The first page is no sign of a fast log.
  let freeBytes = start.tailBytes ?? 0;
  let burst = { at: 0, share: 0 };
  for await (const event of state.source({ ...start, follow: !state.isPolling }, signal)) {
    if (signal.aborted) break;
    if (event.kind === "end") return "ended";
    if (event.kind === "open") {
      update(state, { stream: "live", error: undefined, isTailOnly: event.isTailOnly });
      continue;
    }
    const share = take(state, event.chunk);
    const { buffer, status } = state;
    if (buffer.fullness() > 1) {
      if (!status.isFollowing) return "paused";
      buffer.shrink("start", shrunkShare);
    }
    freeBytes -= event.chunk.bytes.length;
    if (performance.now() - burst.at > burstMs) burst = { at: performance.now(), share: 0 };
    if (freeBytes < 0) burst.share += share;
    if (status.isFollowing && burst.share > burstShare) {
      state.jumpTo = "end";
      return "behind";
    }
  }
  return outcomeOfClose(state);
}

/** Without `follow`, the response for a running task closes with no `end` event. */
function outcomeOfClose({ isPolling }: State): Outcome {
  if (isPolling) return "polled";
  throw new Error("The connection was closed.");
}

/** Returns the share of the buffer that the chunk takes. */
function take(state: State, chunk: Chunk): number {
  // A chunk that does not continue the buffer means that the task has truncated its log.
  if (state.jumpTo !== undefined || !isAt(state.buffer.end(), chunk.start)) {
    state.buffer = createLogBuffer();
    update(state, { generation: state.status.generation + 1 });
  }
  state.jumpTo = undefined;
  const before = state.buffer.fullness();
  state.buffer.append(chunk);
  state.onChange();
  return state.buffer.fullness() - before;
}

async function loadEarlier(state: State): Promise<boolean> {
  const { buffer } = state;
  const before = buffer.start();
  if (before === undefined || isAt(before, logStart) || state.status.isLoadingEarlier) return false;
  update(state, { isLoadingEarlier: true });
  try {
    const chunks: Chunk[] = [];
    const range = { before, tailBytes: pageBytes, follow: false };
    for await (const event of state.source(range, new AbortController().signal))
      if (event.kind === "chunk") chunks.push(event.chunk);
    if (state.buffer !== buffer || !isAt(buffer.start(), before)) return false;
    if (!isAt(chunks.slice(-1).map(endOf)[0], before))
      throw new Error("The earlier output is incomplete: the log may have been truncated.");
    buffer.prepend(chunks);
    if (buffer.shrink("end", 1)) {
      state.connection.abort();
      update(state, { stream: "paused", isFollowing: false });
    }
    return true;
  } finally {
    update(state, { isLoadingEarlier: false });
  }
}
