import { BlanketError } from "../../core/errors.ts";
import { escaped } from "../../present/escape.ts";
import { harmless } from "../../present/harmless.ts";
import { exitCode } from "./exit-codes.ts";

/** Prints a one-line error to stderr and returns its exit code. */
export function reportFailure(error: unknown): number {
  const known = toBlanketError(error);
  // A usage error quotes an argument, which may be a misplaced URL with a password.
  const masked = (text: string) =>
    known.code === "COMMAND_INVALID" ? text.replaceAll(/:\/\/[^\s/:]*:\S*@/g, "://***@") : text;
  const stack = process.env["DEBUG"] ? `${masked(stackOf(error))}\n` : "";
  const text = `blanket: ${harmless(masked(known.message))}\n${stack}`;
  process.stderr.write(process.stderr.isTTY ? escaped(text) : text);
  // A deleted log is lost output, and no unknown name.
  return exitCode("losses" in known.details ? "LOG_INCOMPLETE" : known.code);
}

function toBlanketError(error: unknown): BlanketError {
  if (error instanceof BlanketError) return error;
  if (error instanceof Error && "code" in error && error.code === "ECONNRESET") {
    const sentence = "the connection closed before the response was complete; try again.";
    return new BlanketError("DOWNLOAD_FAILED", sentence, {}, error);
  }
  if (error instanceof Error && "syscall" in error && error.syscall === "uv_cwd") {
    const sentence = "the current directory has been removed; change to another, and try again.";
    return new BlanketError("COMMAND_INVALID", sentence, {}, error);
  }
  const message = error instanceof Error ? error.message : String(error);
  return new BlanketError(
    "INTERNAL",
    `internal error (${message}); run again with DEBUG=1 for a stack trace.`,
    {},
    error,
  );
}

function stackOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const stack = error.stack ?? error.message;
  return error.cause === undefined ? stack : `${stack}\ncaused by ${stackOf(error.cause)}`;
}
