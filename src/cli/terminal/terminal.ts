import { once } from "node:events";

import { BlanketError } from "../../core/errors.ts";
import { escaped, escapedKeepingColour } from "../../present/escape.ts";
import { harmless } from "../../present/harmless.ts";
import { shellCode } from "./exit-code.ts";
import { reportFailure } from "./report-failure.ts";

/**
 * Writes to stdout. On a terminal, text is escaped, because it may come from any user. Bytes, such
 * as a log or a file, are written unchanged.
 */
export function print(data: string | Uint8Array): Promise<void> {
  return write(typeof data === "string" && process.stdout.isTTY ? escaped(data) : data);
}

/** Like {@link print}, for a table or other text that may have colours. */
export function printColoured(text: string): Promise<void> {
  return write(process.stdout.isTTY ? escapedKeepingColour(text) : text);
}

/** Like {@link print}, for UTF-8 text that arrives in chunks. */
export async function printChunks(chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const decoder = process.stdout.isTTY ? new TextDecoder() : undefined;
  for await (const chunk of chunks) await print(decoder?.decode(chunk, { stream: true }) ?? chunk);
}

/** Respects backpressure, so a long log does not accumulate in memory. */
async function write(data: string | Uint8Array): Promise<void> {
  if (data.length === 0 || process.stdout.write(data)) return;
  // The stream's error listener handles a closed pipe.
  await once(process.stdout, "drain").catch(() => undefined);
}

let closedPipeCode: number | undefined;

/**
 * Keeps the process running after its output pipe closes, so that no work is left half done and the
 * exit code stays true. Any other write error still fails the command.
 */
export function outliveReaders(): void {
  let isTold = false;
  for (const stream of [process.stdout, process.stderr]) {
    stream.on("error", (error: NodeJS.ErrnoException) => {
      const isClosed = error.code === "EPIPE";
      if (closedPipeCode !== undefined) {
        process.exit(isClosed ? process.exitCode || closedPipeCode : reportUnwritten(error));
      }
      if (isClosed || isTold) return;
      isTold = true;
      const advice = "; the command continued, so check the result with `blanket ls`";
      process.exitCode = reportUnwritten(error, advice);
    });
  }
}

/**
 * For a command that has nothing left to do but print. A closed pipe, as in `blanket ps | head`,
 * then ends it quietly, with the code that it has set or else with this one.
 */
export function endWithoutReaders(code = 0): void {
  closedPipeCode = code;
}

/** For a command that stands in for a local program, which a closed pipe would kill. */
export function failWithoutReaders(): void {
  endWithoutReaders(shellCode({ signal: "SIGPIPE" }));
}

function reportUnwritten(error: Error, advice = ""): number {
  const message = `could not write all output (${error.message})${advice}.`;
  return reportFailure(new BlanketError("INTERNAL", message, {}, error));
}

/** Writes a message to stderr, so that it never mixes with data. */
export function say(line: string): void {
  process.stderr.write(`${process.stderr.isTTY ? escaped(line) : line}\n`);
}

export async function readStdin(): Promise<string> {
  process.stdin.setEncoding("utf8");
  let text = "";
  for await (const chunk of process.stdin) text += chunk;
  return text;
}

/** @throws COMMAND_INVALID if stdin is not a terminal or the user declines */
export async function confirm(question: string): Promise<void> {
  if (!process.stdin.isTTY) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `${question} Cannot prompt without a terminal; pass -y to confirm.`,
    );
  }
  const { createInterface } = process.getBuiltinModule("node:readline/promises");
  const asking = createInterface({ input: process.stdin, output: process.stderr });
  // Ctrl-C, Ctrl-D and end of input all mean no.
  const closed = once(asking, "close").then(() => "");
  const answered = asking.question(`${escaped(question)} [y/N] `).catch(() => "");
  const answer = await Promise.race([answered, closed]);
  asking.close();
  if (/^y(?:es)?$/i.test(answer.trim())) return;
  throw new BlanketError("COMMAND_INVALID", "aborted; nothing was changed.");
}

/** As in a shell: 128 plus the number of SIGINT. */
export const interruptedExitCode = 130;

/** Sends SIGINT to this process, or with 0 to its job. Windows would kill it with exit code 1. */
export function raiseInterrupt(pid = process.pid): void {
  if (process.platform !== "win32") process.kill(pid, "SIGINT");
  else if (!process.emit("SIGINT", "SIGINT")) process.exit(interruptedExitCode);
}

const anyInterruption = new AbortController();

/** Aborts with any signal of `interruption`, but installs no handler itself. */
export const interrupted: AbortSignal = anyInterruption.signal;

/** Returns a signal that aborts on SIGINT, SIGTERM or SIGHUP. A second Ctrl-C ends the process. */
export function interruption(): AbortSignal {
  return abortOnSignals("once", () => anyInterruption.abort());
}

/**
 * Like {@link interruption}, and sets the exit code as a shell would. It outlasts repeated signals,
 * such as those of `timeout` and `make`, so that the command can still cancel its task.
 */
export function stopSignal(): AbortSignal {
  return abortOnSignals("on", (signal) => (process.exitCode = shellCode({ signal })));
}

function abortOnSignals(listen: "on" | "once", note: (signal: string) => void): AbortSignal {
  const controller = new AbortController();
  function abort(signal: string): void {
    note(signal);
    controller.abort();
  }
  for (const signal of ["SIGINT", "SIGTERM"]) process[listen](signal, abort);
  // SIGHUP can arrive twice: from the terminal, and again from the shell.
  process.on("SIGHUP", abort);
  return controller.signal;
}

export function sayWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) say(`blanket: warning: ${harmless(warning)}.`);
}
