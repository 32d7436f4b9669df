import type { Socket } from "node:net";

import { limits } from "../../core/limits.ts";
import { type ExitFrame, type Frame, withLength } from "../../core/stream/frames.ts";
import { createTerminalModes } from "../../core/stream/terminal-modes.ts";

/** The clients that receive a run's output. */
export interface Viewers {
  /** Sends the recent output from `offset`, or all of it, and then what follows. */
  add(socket: Socket, offset: number | undefined): void;
  send(frame: Extract<Frame, { bytes: unknown }>): void;
  /** Whether the run should wait for one of them. */
  isBusy(): boolean;
  pauseInput(isPaused: boolean): void;
  end(frame: ExitFrame): void;
}

interface Viewer {
  timer?: NodeJS.Timeout | undefined;
  /** Set while the run no longer waits for it: the offset that it has reached. */
  leftAt?: number | undefined;
}

/** A task's terminal does not stop because somebody has closed a laptop. */
const patienceMs = 2_000;

/** A terminal would answer these again: its attributes, status, modes and colours. */
const escape = "\u001B";
const queries = new RegExp(
  String.raw`${escape}(?:\[[?>=]?[\d;]*(?:[cn]|\$p)|\][\d;]+\?(?:\x07|${escape}\\))`,
  "g",
);

/** Only with `canReturn` is recent output kept, and can a client miss any. */
export function createViewers(canReturn: boolean, changed: () => void): Viewers {
  const viewers = new Map<Socket, Viewer>();
  const recent = createRecent();

  function replay(socket: Socket, from: number | undefined): void {
    const modes = recent.skippedModes(from);
    const kept = recent.since(from ?? 0);
    const bytes =
      from === undefined
        ? Buffer.from(kept.toString("latin1").replace(queries, ""), "latin1")
        : kept;
    const ready = withLength({ kind: "ready", offset: recent.end() - bytes.length });
    socket.write(ready);
    if (modes !== "") {
      socket.write(withLength({ kind: "data", bytes: Buffer.from(modes, "latin1") }));
      // Those bytes are not part of the output, so the client must count from the offset again.
      socket.write(ready);
    }
    if (bytes.length > 0) socket.write(withLength({ kind: "data", bytes }));
  }

  function catchUp(socket: Socket, viewer: Viewer): void {
    clearTimeout(viewer.timer);
    if (viewer.leftAt !== undefined) replay(socket, viewer.leftAt);
    viewer.timer = viewer.leftAt = undefined;
  }

  function leaveBehind(viewer: Viewer): void {
    viewer.leftAt = recent.end();
    changed();
  }

  return {
    add(socket, offset) {
      const viewer: Viewer = {};
      viewers.set(socket, viewer);
      socket.on("drain", () => catchUp(socket, viewer)).on("drain", changed);
      socket.on("close", () => viewers.delete(socket) && changed());
      replay(socket, offset);
    },
    send(frame) {
      if (canReturn) recent.add(frame.bytes);
      for (const [socket, viewer] of viewers) {
        if (viewer.leftAt !== undefined || socket.write(withLength(frame)) || !canReturn) continue;
        viewer.timer ??= setTimeout(leaveBehind, patienceMs, viewer);
      }
    },
    isBusy: () =>
      [...viewers].some(
        ([socket, { timer, leftAt }]) =>
          socket.writableNeedDrain && leftAt === undefined && (timer !== undefined || !canReturn),
      ),
    pauseInput(isPaused) {
      for (const socket of viewers.keys()) socket[isPaused ? "pause" : "resume"]();
    },
    end(frame) {
      for (const [socket, viewer] of viewers) {
        catchUp(socket, viewer);
        socket.resume().end(withLength(frame));
      }
      viewers.clear();
    },
  };
}

/** The last bytes of a stream, and the terminal's modes before them. */
function createRecent() {
  const bytesMax = limits.recentOutputBytes;
  // It reads only output that is no longer recent, in large parts, so keystrokes pay nothing.
  const modes = createTerminalModes();
  let buffer = Buffer.alloc(0);
  let filled = 0;
  let end = 0;

  function dropOld(): void {
    if (filled <= bytesMax) return;
    modes.push(buffer.subarray(0, filled - bytesMax));
    filled = buffer.copy(buffer, 0, filled - bytesMax, filled);
  }

  return {
    end: () => end,
    add(added: Uint8Array): void {
      if (buffer.length === 0) buffer = Buffer.allocUnsafeSlow(2 * bytesMax);
      for (let at = 0; at < added.length; at += bytesMax) {
        const bytes = added.subarray(at, at + bytesMax);
        if (filled + bytes.length > buffer.length) dropOld();
        buffer.set(bytes, filled);
        filled += bytes.length;
      }
      end += added.length;
    },
    since(offset: number): Buffer {
      const count = Math.max(0, Math.min(end - offset, filled, bytesMax));
      return buffer.subarray(filled - count, filled);
    },
    /** What a client needs before the recent bytes. Call it before `since`. */
    skippedModes(offset: number | undefined): string {
      dropOld();
      if (offset === undefined) return modes.setUp();
      return offset < end - filled ? modes.catchUp() : "";
    },
  };
}
