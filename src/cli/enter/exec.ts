import { constants } from "node:os";

import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { ExitFrame } from "../../core/stream/frames.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";
import { createConsole, hasTerminal, ownTerminal } from "./console.ts";
import { stopSignal } from "./run-attached.ts";

/** Runs a command line in a task, and sets the exit code. The command ends with this process. */
export async function execIn(client: Client, id: string, command: string, wantsTerminal: boolean) {
  const isTerminal = wantsTerminal && hasTerminal();
  const local = createConsole({ isTerminal, atEnd: { kind: "end" } });
  const signal = AbortSignal.any([stopSignal(), local.left]);
  let exit: ExitFrame | undefined;
  try {
    const open = { command, ...(isTerminal && ownTerminal()) };
    const link = await client.openStream("exec", id, open, signal);
    for await (const frame of link.frames) {
      if ("bytes" in frame) await local.show(frame);
      else if (frame.kind === "ready") local.connect(link);
      else if (frame.kind === "exit") exit = frame;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
    if (signal.reason instanceof BlanketError) throw signal.reason;
  } finally {
    local.close();
  }
  exitWith(exit ?? { kind: "exit" });
}

/** A command that the user has left gets SIGHUP. */
function exitWith(exit: ExitFrame): void {
  if (exit.reason !== undefined) say(`blanket: ${harmless(exit.reason)}`);
  const killedBy = constants.signals[(exit.signal ?? "SIGHUP") as NodeJS.Signals];
  process.exitCode ??= exit.exitCode ?? 128 + (killedBy ?? 0);
}
