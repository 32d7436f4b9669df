// The caller's side of a stream into a task: its input, its output and its terminal.

import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

import { freeBuffers } from "../../archive/free-buffers.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import type { Frame, Link, OpenFrame, TerminalSize } from "../../core/stream/frames.ts";
import { defaultSize } from "../../core/stream/request.ts";
import { createTerminalModes } from "../../core/stream/terminal-modes.ts";
import { failWithoutReaders, raiseInterrupt } from "../terminal/terminal.ts";
import { createKeyFilter } from "./detach-keys.ts";
import { setRawNotices } from "./notices.ts";

export interface Console {
  /** Aborts with an error if the input cannot be read, and otherwise when the user detaches. */
  readonly left: AbortSignal;
  /** Reads a terminal's keys before the first link, so that the user can detach from a wait. */
  readKeys(): void;
  /** Sends the input to this link from now on. Without one, input waits. */
  connect(link: Link | undefined): void;
  /** Makes a full-screen program draw itself again, once the output has shown that it is one. */
  redraw(): void;
  show(frame: Extract<Frame, { bytes: unknown }>): Promise<void>;
  /** Restores the terminal. */
  close(): void;
}

export function hasTerminal(): boolean {
  return process.stdin.isTTY && process.stdout.isTTY;
}

export function ownTerminal(): Pick<OpenFrame, "terminal" | "environment"> {
  const { TERM } = process.env;
  return { terminal: ownSize(), environment: TERM ? { TERM } : {} };
}

function ownSize(): TerminalSize {
  const { columns, rows } = process.stdout;
  return columns > 0 && rows > 0 ? { columns, rows } : defaultSize;
}

/** Ends the mouse reports, bracketed paste, application keys and colours, and shows the cursor. */
const resetModes = "\u001B[?1000;1002;1003;1004;1006;2004;1l\u001B>\u001B[m\u001B[?25h";

interface ConsoleOptions {
  /** The task has a terminal. */
  readonly isTerminal: boolean;
  /** What the end of the input sends. */
  readonly atEnd: Frame;
}

const ctrlC = 3;

/** Ctrl-C interrupts this command until the first link, and the task's after it. */
export function createConsole({ isTerminal, atEnd }: ConsoleOptions): Console {
  const { stdin, stdout } = process;
  const isRaw = isTerminal && hasTerminal();
  const left = new AbortController();
  let current = Promise.withResolvers<Link>();
  let [isReading, isStarted, isConnected, isStale] = [false, false, false, false];
  const modes = createTerminalModes();
  const send = async (frame: Frame): Promise<void> => (await current.promise).send(frame);
  const resize = (): void => void send({ kind: "resize", ...ownSize() });

  /** A prompt needs no redraw, and readline loses a byte of it if two resizes come close. */
  function refresh(): void {
    if (!isStale || !modes.isFullScreen()) return;
    isStale = false;
    const taller = send({ kind: "resize", ...ownSize(), rows: ownSize().rows + 1 });
    void taller.then(() => sleep(50)).then(resize);
  }

  function read(): void {
    if (isReading) return;
    isReading = true;
    if (isRaw) stdin.setRawMode(true);
    void sendInput(send, isRaw ? keyFilter(left, () => isStarted) : undefined).then(
      () => send(atEnd),
      (error: unknown) => left.abort(unreadable(error)),
    );
  }

  function start(): void {
    isStarted = true;
    failWithoutReaders();
    read();
    if (isRaw) makeOutputRaw();
    if (isRaw) stdout.on("resize", resize);
  }

  return {
    left: left.signal,
    readKeys: () => {
      if (isRaw) read();
    },
    connect(link) {
      if (isConnected) current = Promise.withResolvers();
      isConnected = link !== undefined;
      if (link === undefined) return;
      current.resolve(link);
      if (!isStarted) start();
      if (isRaw) resize();
    },
    redraw() {
      isStale = true;
      refresh();
    },
    async show({ kind, bytes }) {
      if (isRaw) modes.push(bytes);
      refresh();
      const to = kind === "data" ? stdout : process.stderr;
      freeBuffers(bytes);
      if (!to.write(bytes)) await once(to, "drain").catch(() => undefined);
    },
    close() {
      if (isRaw && isStarted) {
        stdout.off("resize", resize).write(modes.tearDown() + resetModes);
      }
      if (isRaw && isReading) stdin.setRawMode(false);
      setRawNotices(false);
      stdin.destroy();
    },
  };
}

/** Node.js leaves output processing on, which turns a program's cursor movements into new lines. */
function makeOutputRaw(): void {
  setRawNotices(true);
  if (process.platform === "win32") return;
  spawnSync("stty", ["-opost"], { stdio: ["inherit", "ignore", "ignore"] });
}

type KeyFilter = (keys: Uint8Array) => Uint8Array;

function keyFilter(left: AbortController, isStarted: () => boolean): KeyFilter {
  const filter = createKeyFilter(() => left.abort());
  return (keys) => {
    if (isStarted() || !keys.includes(ctrlC)) return filter(keys);
    // To the whole job, as the terminal would send it.
    raiseInterrupt(0);
    return new Uint8Array();
  };
}

/** Keys never wait for the link, so that the user can always detach. */
async function sendInput(send: (frame: Frame) => Promise<void>, filter?: KeyFilter) {
  for await (const chunk of process.stdin) {
    freeBuffers(chunk);
    const sent = send({ kind: "data", bytes: filter?.(chunk) ?? chunk });
    if (filter === undefined) await sent;
  }
}

function unreadable(error: unknown): BlanketError {
  const message = `cannot read the standard input (${errnoOf(error)}); redirect it from a file or /dev/null.`;
  return new BlanketError("COMMAND_INVALID", message, {}, error);
}
