// A run that clients can reach has a terminal or pipes of its own. The keeper masks what comes out
// of them, and copies it to the clients and into the pipes that lead to the run's logs.

import { constants, openSync, readSync } from "node:fs";

import type { RunUser } from "../../contract/keeper/as-user.ts";
import { limits } from "../../core/limits.ts";
import { createMasker } from "../../core/log/masker.ts";
import type { Frame } from "../../core/stream/frames.ts";
import type { RunIo } from "../../core/stream/request.ts";
import { codeOf } from "../error-code.ts";
import type { Output, Tap } from "../output/output.ts";
import type { PipeCalls, PipeWatch } from "../output/pipe-calls.ts";
import { nothing } from "../timer.ts";
import { createWriter, type Ends, openEnds, type Writer } from "./ends.ts";
import { createViewers, type Viewers } from "./viewers.ts";

export interface TapOpening {
  readonly io: RunIo;
  readonly secrets: readonly string[];
  readonly user: RunUser | undefined;
  readonly isHurried: () => boolean;
  /** Stops the run, because its only client is gone. */
  readonly hangUp: () => void;
}

interface Source {
  readonly watch: PipeWatch;
  readonly log: Writer | undefined;
  /** Copies one read, and returns whether there was any. */
  copy(): boolean;
  /** Sends bytes that the command did not write. */
  pass(bytes: Uint8Array): void;
  /** Copies what the masker holds back. */
  flush(): void;
}

interface State {
  readonly ends: Ends;
  readonly input: Writer;
  readonly viewers: Viewers;
  readonly sources: readonly Source[];
  /** Set while the output waits for the first client. */
  waiting?: NodeJS.Timeout | undefined;
  isPaused: boolean;
  isInputEnded: boolean;
  isClosed: boolean;
}

const closingCheckMs = 5;
/** Bounds the last reads, because a process outside the run may write on. */
const lastReadsMax = 64;

export function openTap(calls: PipeCalls, opening: TapOpening, log: Output | undefined): Output {
  const { io, user } = opening;
  const ends = openEnds(calls, io.terminal, user);
  const changed = (): void => adjust(state);
  const canReturn = io.terminal !== undefined && log !== undefined;
  const viewers = createViewers(canReturn, changed);
  const state: State = {
    ends,
    viewers,
    input: createWriter(calls, ends.input, changed),
    sources: ends.sources.map((file, index) =>
      openSource({ calls, viewers, changed }, opening, [file, log?.ends[index]], index),
    ),
    isPaused: false,
    isInputEnded: false,
    isClosed: false,
  };
  return {
    ends: ends.child.output,
    tap: tapOf(calls, state, opening, canReturn),
    createLogs: log?.createLogs ?? nothing,
    notify: (line) => notify(state, io.terminal ? `\r\n${line}\r\n` : `${line}\n`),
    isHeld: () => false,
    close: (done) => close(state, opening, () => (log ? log.close(done) : done(undefined))),
    discard: () => close(state, opening, log?.discard ?? nothing),
  };
}

function tapOf(calls: PipeCalls, state: State, opening: TapOpening, canReturn: boolean): Tap {
  const { io, hangUp } = opening;
  const { ends, viewers, input } = state;

  function release(): void {
    clearTimeout(state.waiting);
    state.waiting = undefined;
    adjust(state);
  }

  function take(frame: Frame): void {
    if (state.isClosed) return;
    if (frame.kind === "data") input.write(frame.bytes);
    else if (io.terminal === undefined) state.isInputEnded ||= frame.kind === "end";
    else if (frame.kind === "resize") calls.resize(ends.input, frame);
    adjust(state);
  }

  function giveUp(): void {
    release();
    if (!canReturn) hangUp();
  }

  return {
    input: ends.child.input,
    isTerminal: io.terminal !== undefined,
    needsHangup: io.terminal !== undefined && io.isInteractive === true,
    began() {
      if (io.isInteractive && !io.isUnattended)
        state.waiting = setTimeout(giveUp, limits.attachWithinMs);
      adjust(state);
    },
    join(socket, offset) {
      if (!canReturn && state.waiting === undefined) return undefined;
      if (!canReturn) socket.on("close", hangUp);
      viewers.add(socket, offset);
      release();
      return take;
    },
    ended: viewers.end,
  };
}

/** The last source is stderr, or the terminal. */
function notify(state: State, text: string): void {
  if (state.isClosed) return;
  state.sources.at(-1)?.pass(Buffer.from(text));
  adjust(state);
}

/** Applies backpressure in both directions. */
function adjust(state: State): void {
  const { viewers, sources, input, waiting } = state;
  if (state.isClosed) return;
  const isPaused = waiting !== undefined || viewers.isBusy() || isLogBusy(state);
  if (isPaused !== state.isPaused)
    for (const { watch } of sources) watch[isPaused ? "pause" : "resume"]();
  state.isPaused = isPaused;
  viewers.pauseInput(input.isBusy());
  if (state.isInputEnded && !input.isBusy()) input.close();
}

function isLogBusy({ sources }: State): boolean {
  return sources.some(({ log }) => log?.isBusy());
}

/** A short command may have ended before its client has attached. */
function close(state: State, opening: TapOpening, done: () => void): void {
  const later = (): void => void setTimeout(close, closingCheckMs, state, opening, done);
  if (state.waiting !== undefined && !opening.isHurried()) return later();
  if (!state.isClosed) {
    state.isClosed = true;
    clearTimeout(state.waiting);
    state.waiting = undefined;
    for (const { watch, copy, flush } of state.sources) {
      for (let reads = 0; reads < lastReadsMax && copy();) reads += 1;
      flush();
      watch.close();
    }
    state.input.close();
    state.ends.close();
  }
  if (isLogBusy(state)) return later();
  for (const { log } of state.sources) log?.close();
  done();
}

const echoMs = 10;
const scratch = Buffer.allocUnsafeSlow(64 * 1024);

function openSource(
  { calls, viewers, changed }: { calls: PipeCalls; viewers: Viewers; changed: () => void },
  { io, secrets }: TapOpening,
  [file, logEnd]: readonly [source: number, log: number | undefined],
  index: number,
): Source {
  const { O_WRONLY, O_NONBLOCK } = constants;
  const own = logEnd && openSync(`/proc/self/fd/${logEnd}`, O_WRONLY | O_NONBLOCK);
  const log = own ? createWriter(calls, own, changed) : undefined;
  const masker = createMasker(secrets.flatMap((each) => [each, each.replaceAll("\n", "\r\n")]));
  const forLog = io.terminal === undefined ? (bytes: Uint8Array) => bytes : createLineFeeds();

  function pass(bytes: Uint8Array, isLast = false): void {
    if (bytes.length > 0) viewers.send({ kind: index === 0 ? "data" : "stderr", bytes });
    log?.write(forLog(bytes, isLast));
  }

  // The echo of a key must not wait for the next one because a value begins with that letter.
  const showEcho = (): void => pass(masker.releaseShortTail());
  const echo = io.terminal && secrets.length > 0 ? setTimeout(showEcho, echoMs) : undefined;

  function flush(): void {
    clearTimeout(echo);
    pass(masker.end(), true);
  }

  function copy(): boolean {
    let count = 0;
    codeOf(() => (count = readSync(file, scratch)));
    if (count > 0) pass(masker.push(scratch.subarray(0, count)));
    echo?.refresh();
    return count > 0;
  }

  const watch = calls.watch(file, () => copy() && changed());
  return { watch, log, copy, pass, flush };
}

/** A terminal ends its lines with CR LF, which a log should not have. */
function createLineFeeds(): (bytes: Uint8Array, isLast: boolean) => Uint8Array {
  let held = "";
  return (bytes, isLast) => {
    const text = (held + Buffer.from(bytes).toString("latin1")).replaceAll("\r\n", "\n");
    held = text.endsWith("\r") && !isLast ? "\r" : "";
    return Buffer.from(text.slice(0, text.length - held.length), "latin1");
  };
}
