import { backoffMs } from "../../../../core/backoff.ts";
import { BlanketError, errorKinds } from "../../../../core/errors.ts";
import { type LogSizes, logStart } from "../../../../core/log/order.ts";
import type { LogPlace, PositionedPlace } from "../../../../core/log/places.ts";
import { type Chunk, createLogBuffer, endOf, type Line, type LogBuffer, sizeOf } from "./buffer.ts";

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
  /** Counts the jumps to another part of the log. The keys of lines start again with each. */
  readonly generation: number;
}

export interface LogView extends Status {
  readonly lines: readonly Line[];
  readonly hasEarlier: boolean;
  readonly isLoadingEarlier: boolean;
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
  /** Loads the output around a line, unless it is loaded. */
  show(place: PositionedPlace): void;
  /** Whether a line is loaded, and stays so. */
  has(place: LogPlace): boolean;
  /** Resolves with whether it loaded anything. @throws if the request fails */
  loadEarlier(): Promise<boolean>;
  loadLater(): void;
}

const firstPageBytes = 256 * 1024;
const pageBytes = 1024 * 1024;
/** What is loaded before a line that the user jumps to. */
const contextBytes = 64 * 1024;
/** More than any screen shows. Progress bars can take megabytes for each of them. */
const screenLines = 100;
/** For a log of progress bars, pages grow to this size, and one load stops after their total. */
const pageBytesMax = 8 * pageBytes;
const scannedBytesMax = 256 * pageBytes;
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
  buffer: LogBuffer;
  /** The buffer for which earlier output is being loaded. */
  growing?: LogBuffer | undefined;
  status: Status;
  isActive: boolean;
  isPolling: boolean;
  /** If set, the next chunk replaces the buffer. Until then the old output stays on the screen. */
  jumpTo: LogSizes | "end" | undefined;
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
      generation: 0,
    },
    isActive: false,
    isPolling: false,
    jumpTo: "end",
    connection: new AbortController(),
  };
  const feed: LogFeed = {
    view() {
      const { buffer, status } = state;
      const hasEarlier = !isAt(buffer.start() ?? logStart, logStart);
      return {
        ...status,
        lines: buffer.lines(),
        hasEarlier,
        isLoadingEarlier: state.growing === buffer,
      };
    },
    setActive(isActive, isPolling = false) {
      Object.assign(state, { isActive, isPolling });
      if (state.status.stream !== "paused" && state.status.stream !== "ended") connect(state);
    },
    setFollowing(isFollowing) {
      if (isFollowing === state.status.isFollowing) return;
      update(state, { isFollowing });
      if (isFollowing && (state.status.stream === "paused" || typeof state.jumpTo === "object")) {
        state.jumpTo = "end";
        connect(state);
      } else if (!isFollowing && state.jumpTo === "end" && state.buffer.end() !== undefined) {
        state.jumpTo = undefined;
        connect(state);
      }
    },
    showStart: () => jump(state, logStart),
    show(place) {
      if (has(state, place)) feed.setFollowing(false);
      else jump(state, place.position);
    },
    has: (place) => has(state, place),
    loadEarlier: () => loadEarlier(state),
    loadLater() {
      if (state.status.stream !== "paused") return;
      state.buffer.shrink("start", shrunkShare);
      connect(state);
    },
  };
  return feed;
}

function isAt(a: LogSizes | undefined, b: LogSizes): boolean {
  return a?.stdout === b.stdout && a.stderr === b.stderr;
}

function update(state: State, change: Partial<Status>): void {
  state.status = { ...state.status, ...change };
  state.onChange();
}

function jump(state: State, position: LogSizes): void {
  update(state, { isFollowing: false });
  state.jumpTo = position;
  connect(state);
}

function has({ buffer, jumpTo }: State, place: LogPlace): boolean {
  return jumpTo === undefined && buffer.has(place);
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
  const { start, earlier } = await startOfRead(state, signal);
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
    const share = take(state, event.chunk, earlier.splice(0));
    if (!makeRoom(state)) return "paused";
    const sizeBytes = sizeOf(event.chunk) - event.chunk.cutBytes;
    if (freeBytes > 0 && freeBytes <= sizeBytes) fillScreen(state, state.buffer.lines().length);
    freeBytes -= sizeBytes;
    if (performance.now() - burst.at > burstMs) burst = { at: performance.now(), share: 0 };
    if (freeBytes < 0) burst.share += share;
    if (state.status.isFollowing && burst.share > burstShare) {
      state.jumpTo = "end";
      return "behind";
    }
  }
  return outcomeOfClose(state);
}

/** A jump into the log also gets the output that precedes its position. */
async function startOfRead(
  state: State,
  signal: AbortSignal,
): Promise<{ readonly start: Omit<LogRange, "follow">; readonly earlier: Chunk[] }> {
  const { jumpTo, buffer } = state;
  if (jumpTo === "end") return { start: { tailBytes: firstPageBytes }, earlier: [] };
  if (jumpTo === undefined) return { start: { from: buffer.end() ?? logStart }, earlier: [] };
  const earlier = await readPage(state, jumpTo, contextBytes, signal);
  return { start: { from: jumpTo }, earlier };
}

/** Returns false if the buffer is full of output that the user may be reading. */
function makeRoom({ buffer, status }: State): boolean {
  if (buffer.fullness() <= 1) return true;
  return status.isFollowing && buffer.shrink("start", shrunkShare);
}

/** Without `follow`, the response for a running task closes with no `end` event. */
function outcomeOfClose({ isPolling }: State): Outcome {
  if (isPolling) return "polled";
  throw new Error("The connection was closed.");
}

/** `lineCount` lines are loaded above the place that the user looks at. */
function fillScreen(state: State, lineCount: number): void {
  if (lineCount >= screenLines) return;
  // The page then offers to load earlier output, and reports a failure of that.
  loadEarlier(state).catch(() => undefined);
}

/** Returns the share of the buffer that the chunk takes. `earlier` precedes the first of a jump. */
function take(state: State, chunk: Chunk, earlier: readonly Chunk[]): number {
  // A chunk that does not continue the buffer means that the task has truncated its log.
  if (state.jumpTo !== undefined || !isAt(state.buffer.end(), chunk.start)) {
    state.buffer = createLogBuffer();
    update(state, { generation: state.status.generation + 1 });
  }
  state.jumpTo = undefined;
  const before = state.buffer.fullness();
  state.buffer.append(chunk);
  if (earlier.length > 0) {
    const lineCount = state.buffer.lines().length;
    state.buffer.prepend(earlier);
    fillScreen(state, state.buffer.lines().length - lineCount);
  }
  state.onChange();
  return state.buffer.fullness() - before;
}

/** Loads pages until it has added a screenful of lines, or the log starts. */
async function loadEarlier(state: State): Promise<boolean> {
  const { buffer } = state;
  if (state.growing === buffer || isAt(buffer.start() ?? logStart, logStart)) return false;
  state.growing = buffer;
  state.onChange();
  const lineCount = buffer.lines().length + screenLines;
  let scannedBytes = 0;
  try {
    do {
      const tailBytes = Math.min(pageBytes + 3 * scannedBytes, pageBytesMax);
      if (!(await prependPage(state, tailBytes))) break;
      scannedBytes += tailBytes;
    } while (state.isActive && scannedBytes < scannedBytesMax && hasRoomFor(buffer, lineCount));
    return scannedBytes > 0;
  } finally {
    if (state.growing === buffer) state.growing = undefined;
    state.onChange();
  }
}

function hasRoomFor(buffer: LogBuffer, lineCount: number): boolean {
  return buffer.lines().length < lineCount && buffer.fullness() < shrunkShare;
}

/** Returns false if the log starts here, or the user has moved on meanwhile. */
async function prependPage(state: State, tailBytes: number): Promise<boolean> {
  const { buffer } = state;
  const before = buffer.start() ?? logStart;
  const chunks = await readPage(state, before, tailBytes, new AbortController().signal);
  if (chunks.length === 0 || state.buffer !== buffer || !isAt(buffer.start(), before)) return false;
  buffer.prepend(chunks);
  if (buffer.shrink("end", 1)) {
    state.connection.abort();
    update(state, { stream: "paused", isFollowing: false });
  }
  state.onChange();
  return true;
}

async function readPage(
  { source }: State,
  before: LogSizes,
  tailBytes: number,
  signal: AbortSignal,
): Promise<Chunk[]> {
  if (isAt(before, logStart)) return [];
  const chunks: Chunk[] = [];
  for await (const event of source({ before, tailBytes, follow: false }, signal))
    if (event.kind === "chunk") chunks.push(event.chunk);
  if (isAt(chunks.slice(-1).map(endOf)[0], before)) return chunks;
  throw new Error("The earlier output is incomplete: the log may have been truncated.");
}
