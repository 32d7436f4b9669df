import type { LogStream } from "../task/results.ts";

export const logStreams = ["stdout", "stderr"] as const;

/** The name of a log in the directory of an attempt that has ended. */
export function logName(stream: LogStream): string {
  return `blanket.${stream}.log`;
}

/** Undefined if `path`, relative to an attempt's directory, is not a log. */
export function streamOfLog(path: string): LogStream | undefined {
  return logStreams.find((stream) => logName(stream) === path);
}

/**
 * The path of one of Blanket's own files while the attempt runs: `results/.<id>.<name>`. It is
 * outside the working directory, so the task's clean-up cannot delete it, and on the same file
 * system, so moving it in at the end is one rename. Files only ever move in that direction, so a
 * reader that tries this path first cannot miss one.
 */
export function livePath(directory: string, name: string): string {
  const nameStart = directory.lastIndexOf("/") + 1;
  return `${directory.slice(0, nameStart)}.${directory.slice(nameStart)}.${name}`;
}

/** The name of the directory that a live file belongs to; undefined for any other file name. */
export function ownerOfLiveFile(fileName: string): string | undefined {
  return /^\.([^.]+)\.blanket\./.exec(fileName)?.[1];
}
