import { closeSync, constants, lstatSync, mkdirSync, openSync, renameSync } from "node:fs";

import { livePath, logName, logStreams } from "../../core/log/live.ts";
import { codeOf } from "../error-code.ts";

const logNames = logStreams.map(logName);

/** The paths of stdout and stderr: next to the directory if `isLive`, else inside it. */
export function logPaths(directory: string, isLive: boolean): readonly string[] {
  return logNames.map((name) => (isLive ? livePath(directory, name) : `${directory}/${name}`));
}

/** `splice` refuses a file that was opened with O_APPEND. */
export function openLogs(paths: readonly string[], isAppend: boolean): readonly number[] {
  const { O_WRONLY, O_CREAT, O_NOFOLLOW, O_APPEND } = constants;
  const flags = O_WRONLY | O_CREAT | O_NOFOLLOW | (isAppend ? O_APPEND : 0);
  const files: number[] = [];
  try {
    for (const path of paths) files.push(openSync(path, flags, 0o644));
    return files;
  } catch (error) {
    for (const file of files) closeSync(file);
    throw error;
  }
}

/**
 * Moves the live logs into the directory, which is created again if the task removed it. A log that
 * cannot be moved stays where it is, and the daemon reads it there. Returns whether both moved.
 */
export function moveLogsIn(directory: string): boolean {
  return logNames.map((name) => moveIn(directory, name)).every(Boolean);
}

function moveIn(directory: string, name: string): boolean {
  const [from, to] = [livePath(directory, name), `${directory}/${name}`];
  const move = (): void => {
    // Keep a file of the same name that the task made itself.
    if (exists(to) && exists(from)) renameSync(to, freeName(to));
    renameSync(from, to);
  };
  const failure = codeOf(move);
  if (failure !== "ENOENT") return failure === undefined;
  // If the log is missing too, it was moved before or the task was deleted.
  const again = codeOf(() => {
    lstatSync(from);
    mkdirSync(directory, { recursive: true });
    move();
  });
  return again === undefined;
}

function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

function freeName(path: string): string {
  let number = 1;
  while (exists(`${path}.${number}`)) number += 1;
  return `${path}.${number}`;
}
