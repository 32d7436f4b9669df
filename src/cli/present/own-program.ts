import { delimiter, isAbsolute, join } from "node:path";

import { isWithin } from "../../core/file-name.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { isLocalFile } from "./missing-files.ts";

/** A node on this machine has these in its PATH too. */
const systemDirectory = /^(?:\/usr(?:\/local)?)?\/s?bin\/?$/;

/**
 * Names `--here --detach` if the task did not find a program that the caller has, or failed with
 * one that the caller takes from a conda or virtual environment.
 */
export function ownProgramHint(
  task: TaskView,
  { PATH = "", CONDA_PREFIX, VIRTUAL_ENV }: NodeJS.ProcessEnv = process.env,
): string | undefined {
  const { exitCode, here, hasSealedEnvironment, image, step, defaultEnv } = task;
  if (process.platform === "win32") return undefined;
  if (!exitCode || here || hasSealedEnvironment || image || step) return undefined;
  const isOwn = (directory: string): boolean =>
    exitCode === 127
      ? !systemDirectory.test(directory)
      : [CONDA_PREFIX, VIRTUAL_ENV].some((prefix) => prefix && isWithin(directory, prefix));
  const directories = PATH.split(delimiter).filter((directory) => isAbsolute(directory));
  for (const program of programsIn(defaultEnv["DEFAULT_COMMAND"] ?? "")) {
    const found = directories.find((directory) => isLocalFile(join(directory, program)));
    if (found === undefined || !isOwn(found)) continue;
    return `Your ${program} is in ${harmless(found)}, but the task did not have your environment; to queue a command with it, in this directory, use \`blanket run --here --detach\``;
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
