import { accessSync, constants, existsSync, mkdirSync, statSync } from "node:fs";

import { asUser, shielded, type RunUser } from "../contract/keeper/as-user.ts";
import { codeOf, errorCode } from "./error-code.ts";
import { entering, startError } from "./limits/enter.ts";
import type { Output } from "./output/output.ts";
import { nonceVariable } from "./process/processes.ts";
import type { Command, Spawner, SpawnResult } from "./process/spawner.ts";

export type LaunchResult = Extract<SpawnResult, { kind: "spawned" }> | LaunchFailure;

export type LaunchFailure =
  /** A permanent failure. `exitCode` is what a shell would return: 126 or 127. */
  | { readonly kind: "unstartable"; readonly exitCode: number; readonly reason: string }
  /** A temporary resource shortage. The command was not started. */
  | { readonly kind: "short"; readonly reason: string };

/** Shell exit codes (POSIX, Shell Command Language, 2.8.2). */
export const notRunnable = 126;
export const notFound = 127;

const shortages: ReadonlySet<string> = new Set(["EAGAIN", "ENOMEM", "EMFILE", "ENFILE"]);
/** Errors from creating the directory or a log file. */
const diskShortages: ReadonlySet<string> = new Set(["ENOSPC", "EDQUOT", "EROFS"]);

interface Launch extends Command {
  readonly user: RunUser | undefined;
  /** The files through which the command enters its cgroups. */
  readonly entries: readonly string[];
  /** Programs that prepare the process inside those cgroups, and then become the command. */
  readonly prefix: readonly string[];
}

/** Starts a command, creating its directory if it is missing. */
export function launch(
  spawner: Spawner,
  command: Launch,
  openOutput: () => Pick<Output, "ends" | "tap">,
  done: (result: LaunchResult) => void,
): void {
  const { argv, environment, directory } = command;
  const texts = [...argv, ...Object.keys(environment), ...Object.values(environment), directory];
  if (texts.some((text) => text.includes("\0"))) {
    const reason =
      "The command or environment contains a NUL byte, which cannot be passed to a program.";
    return done({ kind: "unstartable", exitCode: notRunnable, reason });
  }
  if (!existsSync(directory)) {
    const code = codeOf(() => mkdirSync(directory, { recursive: true }));
    if (code !== undefined) return done(explain(command, code));
  }
  let output: ReturnType<typeof openOutput>;
  try {
    output = openOutput();
  } catch (error) {
    const { path = "the task's output" } = error as NodeJS.ErrnoException;
    return done(explain(command, errorCode(error), path));
  }
  const { user, entries, prefix } = command;
  const isWrapped = entries.length + prefix.length > 0;
  // The keeper cannot tell what another user may execute, so env reports that.
  const failure = isWrapped && user === undefined ? startError(command) : undefined;
  if (failure !== undefined) return done(explain(command, failure));
  const actual = user === undefined && !isWrapped ? command : wrapped(command);
  // The keeper's own umask keeps its files from the task user.
  const umask = user === undefined ? undefined : process.umask(user.umask);
  const restore = (): void => {
    if (umask !== undefined) process.umask(umask);
  };
  spawner.start({ ...actual, input: output.tap?.input }, output.ends, (result) => {
    restore();
    done(result.kind === "spawned" ? result : explain(actual, result.code));
  });
  restore();
}

/** The nonce keeps its name, so that the process is recognized from its first moment. */
function wrapped({ user, entries, prefix, ...command }: Launch): Command {
  const { argv, environment } = user === undefined ? shielded(command) : asUser(user, command);
  const nonce = { [nonceVariable]: command.environment[nonceVariable] ?? "" };
  return {
    argv: entering(entries, [...prefix, ...argv]),
    environment: { ...environment, ...nonce },
    directory: command.directory,
    hasOwnSession: user?.isPerson === true,
  };
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** The errno may come from the directory, the log at `logPath` or the program. */
export function explain(
  { argv, environment, directory }: Command,
  code: string,
  logPath?: string,
): LaunchFailure {
  if (shortages.has(code)) {
    return {
      kind: "short",
      reason: `This machine cannot start more processes right now (${code}).`,
    };
  }
  if (diskShortages.has(code)) {
    return { kind: "short", reason: `Cannot write to ${directory} right now (${code}).` };
  }
  const atDirectory = codeOf(() => accessSync(directory, constants.X_OK));
  if (atDirectory !== undefined || !isDirectory(directory)) {
    return refused(notRunnable, `Cannot use the directory ${directory} (${atDirectory ?? code}).`);
  }
  if (logPath !== undefined) return refused(notRunnable, `Cannot write to ${logPath} (${code}).`);
  const program = argv[0] ?? "";
  switch (code) {
    case "ENOENT":
      return program.includes("/")
        ? refused(
            notFound,
            `${program} does not exist, or the interpreter in its #! line does not.`,
          )
        : refused(notFound, `${program} was not found in PATH (${pathOf(environment)}).`);
    case "EACCES":
      return refused(notRunnable, `${program} is not an executable file (EACCES).`);
    case "ENOEXEC":
      return refused(
        notRunnable,
        `${program} is not a valid executable and has no #! line (ENOEXEC).`,
      );
    case "E2BIG":
      return refused(notRunnable, "The arguments and environment are too long (E2BIG).");
  }
  return refused(notRunnable, `Cannot start ${program} (${code}).`);
}

function refused(exitCode: number, reason: string): LaunchFailure {
  return { kind: "unstartable", exitCode, reason };
}

function pathOf(environment: Readonly<Record<string, string>>): string {
  return environment["PATH"] ?? "not set";
}
