import {
  closeSync,
  constants,
  lstatSync,
  mkdirSync,
  openSync,
  renameSync,
  statfsSync,
} from "node:fs";

import { livePath, logName, logStreams } from "../../core/log/live.ts";
import { codeOf } from "../error-code.ts";

const logNames = logStreams.map(logName);

/** The paths of stdout and stderr: next to the directory if `isLive`, else inside it. */
export function logPaths(directory: string, isLive: boolean): readonly string[] {
  return logNames.map((name) => (isLive ? livePath(directory, name) : `${directory}/${name}`));
}

const { O_WRONLY, O_CREAT, O_EXCL, O_NOFOLLOW, O_APPEND } = constants;
const logMode = 0o644;

/** `splice` refuses a file that was opened with O_APPEND. */
export function openLog(path: string, isAppend: boolean): number {
  return openSync(path, O_WRONLY | O_CREAT | O_NOFOLLOW | (isAppend ? O_APPEND : 0), logMode);
}

/**
 * Tells without creating them that two logs would not fit, so that the run can be refused.
 * @throws an error with an errno `code` and a `path`
 */
export function checkRoomForLogs(directory: string): void {
  // Some file systems have no fixed number of inodes, and report 0.
  const { files, ffree } = statfsSync(directory);
  if (files === 0 || ffree >= logNames.length) return;
  throw Object.assign(new Error("no free inodes"), { code: "ENOSPC", path: directory });
}

/**
 * Puts the logs of an ended run into its directory. A log that was never opened is created there,
 * which saves a rename. Returns the errno name if one cannot be created at all.
 */
export function completeLogs(directory: string, wasOpened: readonly boolean[]): string | undefined {
  let failure: string | undefined;
  for (const [index, name] of logNames.entries()) {
    if (wasOpened[index] !== true) {
      if (createEmpty(`${directory}/${name}`)) continue;
      // The task has removed or locked its directory, or made a file of this name.
      const code = codeOf(() => closeSync(openLog(livePath(directory, name), false)));
      if (code !== "ENOENT") failure ??= code;
    }
    moveIn(directory, name);
  }
  return failure;
}

function createEmpty(path: string): boolean {
  return (
    codeOf(() => closeSync(openSync(path, O_WRONLY | O_CREAT | O_EXCL, logMode))) === undefined
  );
}

/** Completes the logs of a run whose keeper died, possibly before it had created them. */
export function recoverLogs(directory: string): void {
  for (const name of logNames) {
    if (codeOf(() => lstatSync(livePath(directory, name))) === undefined) moveIn(directory, name);
    else createEmpty(`${directory}/${name}`);
  }
}

/**
 * Moves a live log into the directory, which is created again if the task removed it. A log that
 * cannot be moved stays where it is, and the daemon reads it there.
 */
function moveIn(directory: string, name: string): void {
  const [from, to] = [livePath(directory, name), `${directory}/${name}`];
  const move = (): void => {
    // Keep a file of the same name that the task made itself.
    if (exists(to) && exists(from)) renameSync(to, freeName(to));
    renameSync(from, to);
  };
  if (codeOf(move) !== "ENOENT") return;
  // If the log is missing too, it was moved before or the task was deleted.
  codeOf(() => {
    lstatSync(from);
    mkdirSync(directory, { recursive: true });
    move();
  });
}

function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

function freeName(path: string): string {
  let number = 1;
  while (exists(`${path}.${number}`)) number += 1;
  return `${path}.${number}`;
}
