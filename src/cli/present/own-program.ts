import { delimiter, isAbsolute, join } from "node:path";

import { isWithin } from "../../core/file-name.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { isLocalFile } from "./missing-files.ts";

/** The shell's exit code for a missing program. */
const notFound = 127;

/** A node on this machine has these in its PATH too. */
const systemDirectory = /^(?:\/usr(?:\/local)?)?\/s?bin\/?$/;

/** A program of the caller's, and the directory that it is in. */
export interface OwnProgram {
  readonly program: string;
  readonly directory: string;
}

/** `canRunHere` says that a node has the caller's directory. */
export function ownProgramHint(
  task: TaskView,
  { program, directory }: OwnProgram,
  canRunHere: boolean,
): string {
  const cause = `Your ${program} is in ${harmless(directory)}, but the task did not have your environment`;
  if (canRunHere)
    return `${cause}; to queue a command with it, in this directory, use \`blanket run --here --detach\``;
  const node = harmless(task.node ?? "its node");
  return task.exitCode === notFound
    ? `${cause}; install ${program} on ${node}, for example in ~/.local/bin`
    : `${cause}; install what it needs on ${node}, or let the task build it, as \`uv run\` does`;
}

/**
 * The program that the task did not find although the caller has it, or with which it failed while
 * the caller takes it from a conda or virtual environment.
 */
export function findOwnProgram(
  task: TaskView,
  { PATH = "", CONDA_PREFIX, VIRTUAL_ENV }: NodeJS.ProcessEnv = process.env,
): OwnProgram | undefined {
  const { exitCode, here, hasSealedEnvironment, image, step, defaultEnv } = task;
  if (process.platform === "win32") return undefined;
  if (!exitCode || here || hasSealedEnvironment || image || step) return undefined;
  const isOwn = (directory: string): boolean =>
    exitCode === notFound
      ? !systemDirectory.test(directory)
      : [CONDA_PREFIX, VIRTUAL_ENV].some((prefix) => prefix && isWithin(directory, prefix));
  const directories = PATH.split(delimiter).filter((directory) => isAbsolute(directory));
  for (const program of programsIn(defaultEnv["DEFAULT_COMMAND"] ?? "")) {
    const found = directories.find((directory) => isLocalFile(join(directory, program)));
    if (found !== undefined && isOwn(found)) return { program, directory: found };
  }
  return undefined;
}

/** The first word of each simple command, after any assignments. Tasks always have `blanket`. */
function programsIn(line: string): readonly string[] {
  const commands = line.split(/[\n;&|(]+/);
  const words = commands.flatMap(
    (command) => /^\s*(?:\w+=\S*\s+)*([\w.+-]+)(?:\s|\)|$)/.exec(command)?.[1] ?? [],
  );
  return words.filter((word) => word !== "blanket");
}
