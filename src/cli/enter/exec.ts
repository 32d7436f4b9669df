import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { ExitFrame } from "../../core/stream/frames.ts";
import { harmless } from "../../present/harmless.ts";
import { shellCode } from "../terminal/exit-code.ts";
import { say, stopSignal } from "../terminal/terminal.ts";
import { createConsole, hasTerminal, ownTerminal } from "./console.ts";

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
  if (exit?.reason !== undefined) say(`blanket: ${harmless(exit.reason)}`);
  // A command that the user has left gets SIGHUP.
  process.exitCode ??= shellCode(exit ?? {}) ?? shellCode({ signal: "SIGHUP" });
}
