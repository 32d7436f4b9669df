// Reads what the checks of a script have reported, and decides what that means for its attempt.

import type { Reason } from "../causes.ts";
import { limits } from "../limits.ts";
import type { Outcome } from "../register/value.ts";
import { splitScript } from "../task-type/command-words.ts";

export interface ShellFailure extends Reason {
  /** Absent for background jobs that outlived the shell. */
  readonly exitCode?: number;
}

/** A failure in a script that still runs. */
export interface LiveFailure {
  readonly attempt: number;
  readonly text: string;
}

/** A report has one short line, unless several subshells have failed at once. */
export const failureBytesMax = 1_024;

/** On a full disk, the shell can create its report, but not write it. */
export const unwrittenFailure: ShellFailure = {
  cause: "exit-code",
  text: "a command of its script failed, and the disk had no room to say which",
  exitCode: 1,
};

/** It names no argument, because alerts quote reasons. */
export function readFailure(report: string): ShellFailure {
  const [, code, line = "", command = ""] =
    /^(jobs|\d{1,3}) (\d{1,9})(?: (.*))?/.exec(report) ?? [];
  if (code === undefined) return unwrittenFailure;
  const program = splitScript(command).calls[0]?.program;
  if (code === "jobs") return backgroundJobs(program === undefined ? [] : [program]);
  const text =
    command === "$"
      ? `bash abandoned the command on line ${line} after an error in an expansion or an assignment`
      : `${describe(line, command, program)}; to allow that, write { COMMAND || true; }`;
  return { cause: "exit-code", text, exitCode: Number(code) };
}

/** For a failed redirection, bash knows only the command before it. */
function describe(line: string, command: string, program = "a command"): string {
  if (command === "<") return "the redirection of a loop or a block failed";
  return line === "0" ? "a background job failed" : `${program} failed on line ${line}`;
}

/** The first few of these names, without repetitions. */
export function programList(names: readonly string[]): string {
  return [...new Set(names)].slice(0, limits.leftoverNamesMax).join(", ");
}

export function backgroundJobs(names: readonly string[]): Reason {
  const programs = programList(names);
  const jobs = programs === "" ? "background jobs" : `background jobs (${programs})`;
  const text = `its shell ended before its ${jobs}; add "wait" to let them finish, or "kill $(jobs -p); wait" to stop them; if a program leaves a harmless helper, run it with "setsid -w"`;
  return { cause: "background-jobs", text };
}

export function detachedJobs(names: readonly string[]): Reason {
  const text = `its shell ended before the programs in a detached terminal (${programList(names)}); a task outlives your login, so run them without tmux or screen`;
  return { cause: "background-jobs", text };
}

type End = Pick<Outcome, "kind" | "exitCode" | "signal" | "reason" | "cause">;

/** Whether the shell came to its end by itself, so that its report counts. */
function hasShellExited({ kind, exitCode, signal, cause }: End): boolean {
  const isPlain = cause === undefined || cause === "exit-code" || cause === "completed";
  return (
    isPlain &&
    signal === undefined &&
    exitCode !== undefined &&
    kind !== "timedout" &&
    kind !== "stopped"
  );
}

/** A script that failed keeps its own exit code. An error never has the code 0. */
export function withFailure<E extends End>(end: E, failure: ShellFailure | undefined): E {
  if (failure === undefined || !hasShellExited(end)) return end;
  const { exitCode: own, ...rest } = end;
  if (own !== 0 && failure.exitCode === undefined) return end;
  const exitCode = own || failure.exitCode;
  const { cause, text: reason } = failure;
  return { ...rest, kind: "error", ...(exitCode && { exitCode }), reason, cause } as E;
}
