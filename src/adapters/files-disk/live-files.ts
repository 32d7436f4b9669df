import { constants, lstatSync, renameSync, type Stats } from "node:fs";
import { rm } from "node:fs/promises";

import { livePath, logName, logStreams } from "../../core/log/live.ts";
import { logOrderName } from "../../core/log/order.ts";
import { historyName } from "../../core/resources/history.ts";
import type { LogStream } from "../../core/task/results.ts";
import { diskFault, isAbsence } from "./fault.ts";

/**
 * While an attempt runs, its logs and the notes about them are outside its directory (see
 * `livePath`). The keeper moves the logs in when the attempt ends, and the daemon moves the notes.
 * External workers write inside the directory from the start, and so may an adopted keeper.
 */

export function holeMarkName(stream: LogStream): string {
  return `blanket.${stream}.hole`;
}

const noteNames = [logOrderName, ...logStreams.map(holeMarkName)];
const omissionsName = "blanket.omitted";
const inputsName = "blanket.inputs";
const newHistoryName = `${historyName}.new`;
const allNames = [
  ...logStreams.map(logName),
  ...noteNames,
  omissionsName,
  inputsName,
  historyName,
  newHistoryName,
];

/** A task can replace a note with a link or a pipe: do not follow it or block on it. */
export const noteFlags =
  constants.O_RDWR |
  constants.O_APPEND |
  constants.O_CREAT |
  constants.O_NOFOLLOW |
  constants.O_NONBLOCK;

/** The attempt's usage history. It stays outside the directory for good. */
export function historyPath(directory: string): string {
  return livePath(directory, historyName);
}

export function newHistoryPath(directory: string): string {
  return livePath(directory, newHistoryName);
}

/** The list of the attempt's inputs. It stays outside the directory for good. */
export function inputListPath(directory: string): string {
  return livePath(directory, inputsName);
}

/** The list of files that a copy lacks. It stays outside the directory for good. */
export function omissionsPath(directory: string): string {
  return livePath(directory, omissionsName);
}

/** The places of one of these files, in the order in which a reader must try them. */
export function placesOf(directory: string, name: string): readonly [live: string, ended: string] {
  return [livePath(directory, name), `${directory}/${name}`];
}

export function hasLiveLog(directory: string): boolean {
  return logStreams.some((stream) => exists(livePath(directory, logName(stream))));
}

/** The path at which to write a note: live if it is there already, or if the logs are. */
export function notePath(directory: string, name: string): string {
  const [live, ended] = placesOf(directory, name);
  return exists(live) || (hasLiveLog(directory) && !exists(ended)) ? live : ended;
}

/** Moves the notes into the directory if the logs are there. Readers find one that stays. */
export function moveNotesIn(directory: string): void {
  const left = noteNames.filter((name) => exists(livePath(directory, name)));
  if (left.length === 0 || hasLiveLog(directory)) return;
  for (const name of left) {
    try {
      renameSync(...placesOf(directory, name));
    } catch {
      // The task may have left its directory read-only.
    }
  }
}

/** Makes the live files follow a directory that is being renamed. */
export function renameLiveFiles(from: string, to: string): void {
  for (const name of allNames) {
    try {
      if (exists(livePath(from, name))) renameSync(livePath(from, name), livePath(to, name));
    } catch (error) {
      if (!isAbsence(error)) throw error;
    }
  }
}

export function liveFilesOf(directory: string): readonly string[] {
  return allNames.map((name) => livePath(directory, name)).filter(exists);
}

export async function removeLiveFiles(directory: string): Promise<void> {
  for (const path of liveFilesOf(directory)) {
    await rm(path, { force: true }).catch((error: unknown) => {
      throw diskFault(error, path);
    });
  }
}

export function exists(path: string): boolean {
  return entryAt(path) !== undefined;
}

/** False for a link to a directory. */
export function isRealDirectory(path: string): boolean {
  return entryAt(path)?.isDirectory() === true;
}

function entryAt(path: string): Stats | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw diskFault(error, path);
  }
}
