import type { Socket } from "node:net";

import { parseStreamLine, type StreamLine } from "../../contract/keeper/protocol.ts";
import { limits } from "../../core/limits.ts";
import { createFrameSplitter, type Frame, withLength } from "../../core/stream/frames.ts";
import { addGuest, canHost } from "../guests.ts";
import { runKey } from "../journal-lines.ts";
import type { KeeperState } from "../keeper-state.ts";
import { forget } from "../report.ts";
import { type Run, startTicksOf } from "../run.ts";
import { start } from "../start.ts";
import { nothing } from "../timer.ts";

/** Connects a daemon's stream to a run, or starts a run of `exec` for it. */
export function serveStream(state: KeeperState, socket: Socket): void {
  const split = createFrameSplitter();
  let take = (first: Frame): void => {
    if (first.kind !== "data") throw new Error("the stream does not start with its request");
    take = open(state, socket, parseStreamLine(Buffer.from(first.bytes).toString()));
    state.turn();
  };
  // While its input is paused, only a write shows that the daemon has gone.
  const pinger = setInterval(() => {
    if (socket.isPaused() && socket.writable && !socket.writableNeedDrain)
      socket.write(withLength({ kind: "ping" }));
  }, limits.streamPingMs / 5);
  socket.on("data", (chunk: Buffer) => {
    try {
      for (const frame of split(chunk)) take(frame);
    } catch {
      socket.destroy();
    }
  });
  socket.on("end", () => socket.destroy()).on("error", nothing);
  socket.on("close", () => clearInterval(pinger));
}

const hostEnded: Frame = {
  kind: "error",
  code: "TRANSITION_ILLEGAL",
  message: "the task is just ending; repeat the command to run it in the ended task.",
};

function open(state: KeeperState, socket: Socket, line: StreamLine): (frame: Frame) => void {
  const named = state.table.byKey.get(runKey(line));
  const host = line.endsWith && state.table.byKey.get(runKey(line.endsWith));
  if (line.endsWith && !canHost(host)) {
    socket.end(withLength(hostEnded));
    return nothing;
  }
  const run = line.start ? startExec(state, line.start, named) : named;
  if (host && run?.phase === "running") addGuest(host, run);
  const take = run?.output?.tap?.join(socket, line.offset);
  if (take === undefined) socket.end(withLength(refusalOf(run, line.start !== undefined)));
  else if (line.start && run) tellProcess(socket, run);
  return take ?? nothing;
}

/** `forward` finds a command by this if it overwrites its environment, as Redis does. */
function tellProcess(socket: Socket, run: Run): void {
  const startTicks = startTicksOf(run);
  if (startTicks !== undefined && socket.writable)
    socket.write(withLength({ kind: "process", pid: run.pid, startTicks }));
}

function startExec(
  state: KeeperState,
  line: NonNullable<StreamLine["start"]>,
  { started: host }: Partial<Run> = {},
): Run | undefined {
  const { TERM } = line.environment;
  start(state, {
    ...line,
    environment: { ...line.environment, ...host?.environment, ...(TERM && { TERM }) },
    masked: [...(line.masked ?? []), ...(host?.masked ?? [])],
    hidden: [...(line.hidden ?? []), ...(host?.hidden ?? [])],
  });
  const run = state.table.byKey.get(runKey(line));
  if (run?.phase === "over") forget(state, run);
  else if (run !== undefined) run.isAcknowledged = true;
  return run;
}

function refusalOf(run: Run | undefined, isExec: boolean): Frame {
  if (isExec) {
    const { exitCode = 126, reason = run?.voided } = run?.end ?? {};
    return { kind: "exit", exitCode, reason };
  }
  if (run?.phase !== "running") return { kind: "exit" };
  const message = run.isChild
    ? "the task has no terminal, so only the client that started it can read its output; use `blanket logs -f`."
    : "the task lost its terminal when its keeper was killed; cancel it.";
  return { kind: "error", code: "STREAM_REFUSED", message };
}
